/* The tests that failed according to a report: the output of `go test`, with or without -json, of gotestsum, pytest,
 * cargo test, Maven or Gradle, or JUnit XML. A test that passed on a retry has failed too. */
#ifndef DRD_RUNNER_FAILED_H
#define DRD_RUNNER_FAILED_H

#include <stddef.h>

#include "results/results.h"
#include "runner/words.h"
#include "util/error.h"

struct failed_test {
    char *suite; /* Go's package, or JUnit's classname; may be "" */
    char *name;  /* "": the suite failed, and none of its tests did */

    char *output;        /* what the report has of the failure; may be NULL */
    struct words before; /* the top-level tests of its suite that ended before it began, in order */
    struct words beside; /* those that ran at the same time. Tests of pytest are named "CLASSNAME::NAME". */
    char *shuffle;       /* the seed by which the runner ordered the tests; may be NULL */
};

struct failed_tests {
    struct failed_test *test;
    size_t count;
    size_t output_bytes, names_listed; /* of all tests; both have a limit */
};

/* Adds the failures of a file, of standard input ("-"), or of the reports in and below a directory. */
bool failed_read(struct failed_tests *f, const char *path, struct drd_error *e);
/* The same for the bytes of a report. The error does not name the file. */
bool failed_parse(struct failed_tests *f, const char *data, size_t length, struct drd_error *e);
/* The same for the output of a Go test program that is known to have failed. */
void failed_parse_go_run(struct failed_tests *f, const char *output);
struct failed_test *failed_add(struct failed_tests *f, const char *suite, const char *name);
void failed_fini(struct failed_tests *f);

/* Reports abbreviate suites, so "raft" matches "github.com/hashicorp/raft", and "" matches all. A NULL name asks
 * whether the suite failed as a whole. */
bool failed_has(const struct failed_tests *f, const char *suite, const char *name);
bool failed_has_suite(const struct failed_tests *f, const char *suite);
bool failed_is_of_suite(const struct failed_test *t, const char *suite);
bool failed_is(const struct failed_test *t, const char *suite, const char *name);

/* ---- for the readers of reports ---- */

/* `more` may be NULL. */
void failed_output_set(struct failed_tests *f, struct failed_test *t, const struct buffer *output,
                       const struct buffer *more);
/* Whether one more test may list this many others. A report with thousands of failures lists them for the first. */
bool failed_may_list(struct failed_tests *f, size_t names);

/* failed_log.c, failed_junit.c */
bool failed_parse_log(struct failed_tests *f, const char *text, size_t length, struct drd_error *e);
bool failed_parse_junit(struct failed_tests *f, const char *text, size_t length, struct drd_error *e);

#endif
