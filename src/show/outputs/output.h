/* A file that a command writes. It appears when it is whole: until then its content has another name beside it, which
 * goes if the command is interrupted. What is no regular file (a device, a pipe, a link) is written to as it is. */
#ifndef DRD_OUTPUTS_OUTPUT_H
#define DRD_OUTPUTS_OUTPUT_H

#include <stdio.h>
#include <sys/types.h>

#include "util/error.h"

struct output {
    const char *path; /* NULL: stdout */
    FILE *out;
};

/* One at a time. `mode` as for open(2). */
bool output_open(struct output *o, const char *path, mode_t mode, struct drd_error *e);
/* `is_whole`: all that was to be written has been, as far as one knows. After output_open in any case. */
bool output_close(struct output *o, bool is_whole, struct drd_error *e);

#endif
