/* The ordinary output of `go test`, with or without -v, and of gotestsum. A CI log may have a time or a job's name
 * before each line, and blanks in place of tabs. */
#ifndef DRD_RUNNER_FAILED_GO_TEXT_H
#define DRD_RUNNER_FAILED_GO_TEXT_H

#include "runner/failed.h"

struct go_text {
    struct failed_tests *failed;
    struct failed_tests unplaced; /* failed tests whose package is not known yet */
    struct failed_tests whole;    /* packages that ran and failed without a test, unless a summary follows */
    bool lists_running;           /* after a timeout */
    bool is_in_summary;           /* of gotestsum, which repeats the output of failed tests */
    bool has_result;              /* of a test or a package */
    bool is_open;                 /* a test began, and no package has ended since */
    size_t sign;                  /* the number of the first line that shows a failure but names no test; 0: none */
};

void go_text_line(struct go_text *r, const char *line, size_t number);
void go_text_fini(struct go_text *r); /* adds the failures that are still pending */

#endif
