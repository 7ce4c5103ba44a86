/* Whether a line of a Go test's output is a log or a failure. t.Log and t.Error print alike, so the source decides.
 * A function that calls t.Helper() prints its caller's line, so calls of such functions are followed. */
#ifndef DRD_FAILURE_GO_ROLE_H
#define DRD_FAILURE_GO_ROLE_H

#include "failure/test_source.h"

/* What a Go test printed after "FILE:LINE:". */
struct go_message {
    const char *test;
    const char *text;   /* with single blanks */
    const char *error;  /* testify's "Error:"; NULL: the message is not testify's */
    const char *remark; /* its "Messages:"; may be "" */
    bool is_direct;     /* Its trace shows that the line calls testify itself. */
    bool may_be_stale;  /* It may be of another commit, so other lines are searched too. */
    unsigned fit;       /* enum format_fit */
};

enum go_role {
    ROLE_UNKNOWN,
    ROLE_LOG,
    ROLE_MAY_FAIL,         /* The line seems to call an assertion, whose source is missing. */
    ROLE_FAILURE_OR_STALE, /* The line can fail with any message, and another line can log any message. */
    ROLE_FAILURE,
};

/* Whether the message is a failure. If it may be stale, this sets the standing of its site too. */
enum go_role go_message_find(struct sources *s, struct source_file *f, const struct go_message *m, struct site *site);

#endif
