/* The functions through which a Go program reads what is not in the log, and reruns of an apply with other results. */
#ifndef DRD_STATES_INPUTS_H
#define DRD_STATES_INPUTS_H

#include "states/cursor.h"

struct input_source {
    const char *function;
    enum states_input_kind kind;
    enum { ALTER_NOTHING, ALTER_TIME, ALTER_DURATION, ALTER_NUMBER, ALTER_BUFFER } alteration;
    unsigned arguments; /* words; for a buffer, those before it */
};

void inputs_break(struct cursor *c);
/* The source at whose breakpoint the cursor is, if its result can differ between nodes. Otherwise NULL. */
const struct input_source *input_here(struct cursor *c);

/* Applies that run again from a bookmark, up to the end of the last one. */
struct rerun {
    struct cursor *cursor;
    const struct moment *end;
    size_t applies; /* that are left */
};

/* Runs to the next hit in the apply's goroutine. False at the end, where `applies` is 0, and if the replay fails. */
bool rerun_continues(struct rerun *r);
/* Runs to the end, and shifts what the inputs of this kind return, forwards (1) or backwards (-1). With `line`, only
 * the calls from that line count. */
void rerun_alter(struct rerun *r, enum states_input_kind kind, const struct states_line *line, int64_t sign);
bool lines_equal(const struct states_line *a, const struct states_line *b);

#endif
