/* When the failed test began, and when it failed. */
#ifndef DRD_CHANGES_SPAN_H
#define DRD_CHANGES_SPAN_H

#include "probe/tests.h"
#include "verdict/conclusion.h"

struct span_event {
    uint32_t process; /* 0: there is no such event */
    uint64_t event;
};

struct failed_span {
    const struct failure_item *item; /* the test's failure; NULL if no message names it */
    struct span_event begin;         /* the first event in the span */
    struct span_event end;           /* the first event after the failure, in the process in which the test failed */
    uint32_t crashed;                /* The span ends at the latest when this process does; 0: none. */
    bool is_one_test;                /* Otherwise earlier tests may lie in the span. */
    bool has_late_end;               /* The test's tear-down may lie in it. */

    struct test_checks *tests;     /* NULL: the run shows none */
    const struct suite_test *test; /* NULL: its runner's output does not show it */

    /* A whole test may run between two events, so these narrow the span in the process of `end`. */
    struct test_scope scope;         /* if its harness is known; else `run` is 0 */
    struct tracer_visit first, last; /* the calls that begin and fail the test; `number` 0: there is none */
};

/* It may replay the test's process. */
struct failed_span failed_span_find(const struct conclusion *c, const struct run *run);
void failed_span_fini(struct failed_span *span); /* accepts all zeros */

/* Whether the process belongs to another test that ran in parallel. An earlier test's servers may serve this one. */
bool failed_span_excludes(const struct failed_span *span, uint32_t process);

#endif
