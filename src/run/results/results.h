/* The tests in a runner's output, and how they ended. This is the one reader for a CI log, a native run and a recorded
 * run. The lines of each runner are rows of the table in rows.c. */
#ifndef DRD_RESULTS_RESULTS_H
#define DRD_RESULTS_RESULTS_H

#include "results/match.h"
#include "util/buffer.h"
#include "util/map.h"

enum test_ending { TEST_PASSED, TEST_FAILED, TEST_SKIPPED, TEST_NOT_FOUND, TEST_STOPPED };

/* results_parse makes tests of the runners before BY_OTHERS. It only counts the lines of the rest. */
enum results_runner {
    BY_GOTESTSUM,
    BY_GO,
    BY_PYTEST,
    BY_CARGO,
    BY_MAVEN,
    BY_GRADLE,
    BY_OTHERS,
    BY_PYTEST_V, /* what pytest -v prints while its tests run */
    BY_CTEST,
    BY_GOOGLETEST, /* cmocka and NuRaft's harness have the same kinds of lines. */
    BY_MUNIT,
    BY_AUTOMAKE,
    RESULTS_RUNNERS
};

/* What a line shows, even if it names no test. */
enum {
    SHOWS_FAILED = 1 << 0,       /* A test or an attempt failed. Only a runner prints such a line. */
    SHOWS_TROUBLE = 1 << 1,      /* Something may have failed, so the output is no proof of success. */
    SHOWS_BUILD_FAILED = 1 << 2, /* of Maven or Gradle */
    SHOWS_BEGAN = 1 << 3,        /* A test was started, and may have been skipped. */
    SHOWS_RAN = 1 << 4,          /* A test ran to its end. */
    SHOWS_SKIPPED = 1 << 5,
    SHOWS_NO_TESTS = 1 << 6,   /* This program or package ran no test. */
    SHOWS_CACHED = 1 << 7,     /* go test printed an earlier result. */
    SHOWS_UP_TO_DATE = 1 << 8, /* Gradle skipped a test task. */
    SHOWS_VERDICT = 1 << 9,    /* The last line of a Go test program, with or without tests. */
    SHOWS_SUMMARY = 1 << 10,   /* The line follows the results, and adds nothing. */
    SHOWS_COMPLETE = 1 << 11,  /* The runner got to the end of a package or a build. */
    SHOWS_CTEST = 1 << 12,     /* ctest skipped a test, and prints no reason. */
    SHOWS_WRONG_ID = 1 << 13,  /* pytest has no test with the id that it was given. */
    SHOWS_NO_MATCH = 1 << 14,  /* The next verdict is of a Go program in which no test matches. */
    SHOWS_OPENING = 1 << 15,   /* The process will print a line with SHOWS_CLOSING, unless a test makes it exit. */
    SHOWS_CLOSING = 1 << 16,
    SHOWS_ABANDONED = 1 << 17, /* A test has ended the session of pytest. */
    SHOWS_NAMES = 1 << 18,     /* A Go test program runs with -test.v. */
    SHOWS_LEFT_OUT = SHOWS_SKIPPED | SHOWS_NO_TESTS | SHOWS_SUMMARY,
};

struct results_tally {
    unsigned shows, last;            /* of all lines, and of the last line */
    size_t verdicts, empty_programs; /* lines with SHOWS_VERDICT, and with SHOWS_NO_MATCH */
    size_t skips;                    /* It grows with the skipped tests, but a runner may report one several times. */
};

/* One attempt of a test or subtest. */
struct result {
    char *suite; /* the class; NULL: the name of its program */
    char *name;
    struct buffer output;
    enum test_ending ending; /* TEST_STOPPED: it was running at the end. TEST_NOT_FOUND: it was waiting. */
    size_t began, ended;     /* lines; 0: not seen. A parallel test begins when it resumes. */
    double seconds;
    bool is_parallel;
    bool has_crashed;       /* The crash of its program hit this test. */
    bool lacks_module;      /* Only a heading of pytest has named it. */
    struct result *earlier; /* of the same name */
};

/* One process of a runner: a Go package, a Rust test program, or all of pytest, Maven or Gradle. */
struct results_program {
    enum results_runner runner;
    char *name;           /* "": not known */
    struct result **test; /* in the order of their first lines */
    size_t tests;
    struct map latest;   /* the latest attempt of each name */
    struct buffer loose; /* the output of no test */
    struct buffer crash; /* from a panic to the end */
    struct buffer race;  /* the latest report of a data race */
    size_t race_line;
    char shuffle[24]; /* the seed by which the runner ordered the tests */
    bool is_in_race;
    bool is_cut_off; /* A test began, and the runner printed no end after that. */
    bool has_ended, has_failed, has_run;
    bool is_aborted; /* The tests that were running have failed. */
};

struct results {
    struct results_program **program; /* begins with the first of each runner, by enum results_runner */
    size_t programs;
    struct results_tally tally;
    size_t trouble;                         /* the first line with SHOWS_TROUBLE; 0: none */
    size_t damaged;                         /* the first event of go test -json that cannot be read; 0: none */
    bool has_events;                        /* of go test -json */
    char skip_reason[300], skip_place[300]; /* of the first skipped test that has them */
    char last_line[200];
};

/* `text` is UTF-8. It may have any line ends, colors, and a CI system's prefix before each line. */
void results_parse(struct results *out, const char *text, size_t length);
/* The same for the output of one test program. Lines that begin or end a program are then its tests' own output. */
void results_parse_program(struct results *out, const char *output);
void results_fini(struct results *all);
/* The first attempt of the test with this ending, or NULL. A NULL name stands for any test. */
const struct result *results_find(const struct results *all, const char *name, enum test_ending ending);

/* Counts one clean line without a prefix. This is for output of any length, since it keeps nothing. */
void results_tally_line(struct results_tally *tally, const char *line);

/* What one clean line without a prefix says about the tests of one runner. */
struct test_line {
    enum {
        LINE_OTHER,
        LINE_OPENS,
        LINE_CLOSES,
        LINE_BEGINS,
        LINE_ENDS,
        LINE_RECALLS
    } kind; /* The last is a line of a summary. */
    enum test_ending ending;
    struct match_text title; /* as it was printed; `at` is NULL if the line has none */
};

struct test_line results_test_line(enum results_runner runner, const char *line, const struct match_pairs *pairs);

/* The length of a heading of pytest without the subtest: "test_a[x y]" of "test_a[x y] [message] (i=1)". */
size_t results_without_subtest(struct match_text heading);

/* Long output loses its middle. */
void results_output_add(struct buffer *output, const char *text, size_t length);

#endif
