/* A thread that does one thing again and again, at its own pace. No lock is held between it and the others: it may run
 * with the lowest priority of the machine, and whoever waited for it then would wait for long. */
#ifndef DRD_RECORD_WORKER_H
#define DRD_RECORD_WORKER_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define WORKER_ENDS UINT32_MAX

struct worker {
    uint32_t (*pass)(void *context); /* returns how many ms until the next one; WORKER_ENDS: there is none */
    void *context;
    uv_thread_t thread;
    int bell; /* eventfd(2) */
    bool runs;
    uint32_t ends;
};

bool worker_begin(struct worker *w, uint32_t (*pass)(void *), void *context);
/* The next pass begins now, not when it is due. */
void worker_hurry(struct worker *w);
/* Returns when the pass that is under way is over. */
void worker_end(struct worker *w);

#endif
