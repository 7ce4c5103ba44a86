/* Confines a replayed process. A run file may come from anybody, and it decides which code the process executes, so the
 * process is treated as hostile. It gets no network, cannot signal or inspect other processes, writes only in the
 * replay's directory, and reads only the recorded programs and libraries.
 *
 * Landlock restricts files, signals and tracing. A seccomp filter refuses what Landlock does not cover. */
#ifndef DRD_REPLAY_CONFINE_H
#define DRD_REPLAY_CONFINE_H

#include <stdbool.h>
#include <stddef.h>

#define CONFINE_LACKING                                                                                                \
    "this kernel cannot fully sandbox a run that was recorded elsewhere (that needs Landlock of Linux 6.12)"

struct confinement {
    const char *directory; /* The process may read, create and write regular files here. */
    const char *spool; /* NULL, or a directory in which a simulator may do anything; its calls are then allowed too */
    const char **readable; /* files and directories that it may read and execute; missing ones are skipped */
    size_t readables;
};

/* Whether this kernel has all that confine_self needs. */
bool confine_is_available(void);

/* Call this before executing anything from a run that was made elsewhere. If the kernel cannot confine it fully, the
 * function that was given to confine_warn_by is called, once per program. */
void confine_warn_if_lacking(void);
void confine_warn_by(void (*warn)(const char *text));

/* Hides the kernel's settings in /proc from a process that could change them, as root can. Call it in the child before
 * it changes its root directory. Returns false if they stay writable. */
bool confine_proc(void);

/* Applies as much as the kernel offers to the calling process, which should execute the program next. Returns true if
 * all of it was applied. */
bool confine_self(const struct confinement *confinement);

/* Confines the caller for a whole command, which may read all files because nobody knows which it needs. `spool` must
 * exist, and becomes its temporary directory. False if the kernel has all that this needs, and it failed anyway. */
bool confine_command(const char *directory, const char *spool);

#endif
