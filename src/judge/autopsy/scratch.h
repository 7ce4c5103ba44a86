/* An array in a temporary file, for logs and databases that do not fit in memory. It is filled first and read then. */
#ifndef DRD_AUTOPSY_SCRATCH_H
#define DRD_AUTOPSY_SCRATCH_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct scratch {
    size_t item_size; /* set by the owner; all else starts as zero */
    uint64_t count;
    FILE *file;
    uint64_t next; /* the item at the file's position */
    int error;     /* the first errno */
};

void scratch_add(struct scratch *s, const void *item);
/* Reading in ascending order is fast. False: there is no such item, or `error` is set. */
bool scratch_get(struct scratch *s, uint64_t position, void *item);
void scratch_fini(struct scratch *s);

#endif
