/* The faults before a broken promise, as its leads. Only promise_leads.c uses this. */
#ifndef DRD_EXPLAIN_PROMISE_FAULTS_H
#define DRD_EXPLAIN_PROMISE_FAULTS_H

#include "explain/fault_story.h"
#include "explain/promise.h"

struct promise_inquiry {
    struct promise *promise;
    struct conclusion *conclusion;
    const struct conclusion_run *run;
    struct fault_story story;
    const char *node; /* that broke the promise; NULL: unknown */
};

/* What does not fit is left out. `event` may be "". */
void promise_lead_add(struct promise *p, enum claim_evidence evidence, const char *event, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Adds what reruns have proved, or that the run has no fault. True: nothing more is to be said about faults. */
bool promise_add_needed_faults(const struct promise_inquiry *q);
bool promise_add_damage(const struct promise_inquiry *q); /* True: a file of q->node was damaged. */
/* Adds a fault other than damage. With `has_signals`, a signal from the workload counts as one. */
void promise_add_last_fault(const struct promise_inquiry *q, bool has_signals);

#endif
