/* Raft facts from a replay, by probe files. The rest of DRD needs only this header. */
#ifndef DRD_PROBE_PROBE_H
#define DRD_PROBE_PROBE_H

#include "protocol/protocol.h"
#include "replay/frames.h"
#include "tracer/visit.h"

/* A fact of the run: the note of a shipped file, which says how the library's numbers differ from DRD's. */
#define PROBE_LEGEND_FACT "probes_legend"

struct probe_request {
    struct store *store;
    const struct store_process *process;
    size_t processes;
    const char *name, *text; /* the user's file; NULL: the shipped files */
    const bool *is_read;     /* by index of the process: adapters read its Raft messages. May be NULL. */
    void (*progress)(uint64_t done, uint64_t total);
    bool accepts_old_go; /* before 1.18, whose arguments probes cannot read */
    bool is_implicit;    /* The user did not ask for this replay: see replay_options. */
};

struct probe_summary {
    size_t nodes, clusters, facts;
    bool was_resident; /* The replayed process evaluated the probes itself. */
};

enum probe_need {
    PROBE_NEEDS_LINK,    /* The program links the file's library. */
    PROBE_NEEDS_NODES,   /* It can also make nodes. */
    PROBE_NEEDS_APPLIES, /* The file also reads applies. */
};

/* Whether the request's file, or else a shipped one, is for one of the run's programs. A file without a package may be
 * for any. `name`, which may be NULL, gets the file's package. This does not replay. */
bool probe_has_file(const struct probe_request *r, enum probe_need need, char name[RAFT_NODE_NAME]);
/* Whether the text is a probe file. */
bool probe_text_check(const char *name, const char *text, struct drd_error *e);
/* The type of the nodes in that file, for a message: "raft.Raft". */
void probe_text_node_type(const char *text, char *out, size_t size);
/* Replays, and replaces the run's probed facts. If anything cannot be read, nothing is stored: half of the facts would
 * accuse innocent nodes. */
bool probe_apply(const struct probe_request *r, struct probe_summary *summary, struct drd_error *e);
/* Whether the run's probed facts were read with another text than that of the request's file or of a shipped one, or by
 * another version of the language. */
bool probe_is_stale(const struct probe_request *r);
/* An id as facts have it, shortened if it is a UUID or a hash. `text` ends with a zero after `length` bytes. */
void probe_id_name(const char *text, size_t length, char out[RAFT_NODE_NAME]);
/* What the probes left unchecked, one line each; to be freed. */
char *probe_notes(struct store *s);

/* source.c. A decision of a node that broke a rule. */
struct probe_decision {
    enum { PROBE_VOTED, PROBE_LED, PROBE_COMMITTED, PROBE_CHANGED_LOG, PROBE_APPLIED, PROBE_CONFIRMED_READ } kind;
    uint32_t process;
    uint64_t event, order;       /* as in a witness */
    const char *id, *group_name; /* of the node, if it shares its process; else "" */
    uint64_t value;              /* the term of a vote or an election; otherwise the index */
    bool is_request;             /* The event is the arrival of the message that led to it. */
    const char *candidate;       /* of a vote; "" if not known */
    const char *peer;            /* the same as messages or marks name it, which the program may not */
    uint64_t term;               /* the node's, when it decided */
    bool has_only_message;       /* `kind` and `value` are not known. */
    bool is_second;              /* It had voted for another candidate in that term. */
    bool is_lowered;             /* It lowered its commit index to `value`. */
    bool is_in_memory;           /* The decision is the change of a field, not what was sent or saved. */
    /* What the node lost at a restart: a term above `term`, its vote in `term`, or its entry at `index`. */
    enum { PROBE_LOST_NOTHING, PROBE_LOST_TERM, PROBE_LOST_VOTE, PROBE_LOST_ENTRY } loss;
    uint64_t index;
};
enum probe_place {
    PROBE_AT_DECISION,
    PROBE_AT_LOST_CHANGE, /* The node made a change there, and had lost it after a restart. */
    PROBE_NEAR_DECISION,  /* A probe saw the result there. */
    PROBE_PLACES
};
struct probe_stop {
    enum probe_place place;
    uint32_t process;          /* 0: the run has the stack, but not its visit */
    struct tracer_visit visit; /* at which the stack was taken. Without a probe file its number is 0. */
    uint64_t returns_to;       /* Not 0: the visit is a call, and the stack was taken at its return to this address. */
    /* The stack at the decision's event is no substitute: it is that of a transport, or the fact was probed and has no
     * event of its own. */
    bool is_final;
};
/* The stack at which the node made it. If that is not found, the stack at which the library made the message of that
 * event, or its answer. Returns the number of frames; 0 if neither a probe file nor a watchpoint finds one. */
size_t probe_decision_frames(const struct probe_request *r, const struct probe_decision *d, struct replay_frame *out,
                             struct probe_stop *stop);
/* The same for a debugger, which needs the visit. This replays if the run has only the stack. */
size_t probe_decision_visit(const struct probe_request *r, const struct probe_decision *d, struct replay_frame *out,
                            struct probe_stop *stop);
/* The stack and the visit of the probed fact that `d` names: the write that it shows, or else the probe's place. */
size_t probe_fact_frames(const struct probe_request *r, const struct probe_decision *d, struct replay_frame *out,
                         struct probe_stop *stop);

#endif
