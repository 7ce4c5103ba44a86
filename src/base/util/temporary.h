/* Where DRD puts its own temporary files. */
#ifndef DRD_UTIL_TEMPORARY_H
#define DRD_UTIL_TEMPORARY_H

#include <stdio.h>

/* Returns $TMPDIR if it is an absolute path, and otherwise the first writable one of /var/tmp, /tmp, /dev/shm and
 * $HOME. /var/tmp comes first because /tmp is often in memory. Minimal containers lack some of them. */
const char *temporary_directory(void);

/* Creates a file without a name in that directory. These functions return -1 or NULL, and set errno, if they fail. */
int temporary_descriptor(void);
FILE *temporary_file(void);

#endif
