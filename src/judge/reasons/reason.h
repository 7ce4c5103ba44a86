/* A cause as data: a list of reasons, each of which may explain an earlier one. Analyses add reasons and ask about
 * them. Only reason_words.c makes sentences, from the table in reasons.def. */
#ifndef DRD_REASONS_REASON_H
#define DRD_REASONS_REASON_H

#include "flow/flow.h"
#include "store/store.h"
#include "util/json.h"
#include "verdict/claim.h"

#define REASON_TEXT 2400
#define REASON_EVENT 96

/* The variant of a class of stalls. The strings are part of fingerprints, and never change. */
#define REASON_SHAPES(_)                                                                                               \
    _(NONE, "")                                                                                                        \
    _(ADDRESS, "address")                                                                                              \
    _(ANSWER_LOST, "answer lost")                                                                                      \
    _(BIND, "bind")                                                                                                    \
    _(COMPACTED, "compacted")                                                                                          \
    _(CONFLICT, "conflict")                                                                                            \
    _(CONNECT, "connect")                                                                                              \
    _(DEADLOCK, "deadlock")                                                                                            \
    _(DESCRIPTORS, "descriptors")                                                                                      \
    _(DOWN, "down")                                                                                                    \
    _(FORMER_ID, "former id")                                                                                          \
    _(GAP, "gap")                                                                                                      \
    _(HTTP, "http")                                                                                                    \
    _(IDLE, "idle")                                                                                                    \
    _(IGNORED, "ignored")                                                                                              \
    _(KEPT, "kept")                                                                                                    \
    _(LATE, "late")                                                                                                    \
    _(LEASE, "lease")                                                                                                  \
    _(LOG, "log")                                                                                                      \
    _(MISDELIVERED, "misdelivered")                                                                                    \
    _(NEW_ID, "new id")                                                                                                \
    _(NO_ENTRIES, "no entries")                                                                                        \
    _(NO_NODE, "no node")                                                                                              \
    _(NO_VOTER, "no voter")                                                                                            \
    _(NOT_A_MEMBER, "not a member")                                                                                    \
    _(NOT_A_VOTER, "not a voter")                                                                                      \
    _(NOT_ACKNOWLEDGED, "not acknowledged")                                                                            \
    _(NOT_INSTALLED, "not installed")                                                                                  \
    _(NOT_READ, "not read")                                                                                            \
    _(NOT_SENT, "not sent")                                                                                            \
    _(OTHER_CLUSTER, "other cluster")                                                                                  \
    _(PARTITION, "partition")                                                                                          \
    _(PAUSED, "paused")                                                                                                \
    _(RECONNECTS, "reconnects")                                                                                        \
    _(REJECTED, "rejected")                                                                                            \
    _(SILENT, "silent")                                                                                                \
    _(SPLIT, "split")                                                                                                  \
    _(SYNC, "sync")                                                                                                    \
    _(TERM, "term")                                                                                                    \
    _(TIMER, "timer")                                                                                                  \
    _(TWO_LEADERS, "two leaders")                                                                                      \
    _(UNANSWERED, "unanswered")                                                                                        \
    _(UNKNOWN, "unknown")                                                                                              \
    _(UNSEEN, "unseen")                                                                                                \
    _(UNUSED, "unused")                                                                                                \
    _(VOTED, "voted")                                                                                                  \
    _(WRITE, "write")

#define REASON_SHAPE_ENUM(name, id) SHAPE_##name,
enum reason_shape { REASON_SHAPES(REASON_SHAPE_ENUM) REASON_SHAPE_COUNT };
extern const char *const reason_shape_ids[REASON_SHAPE_COUNT];

enum reason_kind {
#define REASON(name, shape, silent, words) REASON_##name,
#include "reasons/reasons.def"
#undef REASON
    REASON_KINDS
};

/* Each kind sets the fields that its words name. 0 and NULL mean "not known". */
struct reason {
    enum reason_kind kind;
    size_t explains; /* 1 + the index of the reason that this one is behind; 0: it explains the whole */
    struct flow_at at;
    const char *event; /* the name of `at`, set by reasons_add; "" if there is none */
    const char *node, *peer;
    const char *nodes; /* names, each followed by a line feed */
    const char *text, *detail, *call;
    uint64_t from, until; /* ns */
    uint64_t duration;
    uint64_t count, total, majority, status;
    uint64_t seen; /* nodes, if the number of voters is not known */
    uint64_t term, other_term, index, other_index;
    uint64_t error, signal;

    const void *source; /* the incident or process that it reports, if several members may lead to it */
    bool continues;     /* it adds to the reason before it, on the same line */
    bool is_injected;   /* the test did this on purpose */
    bool is_likely;     /* it was observed, and that it is the cause is a guess */
    bool is_hidden;     /* another reason says the same, or more */
};

struct reasons {
    const struct store_process *process; /* of the run; not owned */
    size_t processes;
    uint64_t begin; /* ns: the start of the run */
    struct reason *item;
    size_t count;
    char **text; /* copies of the reasons' strings */
    size_t texts;
};

void reasons_init(struct reasons *all, const struct store_process *process, size_t processes, uint64_t begin);
void reasons_fini(struct reasons *all);
/* Copies the strings. The result is valid until the next change of the list. */
struct reason *reasons_add(struct reasons *all, struct reason reason);
/* Moves the reasons from `first` on to the index `to`. */
void reasons_move(struct reasons *all, size_t first, size_t to);
/* Names for reason.nodes, sorted and without repeats. They live as long as the list. */
const char *reasons_names(struct reasons *all, const char **name, size_t count);

/* These look at the reasons from `first` on. */
enum reason_shape reasons_shape(const struct reasons *all, size_t first); /* of the first that has one */
bool reasons_are_injected(const struct reasons *all, size_t first);
bool reasons_report(const struct reasons *all, const void *source);
/* The node whose silence the reason states without explaining it. NULL: there is none. */
const char *reason_silent_node(const struct reason *r);
/* Whether the reason only describes the situation, or says what is not known. It cannot stand alone as a cause. */
bool reason_is_context(const struct reason *r);
/* Whether it reports a refusal that Raft demands. That is never a cause. */
bool reason_is_lawful(const struct reason *r);

/* ---- reason_words.c ---- */

/* A reason, with those that continue it. */
struct reason_line {
    size_t first, end; /* indexes */
    const char *event;
    char text[REASON_TEXT]; /* holds text of the recorded program: print it with text_plain */
};

/* Advances a line that began as {0}. False: there are no more. */
bool reasons_next_line(const struct reasons *all, struct reason_line *line);
bool reasons_have_line(const struct reasons *all);
char *reasons_first_line(const struct reasons *all, char *out, size_t size); /* "" if there is none */
/* An array of lines, each with its text, its event, its evidence and its reasons. */
void reasons_json(const struct reasons *all, enum claim_evidence evidence, struct json_writer *j);

#define REASON_WORD 64
const char *reason_duration_text(uint64_t ns, char out[REASON_WORD]); /* "350 ms", "4.0 s" */

#endif
