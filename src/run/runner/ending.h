/* How a run of one test ended. An exit status of 0 does not show that the test ran. */
#ifndef DRD_RUNNER_ENDING_H
#define DRD_RUNNER_ENDING_H

#include "results/results.h"
#include "runner/runner.h"

struct test_end {
    enum test_ending ending;
    double seconds;
    char text[300];  /* why the test was skipped or not found, or why its runner stopped it; may be "" */
    char place[300]; /* "x_test.go:12", or "" */
    bool is_timeout;
    bool is_killed; /* at the caller's time limit, or at the runner's */
    int status;     /* as a shell reports it */
};

/* Runs the test as its runner would: with the user's flags and environment, and none of DRD's. TEST_STOPPED: `seconds`
 * (0: no limit) or `stop` ended it. Exceeding the runner's own limit is TEST_FAILED. False: it cannot be started.
 *
 * Go reports a skip only with -test.v, so the first call for a test starts with such a run. That run is repeated
 * without the flag, unless the test is skipped, or passes slowly. Its failure is dropped only if the flag has caused
 * it.
 *
 * `*output` must be NULL, and receives what the test wrote, to be freed. `output` may be NULL. */
bool runner_test_run(const struct runner_test *t, double seconds, const volatile int *stop, struct test_end *out,
                     char **output);

/* Whether the test was skipped or not found in this simulated or recorded run; `out` then says which, and why. The
 * first short passing run of a Go test is repeated once with -test.v. */
bool runner_test_was_left_out(const struct runner_test *t, const char *run, struct test_end *out);

/* The command may have failed nevertheless, in a companion of the test. */
bool runner_test_has_passed(const struct runner_test *t, const char *run);
/* Whether the text starts with the name of one of the test's companions. */
bool runner_starts_companion(const struct runner_test *t, const char *text);

/* The ending according to the exit status and the output. It changes `output`. */
void runner_ending_read(const struct runner_test *t, int status, char *output, struct test_end *out);

#endif
