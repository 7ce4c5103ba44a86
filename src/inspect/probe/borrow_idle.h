/* Skips the borrows of a busy loop. A stop at each borrow costs two context switches, and an event loop that never
 * blocks borrows its node millions of times.
 *
 * After many hits without a new fact, the sites that they repeated are skipped while the memory that the latest samples
 * have read stays the same, and while they get the same nodes. The hooks compare it, as for C (call_samples.h). The
 * first hit after a change ends that, and borrows.c samples the node when the borrow ends, or before its thread sends
 * or waits. */
#ifndef DRD_PROBE_BORROW_IDLE_H
#define DRD_PROBE_BORROW_IDLE_H

#include "probe/binding.h"
#include "values/read_words.h"

/* A site that was hit since the latest fact. */
struct repeated_site {
    uint64_t hits;
    struct hook_object object; /* as its first hit showed it */
    bool is_unclear;           /* A hit had the holder of the node in no register, or in another one. */
    const struct borrow_site *site;
};

struct borrow_idle {
    uint64_t found;            /* a sum of all that has been found: it changes with each fact */
    uint64_t hits;             /* since then, or since the latest that was skipped */
    struct map sites;          /* by address: struct repeated_site */
    uint64_t call[HOOK_CALLS]; /* their hits, as a set of hook_call_key */
    size_t calls;
    bool was_busy; /* Skipping has paid off in this process. */

    /* While hits are skipped: */
    const struct bound_place *place; /* else NULL */
    uint64_t skipped;
    struct map guards; /* by the address of a guard that was written through: 1 + its thread */
    struct read_words words;
};

/* After each hit of the place. */
void borrow_idle_see(struct action *a, const struct bound_place *p);
void borrow_idle_fini(struct borrow_idle *idle);

#endif
