/* The git checkout around the current directory. */
#ifndef DRD_UTIL_GIT_H
#define DRD_UTIL_GIT_H

#include <stdbool.h>
#include <stddef.h>

/* The hash of HEAD. It reads git's files and starts no program, because every run of a search asks. False, and "", if
 * there is no checkout or no commit, or if the repository stores its branches in a reftable. */
bool git_head(char *out, size_t size);

#endif
