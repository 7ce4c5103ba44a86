/* When the failed test began, and when it failed. */
#ifndef DRD_CHANGES_SPAN_H
#define DRD_CHANGES_SPAN_H

#include "probe/tests.h"
#include "verdict/conclusion.h"

struct failed_span {
    const struct failure_item *item; /* the test's failure; NULL if no message names it */
    uint64_t begin, end;             /* ns; 0 and UINT64_MAX stand for the ends of the run */
    bool is_one_test;                /* Otherwise earlier tests may lie in the span. */
    bool has_late_end;               /* The test's tear-down may lie in it. */

    uint32_t process; /* in which the test failed; 0: not known */
    uint64_t event;   /* there: the first event after the failure */

    /* A whole test may run between two events, so these narrow the span in that process. */
    struct test_scope scope;         /* if its harness is known; else `run` is 0 */
    struct tracer_visit first, last; /* the calls that begin and fail the test; `number` 0: there is none */
};

/* It may replay the test's process. */
struct failed_span failed_span_find(const struct conclusion *c, const struct conclusion_run *run);

/* The time of each event of a process, which never decreases; to be freed. */
uint64_t *event_times_read(struct store *s, const struct store_process *p);

#endif
