/* What a process printed between its last wait for input and its death. */
#ifndef DRD_CRASH_LAST_OUTPUT_H
#define DRD_CRASH_LAST_OUTPUT_H

#include "store/store.h"

#define LAST_OUTPUT_LINE 512

struct printed_line {
    uint64_t event; /* that wrote its first byte */
    char text[LAST_OUTPUT_LINE];
};

struct last_output {
    /* The call by which the process ended itself. A fault is no event, and has the number after the last event. */
    uint64_t event;
    struct printed_line *line; /* of all threads and descriptors, since a logger may have its own */
    size_t lines;
};

/* `status` is as waitpid(2) gives it. */
void last_output_read(struct last_output *out, struct store *s, const struct store_process *p, int status);
void last_output_fini(struct last_output *output);

#endif
