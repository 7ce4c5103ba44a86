/* A recording, for the code that reads it. The store owns this object. It derives each part of the run at its first
 * use, and keeps it until the store is closed. The judge's parts, such as the model, are in verdict/conclusion.h. */
#ifndef DRD_STORE_RUN_H
#define DRD_STORE_RUN_H

#include <stddef.h>

struct drd_error;
struct store;
struct store_process;

struct run {
    struct store *store;
    const struct store_process *process; /* in order of number */
    size_t processes;
};

/* NULL: the table of processes is damaged. After a store that was opened for writing has changed, this gives a new
 * object. The earlier ones stay valid. */
const struct run *run_of(struct store *s, struct drd_error *e);

/* Opens a run for reading. NULL: that has failed. */
const struct run *run_open(const char *path, struct drd_error *e);
void run_close(const struct run *const *run); /* accepts a pointer to NULL */
/* Declares a run that is closed at the end of its block. */
#define RUN_SCOPED [[gnu::cleanup(run_close)]] const struct run

/* A kind of part that a higher folder derives from the recording alone. The address of this struct names the kind. */
struct run_part {
    void *(*make)(const struct run *run);
    void (*destroy)(void *part); /* The store is still open then. */
};

void *run_part(const struct run *run, const struct run_part *kind);

#endif
