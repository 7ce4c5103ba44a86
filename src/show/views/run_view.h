/* A run opened for reading, as the commands that look at it need it. */
#ifndef DRD_VIEWS_RUN_VIEW_H
#define DRD_VIEWS_RUN_VIEW_H

#include "views/context.h"
#include "store/refs.h"
#include "store/store.h"

struct run_view {
    char path[PATH_MAX];
    char event[PATH_MAX];          /* "n2@4711" if one was named, else "" */
    struct store *store;
    const struct run *run;
    const struct store_process *process; /* in order of number */
    size_t count;
    uint64_t begin, end;           /* ns: first start and last known moment of all processes */
};

/* If the run is still being recorded, this process reads a snapshot of it from now on, and says so on stderr. */
bool run_view_snapshot(const char *path, struct drd_error *e);

/* Open what `reference` names ("@" if NULL). On failure nothing needs to be closed and *v is all zero. */
bool run_view_open(struct run_view *v, const char *reference, struct drd_error *e);
void run_view_close(struct run_view *v);

/* Make the derived rows of a finished run (messages, timers, ...) if they are missing or of an older version. A file that
 * cannot be written is left as it is. */
bool run_view_index(struct run_view *v, struct drd_error *e);
/* The same when a run has just been made, while it is in the page cache, by a process of its own. A run without rows is whole:
 * whatever becomes of that process, the one that recorded goes on. Returns the size of the file. */
uint64_t run_view_finish(const char *path);
/* The same, and for a run that cannot be written: rows that last as long as it is open. */
bool run_view_rows(struct run_view *v, struct drd_error *e);

/* Adds the probed facts that `drd explain` would add, so that all commands see the same Raft. */
bool run_view_probe(const struct run_view *v, struct drd_error *e);
/* Adds only the plain text of TLS, or warns that it cannot. */
void run_view_decrypt(const struct run_view *v);


/* ns since the run began. */
uint64_t run_view_since(const struct run_view *v, uint64_t time);

/* The process with this number, NULL if there is none. */
const struct store_process *run_view_process(const struct run_view *v, uint32_t number);

/* The command of a run, for people; to be freed. */
char *service_command_text(struct store *run);

#endif
