/* Raft facts from a replay, by probe files. The rest of DRD needs only this header. */
#ifndef DRD_PROBE_PROBE_H
#define DRD_PROBE_PROBE_H

#include "protocol/protocol.h"
#include "replay/frames.h"

struct probe_request {
    struct store *store;
    const struct store_process *process;
    size_t processes;
    const char *name, *text; /* the user's file; NULL: the shipped files */
    const bool *is_read;     /* by index of the process: adapters read its Raft messages. May be NULL. */
    void (*progress)(uint64_t done, uint64_t total);
};

struct probe_summary {
    size_t nodes, clusters, facts;
};

/* Whether a shipped file is for one of the run's programs. With `needs_applies`, only a file that reads applies
 * counts. This does not replay. */
bool probe_has_shipped(const struct probe_request *r, bool needs_applies);
/* Replays, and replaces the run's probed facts. If anything cannot be read, nothing is stored: half of the facts would
 * accuse innocent nodes. */
bool probe_apply(const struct probe_request *r, struct probe_summary *summary, struct drd_error *e);

/* guess.c. The name of a struct in one of the run's Go programs that looks like the state of a Raft node. This does not
 * replay. */
bool probe_guess_struct(const struct probe_request *r, char *out, size_t size);
/* Writes a probe file for that struct, to be freed. There may be one even if this fails: the user must complete it. */
bool probe_guess(const struct probe_request *r, char **text, struct drd_error *e);

/* source.c. A decision of a node that broke a rule. */
struct probe_decision {
    enum { PROBE_VOTED, PROBE_LED, PROBE_COMMITTED, PROBE_CHANGED_LOG, PROBE_APPLIED, PROBE_CONFIRMED_READ } kind;
    uint32_t process;
    uint64_t event;
    const char *id, *group_name; /* of the node, if it shares its process; else "" */
    uint64_t value;              /* the term of a vote or an election; otherwise the index */
    bool is_request;             /* The event is the arrival of the message that led to it. */
    const char *candidate;       /* of a vote; "" if not known */
    const char *peer;            /* the same as messages or marks name it, which the program may not */
    uint64_t term;               /* the node's, when it decided */
    bool is_second;              /* It had voted for another candidate in that term. */
    bool is_lowered;             /* It lowered its commit index to `value`. */
    bool is_in_memory;           /* The decision is the change of a field, not what was sent or saved. */
};
/* The stack at which the node made it. Returns the number of frames; 0 if neither a probe file nor a
 * watchpoint finds it. */
size_t probe_decision_frames(const struct probe_request *r, const struct probe_decision *d, struct replay_frame *out);

#endif
