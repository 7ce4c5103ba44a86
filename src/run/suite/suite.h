/* The tests of a recorded run: where each begins and ends, how it ended, and which processes belong to it.
 *
 * pytest, munit, GoogleTest, cmocka, NuRaft's harness, ctest and automake print a line before or after each test. So a
 * test is a range of its runner's events, and has the processes that were started in that range. A runner may itself be
 * a test of another runner. Tests in Go and Rust run side by side, and only a replay tells them apart (probe/tests.h).
 */
#ifndef DRD_SUITE_SUITE_H
#define DRD_SUITE_SUITE_H

#include "results/results.h"
#include "store/store.h"

#define SUITE_NO_END UINT64_MAX

/* An event of a runner. */
struct suite_moment {
    uint64_t event, time;
};

struct suite_test {
    char *name;                     /* as its runner prints it */
    enum test_ending ending;        /* TEST_STOPPED: its runner printed no result. TEST_NOT_FOUND: that is not known. */
    uint32_t runner;                /* a process */
    struct suite_moment begin, end; /* Both parts of `end` may be SUITE_NO_END. */
    struct suite_test *outer;       /* in which the runner was started; may be NULL */
    uint32_t number;                /* 1 + its place in the suite */
    bool has_inner, has_failed_inner;
};

struct suite_process;

/* All zeros is a run without tests. */
struct suite {
    struct suite_test **test; /* by their runners, and then in the order of their beginnings */
    size_t tests;
    size_t unnamed; /* further tests. Without -v, pytest names only those that fail or start a process. */
    struct suite_process *process;
    size_t processes;
};

/* The first call takes one pass, and the run keeps the result. A redacted or damaged run has no tests. */
const struct suite *suite_of(struct store *s);

/* The innermost test in which a process was just before this event; NULL: none. */
const struct suite_test *suite_test_at(const struct suite *s, uint32_t process, uint64_t event);
/* Whether the process has the code of a test, or of any test: it is the runner, or the runner has forked it. */
bool suite_is_in_program(const struct suite *s, uint32_t process, const struct suite_test *t);
bool suite_has_program(const struct suite *s, uint32_t process);
/* Whether munit has forked the process to run a test in it. */
bool suite_is_test_fork(const struct suite *s, uint32_t process);
/* Accepts NULL for `inner`. A test is inside itself. */
bool suite_test_is_inside(const struct suite_test *inner, const struct suite_test *outer);
/* Whether `earlier` had ended when `later` began. */
bool suite_test_precedes(const struct suite_test *earlier, const struct suite_test *later);
/* It failed, or did not end. */
bool suite_test_is_red(const struct suite_test *t);
/* A test that only starts another runner is no unit, unless it has failed by itself. */
bool suite_test_is_unit(const struct suite_test *t);

#endif
