/* What the files that explain a stall share. Each of them reasons from what a node needed and did not get: votes,
 * acknowledgements, heartbeats or entries. Raft messages show from whom it got none. System calls show why. */
#ifndef DRD_EXPLAIN_STALL_INQUIRY_H
#define DRD_EXPLAIN_STALL_INQUIRY_H

#include "explain/stall.h"
#include "incident/incident.h"
#include "raft/stall_evidence.h"

#define STALL_REPEATS 3 /* from this count on, something happens again and again */
#define ROSTER_MOST 32

struct stall_inquiry {
    const struct raft_model *model;
    const struct store_process *process;
    size_t processes;
    uint64_t begin; /* ns: the start of the run */
    const struct incidents *incidents;
    const struct stall_evidence *evidence;
    struct stall *stall; /* has its period; the inquiry fills in the rest */
};

struct stall_window {
    uint64_t from, to;
};

/* stall.c: sets the part of the period for which evidence is to be collected. It does not use q->evidence. */
void stall_evidence_prepare(const struct stall_inquiry *q, struct stall_evidence *e);

/* These return false if the period turns out to be no stall. */
bool stall_explain(const struct stall_inquiry *q);           /* stall.c: calls one of the following */
bool stall_explain_no_leader(const struct stall_inquiry *q); /* stall_election.c */
bool stall_explain_no_commit(const struct stall_inquiry *q); /* stall_replication.c */
bool stall_explain_member(const struct stall_inquiry *q);
bool stall_explain_loss(const struct stall_inquiry *q); /* stall_loss.c; also for STALL_UNSTABLE */
/* stall_split.c: two servers that know of each other each lead a cluster. It sets the period, and needs no evidence. */
bool stall_explain_split(const struct stall_inquiry *q, const struct raft_progress *progress, uint64_t end);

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
    bool is_known; /* from a configuration; otherwise these are the nodes that were seen */
};

struct stall_member stall_member_of_id(const struct stall_inquiry *q, const char *id);
struct stall_member stall_member_of_node(const struct stall_inquiry *q, int node);
void stall_roster_read(const struct stall_inquiry *q, int node, struct stall_roster *out);
bool stall_member_is(const struct stall_member *m, int node);
/* Whether a process that listens on `listening` accepts connections to `address`. */
bool stall_address_fits(const char *address, const char *listening);

/* ---- stall_obstacle.c: why a node got nothing from a member ---- */

enum obstacle_kind {
    OBSTACLE_NONE,
    OBSTACLE_DOWN,
    OBSTACLE_PAUSED,
    OBSTACLE_DESCRIPTORS,
    OBSTACLE_PARTITION,
    OBSTACLE_FORMER_ID,
    OBSTACLE_NO_NODE,
    OBSTACLE_OTHER_CLUSTER,
    OBSTACLE_BIND,
    OBSTACLE_MOVED,
    OBSTACLE_CONNECT,
    OBSTACLE_HTTP,
    OBSTACLE_WRITE,
    OBSTACLE_SYNC,
    OBSTACLE_UNSYNCED, /* it wrote an entry, and no sync has returned since */
    OBSTACLE_KINDS
};

struct stall_obstacle {
    enum obstacle_kind kind;
    struct stall_member member;
    int viewer;                      /* the node that needed the member */
    const struct incident *incident; /* NULL: none shows it */
    const struct incident *listen;   /* OBSTACLE_MOVED: where the member listens now */
    bool is_listening;               /* OBSTACLE_CONNECT: it does listen on that address */
    uint64_t until;                  /* ns; INCIDENT_NEVER */
};

/* What kept a node itself from working in the window: it was down, paused, or waited for its disk. */
struct stall_obstacle stall_obstacle_own(const struct stall_inquiry *q, int node, struct stall_window w);
/* The same of a member, or what stood between it and `viewer`. */
struct stall_obstacle stall_obstacle_between(const struct stall_inquiry *q, int viewer, const struct stall_member *m,
                                             struct stall_window w);
/* Why a server that never took part in Raft did not: it ended, or could not listen. */
struct stall_obstacle stall_obstacle_of_absent(const struct stall_inquiry *q, int viewer, const char *name);
/* When a socket that listened on the address was last closed before `time` by a process that went on. 0: never. */
uint64_t stall_listener_closed(const struct stall_inquiry *q, const char *address, uint64_t time);
/* Connections between two nodes that are made again and again. Some protocols do that when all is well, so it is no
 * obstacle. NULL: there are none. */
const struct incident *stall_reconnects(const struct stall_inquiry *q, int node, int other);
bool stall_member_refuses_connections(const struct stall_inquiry *q, const struct stall_member *m);
const char *stall_obstacle_shape(const struct stall_obstacle *o);
bool stall_obstacle_is_disk(const struct stall_obstacle *o);
/* Whether no message can pass it. The others may explain a silence, but do not prove one. */
bool stall_obstacle_blocks(const struct stall_obstacle *o);

/* ---- stall_words.c ---- */

/* Adds a line to the cause. Its sentence is empty. Lines beyond STALL_CAUSES replace the last one. */
struct sentence *stall_cause(const struct stall_inquiry *q, struct flow_at at);
struct sentence *stall_headline(const struct stall_inquiry *q, struct flow_at at);
void stall_classify(const struct stall_inquiry *q, enum raft_class class, const char *shape);
/* The headline of a period without a leader or without commits, or of unstable leaders. It needs no evidence. */
void stall_say_period(const struct stall_inquiry *q);
void stall_say_obstacle(const struct stall_inquiry *q, const struct stall_obstacle *o);
/* The addresses without a member that the node keeps dialing: one more with each call. */
void stall_say_dead_address(const struct stall_inquiry *q, int viewer);
/* Says stall_reconnects, and the error that is logged with them. False if there are none. */
bool stall_say_reconnects(const struct stall_inquiry *q, int node, int other);
/* Without an obstacle: how far the viewer's requests of this kind got. Returns a shape. */
const char *stall_say_silence(const struct stall_inquiry *q, int viewer, const struct stall_member *m,
                              enum stall_traffic request);

#define STALL_WORD 64
const char *stall_span_text(uint64_t ns, char out[STALL_WORD]);
const char *stall_count_text(uint64_t count, const char *one, const char *many, char out[STALL_WORD]);
/* A node inside a test program, "raft.test#1/127.0.0.1:7001", is called by its address alone. */
const char *stall_short_name(const char *name);
#define say_server(name) say_node(stall_short_name(name))
#define say_span(ns) say_text(stall_span_text(ns, (char[STALL_WORD]){0}))
#define say_moment(q, time) say_span((time) > (q)->begin ? (time) - (q)->begin : 0)
#define say_count(count, one, many) say_text(stall_count_text(count, one, many, (char[STALL_WORD]){0}))
#define say_times(count) ((count) == 1 ? say_text("once") : say_count(count, "time", "times"))

static inline struct said say_model_node(const struct stall_inquiry *q, int node)
{
    return say_server(node >= 0 ? q->model->node[node].name : "(unrecorded node)");
}

static inline struct stall_window stall_evidence_window(const struct stall_inquiry *q)
{
    return (struct stall_window){q->evidence->from, q->evidence->to};
}

static inline uint64_t stall_window_middle(struct stall_window w)
{
    return w.from + (w.to - w.from) / 2;
}

#endif
