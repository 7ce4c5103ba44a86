/* What the files of the reader of suites share. */
#ifndef DRD_SUITE_INTERNAL_H
#define DRD_SUITE_INTERNAL_H

#include "results/munit_lines.h"
#include "suite/suite.h"
#include "trace/reader.h"

/* The tests that one process has printed in the format of one runner. */
struct harness {
    struct suite_test **test;
    size_t tests;
    char *first_line; /* in that format; may be NULL */
    uint64_t first_event;
    bool is_open; /* The runner has announced itself. */
};

/* One of the characters that pytest prints for the tests. */
struct progress_mark {
    struct suite_moment at;
    enum test_ending ending;
};

struct suite_process {
    uint32_t number;
    struct harness harness[RESULTS_RUNNERS];
    struct munit_lines munit;
    struct progress_mark *mark;
    size_t marks;
    char *pytest_test;        /* from its environment; may be NULL */
    bool is_in_worker;        /* of pytest-xdist, by its environment */
    bool has_skipped;         /* pytest has printed the mark of a skipped test. */
    bool has_named_failure;   /* in its summary */
    struct suite_moment born; /* in its parent; the event is 0 if that is not known */

    struct suite_process *parent; /* may be NULL */
    bool is_fork;
    struct suite_test *outer; /* that started it; may be NULL */
};

/* ---- printed.c ---- */

struct suite_test *harness_add(struct harness *h, uint32_t runner, struct match_text name, struct suite_moment begin);
/* The latest test of pytest with this name, or NULL. */
struct suite_test *harness_find(const struct harness *h, struct match_text name);
void harness_fini(struct harness *h);

void printed_start_see(struct suite_process *p, const struct trace_event *start);
/* The line began at `first`, and ended at `last`. */
void printed_line_see(struct suite_process *p, const char *line, bool is_on_stdout, struct suite_moment first,
                      struct suite_moment last);
void printed_write_see(struct suite_process *p, struct trace_bytes text, struct suite_moment at);
/* After the last line of the process. */
void printed_finish(struct suite_process *p, struct store *run, int status);

#endif
