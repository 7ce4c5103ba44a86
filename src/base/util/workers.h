/* Work done by processes of their own, so many at a time: whatever becomes of one, the others and the caller go on.
 *
 * What a worker finds out comes back in memory that it shares with the caller. It is a process group of its own, so
 * that Ctrl-C at the terminal reaches only the one who decides; it ends with the caller. */
#ifndef DRD_UTIL_WORKERS_H
#define DRD_UTIL_WORKERS_H

#include <stdbool.h>
#include <stddef.h>

#include "util/error.h"

#define WORKERS_MOST 64

struct workers;

/* How one ended. */
struct worker_end {
    int status;      /* as waitpid(2) gives it */
    bool is_stopped; /* by workers_stop, or because its time was over */
};

struct workers *workers_create(unsigned jobs, size_t result,
                               struct drd_error *e); /* `result`: bytes that each shares */
void workers_destroy(struct workers *w);             /* accepts NULL; stops those that run */
unsigned workers_jobs(const struct workers *w);      /* places: 1 to WORKERS_MOST */
unsigned workers_running(const struct workers *w);
int workers_place(const struct workers *w); /* where nobody works, -1: everywhere */
void *workers_result(struct workers *w, int place);

/* While memory is withheld, new workers do not get it and must not touch it. A start costs time for each page that the
 * worker gets, so a caller withholds what grows with the number of jobs. */
void workers_withhold(void *memory, size_t size, bool is_withheld);

/* `job` runs in a process of its own, for so many seconds at most; its result begins as zeros. */
bool workers_start(struct workers *w, int place, unsigned seconds, void (*job)(void *context, int place, void *result),
                   void *context, struct drd_error *e);
/* The place of one that has ended; -1: none has within `ms`, or none works. */
int workers_wait(struct workers *w, int ms, struct worker_end *end);
/* SIGTERM to all of its group, and after a while SIGKILL; it is waited for like any other. */
void workers_stop(struct workers *w, int place);
void workers_kill(struct workers *w, int place); /* the same with SIGKILL at once */

#endif
