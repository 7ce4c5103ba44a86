/* What the tests of one Go package printed, and when each of them ran. Both formats of `go test` feed it. */
#ifndef DRD_RUNNER_FAILED_GO_LOG_H
#define DRD_RUNNER_FAILED_GO_LOG_H

#include "runner/failed.h"
#include "util/buffer.h"

/* All zeros is an empty log. */
struct go_log {
    struct go_attempt *attempt; /* one for each time that a test or subtest began */
    size_t count;
    size_t *failure; /* indexes of the attempts that failed, in that order */
    size_t failures;
    struct json_t *latest; /* the index of each name's latest attempt */
    struct buffer loose;   /* the output of no test */
    struct buffer crash;   /* from a panic to the end */
    size_t clock;
    char shuffle[24];
};

void go_log_begin(struct go_log *g, const char *test);
void go_log_pause(struct go_log *g, const char *test);
void go_log_resume(struct go_log *g, const char *test);
void go_log_note_running(struct go_log *g, const char *test); /* It may have begun unseen. */
void go_log_pass(struct go_log *g, const char *test);
void go_log_fail(struct go_log *g, const char *test);
/* `test` may be "". A long line may come in parts. */
void go_log_write(struct go_log *g, const char *test, const char *text);
/* The program has ended, so the tests that are running fail. */
void go_log_abort(struct go_log *g);

/* Adds the failed tests. If there is none and `has_failed` is set, it adds the package. The log is empty afterwards. */
void go_log_end(struct go_log *g, struct failed_tests *to, const char *package, bool has_failed);
void go_log_fini(struct go_log *g);

#endif
