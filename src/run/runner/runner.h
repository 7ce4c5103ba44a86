/* Test runners: from a project's own test command to programs that run one test each, and build nothing. */
#ifndef DRD_RUNNER_RUNNER_H
#define DRD_RUNNER_RUNNER_H

#include <limits.h>

#include "runner/failed.h"
#include "runner/words.h"
#include "util/error.h"

struct group;
struct runner;

/* What earlier runs of a Go test showed: it is not skipped. Forked processes share this. */
struct runner_seen {
    bool runs_natively, runs_simulated, runs_recorded;
};

struct runner_test {
    char *name;      /* as its runner calls it */
    char *suite;     /* its package, test program or class; may be "" */
    char *directory; /* absolute */
    struct words command;
    struct words environment; /* NAME=value, in addition to the caller's environment */
    double seconds;           /* the runner's own time limit for the test; 0: none */
    char *skipped;            /* why the runner does not run the test, if the listing shows that; else NULL */
    bool is_unsupported;      /* The runner would run it, and `skipped` says why DRD cannot. */

    /* Its entries in the request's failed tests: one for each report, attempt and subtest that failed. */
    const struct failed_test **report;
    size_t reports;
    struct words subtests; /* "TestSuite/Open": the command runs only these. Empty: it runs the whole test. */
    struct group *group;   /* the tests that share its process; NULL: it has its own */

    /* For ending.h: */
    const struct runner *runner; /* NULL: the test is a command that DRD does not know */
    bool is_go;                  /* the command starts a Go test program */
    bool is_jvm;                 /* the command is: java OPTION... MAIN CLASS METHOD */
    bool is_munit;
    int skip_status;            /* This exit status means a skip; 0: none does. */
    struct words companions;    /* Its command cannot leave out these other tests. Their results do not count. */
    struct words own_flags;     /* the words of the command or the environment that DRD added */
    struct words skip_patterns; /* output that matches one of these regular expressions means a skip */
    struct runner_seen *seen;   /* may be NULL */
};

/* The first entry that tells which tests ran with it, or else the first entry. NULL: the test is from no report. */
const struct failed_test *runner_test_report(const struct runner_test *t);

struct runner_tests {
    const char *runner; /* "go test"; NULL for any other command, which is one test */
    struct runner_test *test;
    size_t count;
    struct failed_tests unselected; /* the failed tests of the request that the command does not select */
    struct group *groups;
};

struct runner_request {
    char *const *command;
    const char *directory;             /* in which the command was given; NULL: the current directory */
    bool is_whole;                     /* the result is one test, which runs all that the command selects */
    const struct failed_tests *failed; /* take only these tests; NULL: all */
    const volatile int *stop;          /* may be NULL */
    bool is_foreign;                   /* The command comes from elsewhere, so it builds in a sandbox. */
};

/* Builds natively, with debug information, and lists the tests. Errors: DRD_EXIT_CANNOT the command does not build,
 * DRD_EXIT_NOTHING it selects no test. Call runner_tests_fini in any case. */
bool runner_build(const struct runner_request *request, struct runner_tests *out, struct drd_error *e);
void runner_tests_fini(struct runner_tests *tests);

/* Prepares the one test of a command that DRD does not know. It may be a test program, or a script that starts a
 * runner. This changes the environment of this process. Returns a warning for the user, or NULL. */
const char *runner_script_prepare(struct runner_tests *tests);

/* Whether the command compiles the programs that it then runs, which the simulator cannot do. */
bool runner_compiles(char *const *command);
/* The usual command for the project in the current directory, such as "go test ./...". False: none is known. */
bool runner_guess(struct words *command);

/* ---- go_program.c ---- */

/* Go runs as many parallel tests at a time as it sees processors, and under DRD it sees one. If the command is a Go
 * test program, this adds -test.parallel as its second word, and returns true. A program that looks for that flag, as
 * Ginkgo does in order to refuse it, does not get it. */
bool runner_go_parallel(struct words *command);
/* `go test -exec` deletes its program afterwards. If this is such a command, it is changed to run a copy. */
bool runner_go_adopt(struct words *command, struct drd_error *e);
bool runner_is_go_test(char *const *command); /* It starts a Go test program. */
/* Adds the tests that the command runs to `names`. False: it is no Go test program, or it selects subtests. */
bool runner_go_list(char *const *command, const char *directory, struct words *names);
/* Replaces the one test, if it is a Go test program, by the program's tests. False: it stays. */
bool runner_go_split(struct runner_tests *tests);
/* Makes the command run only this test. It fails if that is no Go test program. */
bool runner_go_select(struct words *command, const char *test, struct drd_error *e);
/* Sets `out` to a command that runs the tests `count` times, until one fails. False: it is no Go test program, repeats
 * its tests already, or would stop itself within `seconds`. */
bool runner_go_repeat(struct words *out, char *const *command, unsigned count, uint64_t seconds);
/* How many tests run side by side. */
unsigned runner_parallel(void);

/* ---- variables.c: these change the environment of this process ---- */

/* Makes go test and cargo test run tests side by side, if the command is or may start one of them. */
void runner_parallel_export(char *const *command);
/* Makes go test link its programs with DWARF, so that a run has its variables on every machine. */
void runner_symbols_export(char *const *command);
/* GOFLAGS with this flag before those of the user, to be freed. */
char *variables_go_flags(const char *flag);
/* Puts a flag before those in GOFLAGS, which so can override it. */
void runner_go_flag_add(const char *flag);

/* ---- capture.c ---- */

/* A runner starts drd under another name in place of each test program. main() asks this first. */
bool runner_capture_is_called(const char *program);
int runner_capture_main(char **argv);

#endif
