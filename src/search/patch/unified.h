/* A unified diff, as `git apply` reads it. */
#ifndef DRD_PATCH_UNIFIED_H
#define DRD_PATCH_UNIFIED_H

#include <stdio.h>

/* `after` has each line of `before` at its old number, changed or not, and may have more lines at its end. `name` is
 * the file's path from the root of its repository. */
void unified_print(const char *name, const char *before, const char *after, FILE *out);

#endif
