/* What the nodes kept sending before a failure, as rows of the first screen. They are facts, and claim no cause. */
#ifndef DRD_SCREEN_REPEATS_H
#define DRD_SCREEN_REPEATS_H

#include "screen/diagnostic.h"
#include "sections/explanation.h"
#include "verdict/conclusion.h"

#define REPEAT_ROWS ((size_t)2 * DIAGNOSTIC_PAIRS)
#define REPEAT_FRAMES 3

struct repeat_row {
    char name[RAFT_NODE_NAME]; /* "": it continues the row above */
    char text[DIAGNOSTIC_TEXT];
    enum diagnostic_need need;
    uint64_t count;
    struct flow_at at; /* an event that sent the message; `process` 0: none is known */
    struct replay_frame frame[REPEAT_FRAMES];
    size_t frames;
};

struct repeats {
    struct repeat_row row[REPEAT_ROWS]; /* the most important first */
    size_t rows;
    size_t left_out; /* pairs of nodes */
    uint64_t from;   /* ns: the last new bytes, if no step of a node shows when progress ended; else 0 */
};

/* Makes x->repeats for a run that failed or stalled. With `may_replay`, up to two replays find the lines that send. */
void repeats_read(struct explanation *x, const struct run *run, bool may_replay);
void repeats_of_messages(struct repeats *out, const struct verdict *v); /* repeats_messages.c */
/* NULL if there is no room. */
struct repeat_row *repeat_row_add(struct repeats *all, const char *name, enum diagnostic_need need, uint64_t count,
                                  const char *format, ...) __attribute__((format(printf, 5, 6)));

#endif
