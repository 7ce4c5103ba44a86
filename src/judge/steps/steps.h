/* The steps of a cluster. A step is one node handling one message, timer or request: what came in, what changed, and
 * what went out.
 *
 * Facts do not say where a handler ends. So a fact joins the step of a message only if Raft lets that message cause it.
 * Any other fact begins a step of its own. Nodes are indexes into raft_model.node. */
#ifndef DRD_STEPS_STEPS_H
#define DRD_STEPS_STEPS_H

#include "raft/read.h"
#include "steps/view.h"

#define STEP_SENT_MAX 8 /* A further message begins another step. */

/* Where a fact is. A step has the name of its first fact. */
struct step_at {
    uint32_t process; /* 0: there is no such fact */
    uint32_t part, thread;
    uint64_t sequence, time;
    uint64_t order; /* as raft_witness has it */
};

/* What people read of a raft_message. */
struct step_message {
    struct step_at at;
    enum raft_type type; /* RAFT_NONE: there is no message */
    char name[32];
    char peer[RAFT_NODE_NAME]; /* the id of the other node; "" if it is not known */
    uint64_t id, term, prev_index, prev_term, commit, match;
    size_t entries;
    char text[48]; /* of its first entry, or the key of a request */
    bool success, pre_vote, commit_only;
    bool is_uncounted; /* It may carry entries, although `entries` is 0. */
};

struct step_state {
    bool is_known;         /* The node has shown something of Raft. */
    bool is_stopped;       /* inside its process; raft_process says when a process ended */
    bool is_non_voter;     /* in its own view */
    bool is_log_inferred;  /* The end of its log was not seen. */
    bool is_pre_candidate; /* Its role is that of a candidate, but it asks for pre-votes. */
    enum raft_view_role role;
    uint64_t term;
    char vote[RAFT_NODE_NAME]; /* in this term; "" if none was seen */
    uint64_t commit, applied, snapshot;
    uint64_t last, last_term; /* the end of its log; 0 if it is not known */
};

enum step_kind {
    STEP_MESSAGE, /* from another node */
    STEP_REQUEST, /* from a client. Without `received`, only the leader's new entry was seen. */
    STEP_TIMER,   /* It begins an election, or sends heartbeats. raft_step.timer has what was seen of the timer. */
    STEP_START,
    STEP_STOP,
    STEP_OTHER, /* Its input was not seen: a write that ends, for example. */
};

enum step_timer_kind {
    STEP_TIMER_NONE,
    STEP_TIMER_ELECTION,  /* The node starts an election. */
    STEP_TIMER_LEADER,    /* A leader sends or steps down because a timer has fired. */
    STEP_TIMER_OVERTAKEN, /* The node adopts another node's term before its own timer fires. */
};

/* Why Raft restarts an election timer. */
enum step_restart {
    STEP_RESTART_NONE,
    STEP_RESTART_START,
    STEP_RESTART_LEADER, /* The node heard from one. */
    STEP_RESTART_VOTE,
    STEP_RESTART_ELECTION,
    STEP_RESTART_STEP_DOWN,
    STEP_RESTART_ELECTED, /* It was not seen when the node stepped down. */
    STEP_RESTARTS
};

/* The node's timer when a step began. Durations are in ns, events are in the step's process, and 0 is "not seen". */
struct step_timer {
    enum step_timer_kind kind;
    bool has_timed_out; /* A timer has woken the node. Without `setting`, that may have been a tick. */
    struct step_timer_setting {
        uint64_t length, set, drawn;
        uint64_t left; /* of a timer that was overtaken */
        int32_t code;  /* of the event `set` */
    } setting;
    enum step_restart restart; /* the latest */
    uint64_t waited;           /* since that restart */
    uint64_t silence;          /* since it last heard from a leader */
    uint64_t last_draw;        /* without `setting`: its latest random number, if it drew that at a restart */
};

#define STEP_CHANGE(view_kind) (1u << (view_kind))

struct raft_step {
    int node;
    enum step_kind kind;
    struct step_at at, end; /* its first and last fact */
    struct step_message received;
    int sender;             /* -1: the sending of `received` was not seen */
    struct step_at sent_at; /* of that sending */
    struct step_at sent_in; /* the step that contains it */
    struct step_timer timer;

    struct step_state before, after;
    unsigned changes;                       /* STEP_CHANGE bits */
    uint64_t first_appended, last_appended; /* indexes; 0: none */
    uint64_t kept;                          /* with RAFT_VIEW_TRUNCATE: the last index that stayed */
    uint64_t refused, missing;              /* the first index that its store refused, or lacked; 0: none */
    struct raft_entry entry;                /* the first that it appended, without `members` */
    char members[128];                      /* as in RAFT_FACT_CONFIGURATION; "" if they are no news */

    struct step_message sent[STEP_SENT_MAX];
    size_t sents;
};

/* Gets each finished step, in the order of their first facts. */
typedef void (*step_fn)(void *context, const struct raft_step *step);

struct steps;
struct steps *steps_create(step_fn fn, void *context);
void steps_destroy(struct steps *s); /* accepts NULL */
/* Joins any raft_read. At a reset the steps begin again, so `fn` needs an observer of its own to forget them. */
struct raft_observer steps_observer(struct steps *s);
struct raft_tap steps_tap(struct steps *s); /* Without it, raft_step.timer has only what facts show. */
void steps_finish(struct steps *s);         /* after the last fact */
/* For an observer that comes after this one: a node's present state, and the first fact of the step that the fact at
 * hand has joined. That is NULL if the fact shows nothing new. */
struct step_state steps_state(const struct steps *s, int node);
const struct step_at *steps_owner(const struct steps *s);
bool steps_owner_is_start(const struct steps *s);
/* The same, but a fact that shows nothing new, such as a mark that repeats a write, is in the step that its node has
 * just worked on. */
const struct step_at *steps_around(const struct steps *s, const struct raft_observation *seen);

/* Reads all steps in a pass of their own. False if the run is damaged. */
bool steps_read(struct store *store, const struct raft_model *finished, step_fn fn, void *context, struct drd_error *e);

/* Whether the step changed the node's role, term, vote, log, members or one of its indexes. */
bool step_has_change(const struct raft_step *step);
/* Whether the step only showed members that were known already. */
bool step_only_repeats_members(const struct raft_step *step);
/* Whether `timer` describes the cause of the step. */
bool step_has_timer(const struct raft_step *step);

#endif
