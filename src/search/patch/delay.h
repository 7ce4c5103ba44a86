/* The one delay of a shrunk run, as a line of a file on this machine. */
#ifndef DRD_PATCH_DELAY_H
#define DRD_PATCH_DELAY_H

#include <limits.h>

#include "patch/variants.h"

struct lone_delay {
    char place[300];
    char file[PATH_MAX]; /* "": it is missing, or has changed since the run */
    unsigned line;
    char test_file[PATH_MAX];     /* that has the test function; may be "" */
    struct variant_origin origin; /* without `kinds` */
};

/* False: the run has no diagnosis, or not exactly one delay, or that is not in a Go file. */
bool lone_delay_read(const char *run, struct lone_delay *out);

#endif
