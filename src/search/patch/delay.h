/* The one delay of a shrunk run, as lines of files on this machine. */
#ifndef DRD_PATCH_DELAY_H
#define DRD_PATCH_DELAY_H

#include <limits.h>

#include "patch/variants.h"

#define DELAY_LINES 2

struct delay_line {
    char place[300];
    char file[PATH_MAX]; /* "": it is missing, or has changed since the run */
    unsigned number;
    struct variant_origin origin; /* without `kinds` */
};

struct lone_delay {
    /* The best line for a patch comes first. For a delay in a dependency, that is the project's call of it: a patch
     * there needs no copy of the module, and far less is compiled again. */
    struct delay_line line[DELAY_LINES];
    size_t lines;
    char test_file[PATH_MAX]; /* that has the test function */
    uint64_t duration;        /* ns of the failing run; 0: not known */
};

/* False: the run has no diagnosis with exactly one delay in a Go file. It may replay the run for a few seconds, unless
 * `out` is NULL. */
bool lone_delay_read(const char *run, struct lone_delay *out);

#endif
