/* A batch: several trials of a Go test in one process (-test.count), in place of plain seeds. Starting and checking a
 * process costs more than a short test does. Seeds with delays get no batch, since delays go to a line's first visits.
 *
 * Trials share globals, files and leaked goroutines, and Go's random numbers cannot be carried over to another process.
 * So a batch counts only if it passes. After any other batch, each run has its own process again. */
#ifndef DRD_EXPLORE_GO_BATCH_H
#define DRD_EXPLORE_GO_BATCH_H

#include "explore/explore.h"
#include "runner/words.h"

struct go_batches {
    bool are_over;
    uint64_t passes, events;    /* of plain runs in their own process */
    uint64_t shortest;          /* of those, ns of simulated time */
    uint64_t trials;            /* that passed in batches */
    uint64_t replaced_until;    /* A batch has replaced the plain seeds below this one. */
    uint64_t confirms_until;    /* Up to this run, plain seeds try to confirm the failure of a batch. */
    struct search_case *failed; /* the batches with a fingerprint that is not known; they own nothing */
    size_t failures;
};

struct search;

bool go_batch_has_replaced(const struct search *s, const struct search_case *c);
/* Makes a batch of a case that is about to start, if that pays. The try then borrows `command`. */
void go_batch_make(struct search *s, struct search_case *c, struct explore_try *t, struct words *command);
/* Keeps the run of a batch that failed. A batch that checked less than single runs do becomes TRIAGE_BROKEN. */
bool go_batch_review(const struct search *s, struct search_case *c, const struct explore_outcome *o, const char *run,
                     struct drd_error *e);
/* Takes any case, and returns as how many runs it counts. */
uint64_t go_batch_learn(struct search *s, const struct search_case *c);
/* Counts the failed batches that no single run has confirmed, and describes the first. `size` may be 0. */
size_t go_batch_unconfirmed(const struct search *s, char *words, size_t size);

#endif
