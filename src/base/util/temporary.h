/* Where DRD puts its own temporary files. */
#ifndef DRD_UTIL_TEMPORARY_H
#define DRD_UTIL_TEMPORARY_H

#include <limits.h>
#include <stdio.h>

#include "util/error.h"

/* Returns $TMPDIR if it is an absolute path, and otherwise the first writable one of /var/tmp, /tmp, /dev/shm and
 * $HOME. /var/tmp comes first because /tmp is often in memory. Minimal containers lack some of them. */
const char *temporary_directory(void);

/* Creates a file without a name in that directory. These functions return -1 or NULL, and set errno, if they fail. */
int temporary_descriptor(void);
FILE *temporary_file(void);

/* Creates the directory PREFIX-XXXXXX. `out` receives its absolute path, which stays valid in a child that changes
 * its working directory, or "" after an error. */
bool temporary_tree_create(const char *prefix, char out[PATH_MAX], struct drd_error *e);
/* The same in the store. The directory stays locked until the command ends, which protects it from `drd gc`. */
bool temporary_tree_create_locked(const char *prefix, char out[PATH_MAX], struct drd_error *e);
bool temporary_tree_is_abandoned(const char *directory);
/* Removes a directory with all that is in it, as far as possible. Symbolic links are not followed. */
void temporary_tree_remove(const char *directory);

#endif
