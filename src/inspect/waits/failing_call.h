/* The call that failed a test, found with breakpoints in a replay. Many test runners print a failure only after the
 * test's cleanup. */
#ifndef DRD_WAITS_FAILING_CALL_H
#define DRD_WAITS_FAILING_CALL_H

#include "failure/failure.h"

enum failing_language { FAILING_OTHER, FAILING_GO, FAILING_PYTHON, FAILING_RUST, FAILING_JAVA };

/* The test whose call is wanted. All of it is borrowed. */
struct failing_test {
    const struct run *run;
    const struct failure *failure;
    const struct failure_item *item; /* one of failure->item */
};

struct failing_call {
    uint32_t process;
    uint64_t event; /* the next one; 0: the replay had no such call */
    uint64_t task;  /* as in tracer/inspector.h */
};

/* FAILING_OTHER: no replay can find the call. */
enum failing_language failing_language(const struct failing_test *t);
/* False if the process could not be replayed far enough. */
bool failing_call_find(const struct failing_test *t, struct failing_call *out);
/* Whether the task was already in the line of the failure at this time, in ns; in Go, also in a loop of that function.
 */
bool failing_line_was_running(const struct failing_test *t, uint64_t task, uint64_t time);
/* Whether a Go test in this process had failed before the event, or had ended and removed its temporary folders. The
 * failure that the package testing records for a panic does not count. It needs no `t->item`. */
bool failing_go_test_was_over(const struct failing_test *t, uint32_t process, uint64_t event);

#endif
