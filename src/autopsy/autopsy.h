/* drd autopsy: reads the data directories of a cluster that nobody recorded, compares them, and writes a run. */
#ifndef DRD_AUTOPSY_AUTOPSY_H
#define DRD_AUTOPSY_AUTOPSY_H

#include "store/store.h"
#include "util/term.h"

#define AUTOPSY_NODES_MAX 64

struct autopsy_input {
    const char *name;
    const char *path; /* a directory or a file */
};

struct autopsy;

/* Returns NULL if a path cannot be read or has an unknown format. `inputs` must outlive the result. */
struct autopsy *autopsy_create(const struct autopsy_input *inputs, size_t count, struct progress *progress,
                               struct drd_error *e);
void autopsy_destroy(struct autopsy *a);

/* save.c: fills a new run. autopsy/report.h reads it. */
bool autopsy_save(struct autopsy *a, struct store *run, struct drd_error *e);

#endif
