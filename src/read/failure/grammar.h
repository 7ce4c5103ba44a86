/* How test runners, languages and tools write a failure, line by line: tables, one row for a line.
 *
 * Rows follow what each program's source or documentation defines. A row is tried in its state or, with IN_ANY, in
 * every one; those of the state come first. What is between the lines of a block, such as other processes' logs, is
 * passed over. */
#ifndef DRD_FAILURE_GRAMMAR_H
#define DRD_FAILURE_GRAMMAR_H

#include "failure/failure.h"

/* Where in a block of lines a writer is. */
enum grammar_state {
    IN_ANY,
    IN_BATS,
    IN_BUSTED,
    IN_CATCH,
    IN_CATCH_NAME,
    IN_CATCH_SAID,
    IN_CATCH_VALUES,
    IN_CLOJURE,
    IN_CMOCKA_LEAK,
    IN_COMMON_TEST,
    IN_CPPUNIT,
    IN_CRITERION,
    IN_CUNIT,
    IN_DOCTEST,
    IN_DOTNET,
    IN_ERLANG_EXIT,
    IN_ESCRIPT,
    IN_EUNIT,
    IN_FAILURES, /* of pytest */
    IN_FLAKY,    /* a list of tests that passed on a retry */
    IN_GINKGO,
    IN_GOCHECK,
    IN_GO_BUILD,
    IN_GO_EXAMPLE,
    IN_GO_LINES, /* of one message: testify, gomega */
    IN_GO_REST,  /* of it: only the author's words count */
    IN_GO_PANIC,
    IN_GO_RUNNING,
    IN_GO_TEST,
    IN_GTEST,
    IN_GTEST_DIFF,
    IN_GTEST_ELEMENTS,
    IN_GTEST_SAID,
    IN_GTEST_TEXT,
    IN_GTEST_VALUES,
    IN_JAVA_TEST,
    IN_JEST,
    IN_JUNIT, /* below the name, before the stack */
    IN_JVM_FATAL,
    IN_MESSAGE, /* the next line is the message */
    IN_MINITEST,
    IN_NODE_SPEC,
    IN_NODE_VALUE,
    IN_NUMBERED, /* "1) name": mocha, RSpec, ExUnit, JUnit 4, PHPUnit, Jasmine */
    IN_NURAFT,   /* between the function of a failed check and its place */
    IN_NURAFT_VALUES,
    IN_PYTHON_EXAMPLE,
    IN_PYTHON_VALUES,
    IN_PYTEST,
    IN_PYTEST_ERROR,
    IN_PYTHON_WARNING,
    IN_RAPIDCHECK,
    IN_ROBOT,
    IN_RSPEC,
    IN_RUST_CAUSE,
    IN_RUST_PANIC,
    IN_RUST_VALUES,
    IN_SUBUNIT,
    IN_SUBUNIT_MORE,
    IN_SUMMARY, /* a list of what failed */
    IN_TAP,
    IN_TAP_MORE,
    IN_TAP_TEXT,
    IN_TCL,
    IN_TERMINATE,
    IN_TEST_UNIT,
    IN_TEST_UNIT_MORE,
    GRAMMAR_STATES
};

/* What a line does; several at once. */
enum grammar_action {
    DO_FIND = 1,           /* a failure begins, with what the row captures */
    DO_ADD = 2,            /* the captured text completes the current failure */
    DO_JOIN = 4,           /* its message goes on */
    DO_REPLACE = 8,        /* this says it better: the message, or the place, or both */
    DO_NEAR = 16,          /* a place that will do if none better comes */
    DO_RUN = 32,           /* this test runs, or the following lines are about it */
    DO_PASS = 64,          /* it passed: what was seen in it is no failure */
    DO_FAIL = 128,         /* it failed: what has no test yet is its */
    DO_LEAVE = 256,        /* the following lines are about no test */
    DO_AGAIN = 512,        /* only the state changes: the line is read again there */
    DO_CHAIN = 1024,       /* the failure told last was the cause of the next */
    DO_NOTHING = 2048,     /* a line of every failure: it names none */
    DO_NAME = 4096,        /* what was taken for the message of the failure is the name of its test */
    DO_BEFORE = 8192,      /* the line before names the test: "- the log stays sorted" */
    DO_GO_ON = 16384,      /* its sentence goes on in this line */
    DO_START = 32768,      /* this test begins, and the runner will tell how it ended */
    DO_QUOTE = 65536,      /* the line before says why */
    DO_ONCE = 131072,      /* only if it was written in one piece with the failure: else the program speaks */
    DO_GO_LINE = 262144,   /* a line that a Go test wrote: its reason, or one of its logs. go_line.c tells which */
    DO_RETRIED = 1 << 19,  /* the test passed on a retry */
    DO_RERUN = 1 << 20,    /* the test failed again in retry number %L */
    DO_FINAL = 1 << 21,    /* the failure stands if the test passes later, as with go test -count */
    DO_ONE_WORD = 1 << 22, /* only if the test's name has no blank: else the program prints a title of its own */
    DO_GO_ERROR = 1 << 23, /* the last line of a Go test began an error, whatever its source says */
    DO_WHAT = 1 << 24,     /* the text is what() of the C++ exception whose type was printed */
    DO_ERLANG = 1 << 25,   /* the message is an Erlang term, which may hold a stack */
    DO_NEW = 1 << 26,      /* earlier releases did not have this row, so their fingerprints are made without it */
    DO_DRIVER = 1 << 27,   /* the test was a child of this process */
    DO_REASON = 1 << 28,   /* testify's own words begin after the colon ... */
    DO_REMARK = 1 << 29,   /* ... or the author's ... */
    DO_ASIDE = 1 << 30,    /* ... or what only repeats the test or its values */
};

#define WEIGHT_GO_LINE 85

struct grammar_row {
    enum grammar_state in;
    const char *pattern;
    unsigned action;
    enum grammar_state next;
    enum failure_kind kind;
    int weight; /* how sure it is that these words name the failure: 0 to 100 */
};

/* Closed by a row without a pattern. */
extern const struct grammar_row grammar_tests[]; /* grammar_tests.c: test runners */
extern const struct grammar_row
    grammar_programs[]; /* grammar_programs.c: languages, libc, sanitizers, shells, compilers */

#endif
