/* Two searches over the delays of a failing plan. The diagnosis and drd verify both use them, and each makes and
 * classifies the runs in its own way. */
#ifndef DRD_DIAGNOSE_DELAY_SEARCH_H
#define DRD_DIAGNOSE_DELAY_SEARCH_H

#include "simulate/plan.h"

enum delay_result { DELAY_UNKNOWN, DELAY_SURVIVED, DELAY_FAILS };

/* ---- holds become sleeps ---- */

/* A hold belongs to a period of time, so it misses its moment if anything else changes. A sleep belongs to a visit.
 * `sleeps` is a plan whose holds were replaced. `run` gets variants of it, the most robust first, and owns each plan.
 * If `least` is not 0, each variant is first tried with sleeps of at least that many ns.
 * Returns the first result that is not DELAY_SURVIVED, if there is one. */
enum delay_result sleeps_try(const struct plan *sleeps, uint64_t least,
                             enum delay_result (*run)(void *context, struct plan plan), void *context);

/* ---- the shortest delay that fails ---- */

enum threshold_steps {
    THRESHOLD_FEW,   /* at most 8 runs; precise to 12%, but below 1 ms only to a factor of 5 */
    THRESHOLD_ROUND, /* delays of two digits; precise to 25% */
};

struct threshold {
    uint64_t survives; /* ns; 0: no delay is known to be survived */
    uint64_t fails;
};

/* Narrows the interval. False if a result was unknown; `t` then has what was found until then. */
bool threshold_narrow(struct threshold *t, enum threshold_steps steps,
                      enum delay_result (*run)(void *context, uint64_t ns), void *context);

#endif
