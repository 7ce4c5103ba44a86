/* Is this drd a program of a recording itself? */
#ifndef DRD_RECORD_INSIDE_H
#define DRD_RECORD_INSIDE_H

#include <limits.h>
#include <stdbool.h>

/* The spool's directory. A variable tells it where an unrecorded program has started drd, else the gate does. */
bool inside_spool(char path[PATH_MAX]);

/* The recorder's socket: DRD_CONTROL if set, else that of the spool. */
bool inside_control(char path[PATH_MAX]);

#endif
