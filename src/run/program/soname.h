/* The name by which programs ask for a shared library. */
#ifndef DRD_PROGRAM_SONAME_H
#define DRD_PROGRAM_SONAME_H

#include <limits.h>
#include <stdbool.h>

/* `out` receives the soname, or the file's name if it has none. False: the file is no shared library. */
bool soname_read(const char *path, char out[NAME_MAX + 1]);

#endif
