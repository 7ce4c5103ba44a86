/* What the files that explain a stall share. Each of them reasons from what a node needed and did not get: votes,
 * acknowledgements, heartbeats or entries. Raft messages show from whom it got none. System calls show why. */
#ifndef DRD_STALL_STALL_INQUIRY_H
#define DRD_STALL_STALL_INQUIRY_H

#include <assert.h>

#include "incident/activity.h"
#include "raft/stall_evidence.h"
#include "stall/stall.h"

#define STALL_REPEATS 3 /* from this count on, something happens again and again */
#define ROSTER_MOST 32

struct stall_inquiry {
    const struct raft_model *model;
    const struct store_process *process;
    size_t processes;
    const struct raft_progress *progress;
    const struct incidents *incidents;
    const struct stall_evidence *evidence;
    struct stall *stall;    /* has its period; the inquiry fills in the rest */
    bool is_of_old_release; /* for an alias: an idle leader's transfer counts as its silence */
};

/* Many numbers of nodes can be -1, which means "nobody". The caller must have excluded that. */
static inline const struct raft_node *stall_model_node(const struct stall_inquiry *q, size_t node)
{
    assert(node < q->model->nodes);
    return &q->model->node[node];
}

struct stall_window {
    uint64_t from, to;
};

/* stall.c: sets the part of the period for which evidence is to be collected. It does not use q->evidence. */
void stall_evidence_prepare(const struct stall_inquiry *q, struct stall_evidence *e);

/* How an inquiry ends. */
struct stall_outcome {
    bool is_stall; /* false: the period turned out to be none */
    enum raft_class class;
    enum reason_shape shape;
    bool is_injected;
};

bool stall_explain(const struct stall_inquiry *q); /* stall.c: calls one of the following; returns is_stall */
struct stall_outcome stall_explain_no_leader(const struct stall_inquiry *q); /* stall_election.c */
struct stall_outcome stall_explain_no_commit(const struct stall_inquiry *q); /* stall_replication.c */
struct stall_outcome stall_explain_member(const struct stall_inquiry *q);
/* stall_loss.c; also for STALL_UNSTABLE. Sets the part of the reign in which the leader was missed. */
struct stall_outcome stall_explain_loss(const struct stall_inquiry *q, struct stall_window *silence);
/* stall_disk.c: a leader that waits for its disk, although no message shows a waiting entry. Its period has no index,
 * and needs q->incidents. A caller need not read those unless the leader is idle: heard, and without a recent commit.
 */
bool stall_leader_is_idle(const struct progress_cluster *c, uint64_t end, uint64_t shortest);
bool stall_disk_period(const struct stall_inquiry *q, size_t cluster, uint64_t end, struct stall_period *out);
struct stall_outcome stall_explain_disk(const struct stall_inquiry *q);
/* stall_split.c: two servers that know of each other each lead a cluster. It sets the period, and needs no evidence. */
bool stall_explain_split(const struct stall_inquiry *q, uint64_t end);
/* stall_follow.c: adds what the silent nodes of the cause were doing. That changes neither class nor shape. */
void stall_follow(const struct stall_inquiry *q, struct stall_window w);

/* The outcome of a stall of this class, by its first reason that has a shape. */
static inline struct stall_outcome stall_outcome(const struct stall_inquiry *q, enum raft_class class)
{
    const struct reasons *cause = &q->stall->cause;
    return (struct stall_outcome){true, class, reasons_shape(cause, 0), reasons_are_injected(cause, 0)};
}

/* ---- stall_roster.c: who is who ---- */

enum stall_identity {
    IDENTITY_NODE,
    IDENTITY_FORMER,     /* the node had this id before a restart */
    IDENTITY_FOREIGN,    /* the node that should have this id is in another cluster */
    IDENTITY_UNRECORDED, /* it may be a node that is not recorded, or whose id was not seen */
    IDENTITY_NOBODY,
};

struct stall_member {
    char id[RAFT_NODE_NAME];
    char name[RAFT_NODE_NAME]; /* of the node; its id if there is none */
    int node;                  /* -1: the model has no such node, although a process may have this name */
    enum stall_identity identity;
};

/* The voters, as one node knows them. */
struct stall_roster {
    struct stall_member voter[ROSTER_MOST];
    size_t voters, majority;
    bool is_known;  /* from a configuration; otherwise these are the nodes that were seen */
    bool is_listed; /* The program has listed them. An inferred configuration lacks a node that never started. */
};

struct stall_member stall_member_of_id(const struct stall_inquiry *q, const char *id);
/* The name under which the incidents know a node during the stall, or at the end if no stall is chosen yet. */
const char *stall_name(const struct stall_inquiry *q, int node);
struct stall_member stall_member_of_node(const struct stall_inquiry *q, int node);
/* With the node -1, it reads the latest configuration that any node of the cluster has. */
void stall_roster_read(const struct stall_inquiry *q, int node, struct stall_roster *out);
bool stall_member_is(const struct stall_member *m, int node);

/* ---- stall_obstacle.c: why a node got nothing from a member ---- */

enum obstacle_kind {
    OBSTACLE_NONE,
    OBSTACLE_ACTIVITY, /* the member itself was down, paused, or held up by a call */
    OBSTACLE_UNSYNCED, /* it wrote an entry, and no sync has returned since */
    OBSTACLE_PARTITION,
    OBSTACLE_CONNECT,
    OBSTACLE_HTTP,
    OBSTACLE_FORMER_ID,
    OBSTACLE_NO_NODE,
    OBSTACLE_OTHER_CLUSTER,
};

struct stall_obstacle {
    enum obstacle_kind kind;
    enum activity_state state; /* OBSTACLE_ACTIVITY */
    struct stall_member member;
    int viewer;                       /* the node that needed the member */
    const struct incident *incident;  /* NULL: none shows it */
    const struct incident *listen;    /* OBSTACLE_CONNECT: where the member listens instead */
    const struct raft_incident *stop; /* ACTIVITY_DOWN: it was shut down inside its process */
    bool is_listening;                /* OBSTACLE_CONNECT: it does listen on that address */
    uint64_t until;                   /* ns; INCIDENT_NEVER */
};

/* What kept a node itself from working in the window: it was down, paused, or waited for its disk. */
struct stall_obstacle stall_obstacle_own(const struct stall_inquiry *q, int node, struct stall_window w);
/* The same of a member, or what stood between it and `viewer`. */
struct stall_obstacle stall_obstacle_between(const struct stall_inquiry *q, int viewer, const struct stall_member *m,
                                             struct stall_window w);
/* When a socket that listened on the address was last closed before `time` by a process that went on. 0: never. */
uint64_t stall_listener_closed(const struct stall_inquiry *q, const char *address, uint64_t time);
/* Connections between two nodes that are made again and again. Some protocols do that when all is well, so it is no
 * obstacle. NULL: there are none. */
const struct incident *stall_reconnects(const struct stall_inquiry *q, int node, int other);
bool stall_member_refuses_connections(const struct stall_inquiry *q, const struct stall_member *m);
bool stall_obstacle_is_disk(const struct stall_obstacle *o);
/* Whether no message can pass it. The others may explain a silence, but do not prove one. */
bool stall_obstacle_blocks(const struct stall_obstacle *o);

/* ---- reasons ---- */

/* The arguments after `q` initialize a struct reason. stall_add_more continues the line. */
#define stall_add(q, ...) reasons_add(&(q)->stall->cause, (struct reason){.kind = __VA_ARGS__})
#define stall_add_more(q, ...) stall_add(q, __VA_ARGS__, .continues = true)
#define stall_add_headline(q, ...)                                                                                     \
    reasons_add(&(q)->stall->headline,                                                                                 \
                (struct reason){.kind = __VA_ARGS__, .continues = (q)->stall->headline.count > 0})

/* stall_headline.c: a period without a leader or without commits, or of unstable leaders. */
void stall_add_period(const struct stall_inquiry *q);
/* When a leader that went on running lost its leadership, if that was at `latest` or before. As in struct reason, `to`
 * is 0 if the time is exact, and `from` is 0 if no lower bound is known. */
struct stall_window stall_loss_time(const struct stall_period *p, uint64_t latest);

/* stall_ending.c: what ended the period's reign. */
enum ending_kind {
    ENDING_UNSEEN,  /* no message: its lease ran out, or the others replaced it */
    ENDING_DEPOSAL, /* a message with a higher term */
    ENDING_TRANSFER,
    ENDING_REMOVAL,
};

/* Moves the end of a lost leader's reign to the moment at which it logged its step-down, if messages show only bounds.
 */
void stall_ending_narrow(const struct stall_inquiry *q);
enum ending_kind stall_ending_kind(const struct stall_inquiry *q);
void stall_add_ending(const struct stall_inquiry *q);
/* Returns false unless one node's terms have deposed most leaders. Its reasons then come before all others. */
bool stall_add_disruptor(const struct stall_inquiry *q);

/* stall_term.c: the last change up to that time which concerns the node, and which it missed. NULL: there is none. */
const struct stall_change *stall_missed_change(const struct stall_inquiry *q, const struct term_rise *rise,
                                               uint64_t time);
void stall_add_standing(const struct stall_inquiry *q, const struct term_rise *rise);
void stall_add_rise(const struct stall_inquiry *q, const struct term_rise *rise);
/* The change between these times after which the id was no longer a voter. NULL: there is none. */
const struct stall_change *stall_demotion(const struct stall_inquiry *q, const char *id, uint64_t from, uint64_t to);

/* stall_compaction.c: why the member needs snapshots. If they take too long, that comes before the reason `first`. */
void stall_add_compaction(const struct stall_inquiry *q, const struct stall_member *m, size_t first);

/* stall_silence.c. Those that return a shape return that of the reasons which they added. */
enum reason_shape stall_add_obstacle(const struct stall_inquiry *q, const struct stall_obstacle *o);
/* Without an obstacle: how far the viewer's requests of this kind got. */
enum reason_shape stall_add_silence(const struct stall_inquiry *q, int viewer, const struct stall_member *m,
                                    enum stall_traffic request);
/* Where followers pull, a leader is silent until it is asked. Returns false unless the leader has answered all that it
 * read of this member, and has read no request after `since`. */
bool stall_add_unasked(const struct stall_inquiry *q, int leader, const struct stall_member *m, uint64_t since);
/* The addresses without a member that the node keeps dialing: one more with each call. */
void stall_add_dead_address(const struct stall_inquiry *q, int viewer);
/* Adds stall_reconnects, and the error that is logged with them. False if there are none. */
bool stall_add_reconnects(const struct stall_inquiry *q, int node, int other);

static inline struct stall_window stall_evidence_window(const struct stall_inquiry *q)
{
    return (struct stall_window){q->evidence->from, q->evidence->to};
}

static inline uint64_t stall_window_middle(struct stall_window w)
{
    return w.from + (w.to - w.from) / 2;
}

#endif
