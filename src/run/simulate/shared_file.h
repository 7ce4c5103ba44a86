/* Memory that the simulator and its processes both map: the mailbox, and files that a program maps shared. */
#ifndef DRD_SIMULATE_SHARED_FILE_H
#define DRD_SIMULATE_SHARED_FILE_H

/* An empty file, which processes open as `name` in the spool for as long as this descriptor is open. -1: see errno. */
int shared_file_create(int spool, const char *name);

#endif
