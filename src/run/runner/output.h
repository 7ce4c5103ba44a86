/* What the output in a run says about its tests, where the exit status is 0 and hides it. */
#ifndef DRD_RUNNER_OUTPUT_H
#define DRD_RUNNER_OUTPUT_H

#include "results/results.h"
#include "store/passed.h"
#include "store/store.h"

/* Whether a runner reported a failed test. If so, this sets PASSED_WITH_FAILED_TEST, and the run counts as failed. */
bool output_note_failed_test(struct store *run);
/* Fails with DRD_EXIT_NOTHING if the command of the run says that it ran no test. */
bool output_check_tests_ran(const char *run, char *const *command, struct drd_error *e);
/* A warning if Gradle left tests out of this run, which has passed; otherwise NULL. */
const char *output_gradle_warning(const char *run, char *const *command);

#define OUTPUT_SKIP_EVENTS 4000 /* A Go test program that skips its test makes a few hundred. */

struct output_tests {
    enum test_ending
        ending;         /* TEST_STOPPED: a program exited with 0 in mid-test. TEST_PASSED: no line says otherwise. */
    size_t go_verdicts; /* final lines of Go's test programs */
    bool has_last_word; /* No script printed anything after the runner, so none went on with checks of its own. */
    bool is_go_verbose; /* A Go test program printed the start of a test, so it prints each skip too. */
};

/* It skips the output of nodes. */
struct output_tests output_tests_read(struct store *run);

struct run_output {
    char *text; /* standard output and standard error, process after process; to be freed */
    int status; /* as a shell reports it */
    uint64_t events;
    bool is_simulated;
};

/* False: the run cannot be read, or its command did not end. */
bool output_read(const char *run, struct run_output *out);
/* Whether `run` may have skipped a test that ran in `earlier`. If the runner names no tests, any further skip counts.
 */
bool output_may_skip(const char *run, const char *earlier, const char *test);

#endif
