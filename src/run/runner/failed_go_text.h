/* The ordinary output of `go test`, with or without -v, and of gotestsum. A CI log may have a time or a job's name
 * before each line, and blanks in place of tabs. */
#ifndef DRD_RUNNER_FAILED_GO_TEXT_H
#define DRD_RUNNER_FAILED_GO_TEXT_H

#include "runner/failed_go_log.h"
#include "runner/failed_margin.h"

struct go_text {
    struct failed_tests *failed;
    struct go_log log;         /* of the package that is not named yet */
    struct failed_tests whole; /* packages that ran and failed without a test, unless a summary follows */
    struct margin margin;
    char test[1024];      /* to which the lines belong */
    bool is_below_result; /* Without -v, the lines of a test follow its result, indented by its depth. */
    size_t result_indent;
    bool has_timed_out;
    struct buffer summary; /* the lines of the latest test in gotestsum's summary ... */
    size_t summarized;     /* ... and 1 + its index; 0: none */
    bool lists_running;    /* after a timeout */
    bool is_in_summary;    /* of gotestsum, which repeats the output of failed tests */
    bool has_result;       /* of a test or a package */
    bool is_open;          /* a test began, and no package has ended since */
    size_t sign;           /* the number of the first line that shows a failure but names no test; 0: none */
};

void go_text_begin(struct go_text *r, const char *text, size_t length); /* the whole report */
void go_text_line(struct go_text *r, const char *line, size_t number);
void go_text_fini(struct go_text *r); /* adds the failures that are still pending */

/* Adds the failures in the output of one test program. */
void go_text_read(struct failed_tests *f, const char *output);

#endif
