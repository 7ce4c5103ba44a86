/* A crash of DRD says nothing about the run, so it must not look like a result. */
#ifndef DRD_CLI_OWN_CRASH_H
#define DRD_CLI_OWN_CRASH_H

/* From now on, this process reports its own crash in one line, and exits with 125. A process that it forks still dies
 * of the signal, which tells its parent what happened. */
void own_crash_report(void);

#endif
