/* An observer of each cluster's progress: who led when, how long entries waited for their commit, and how far each
 * member is. It does constant work per fact, because it runs on every run. raft/stall.h finds the stalls in its result.
 */
#ifndef DRD_RAFT_PROGRESS_H
#define DRD_RAFT_PROGRESS_H

#include "flow/flow.h"
#include "raft/read.h"

#define PROGRESS_SECOND UINT64_C(1000000000)
#define PROGRESS_REIGNS 256 /* the latest are kept */
#define PROGRESS_WAITS 16   /* the longest are kept */

/* Elections since a leader last sent a message. All times in this file are ns, and 0 means "not seen". */
struct progress_elections {
    uint64_t since;
    uint64_t count; /* terms; pre-votes raise no term and are not counted */
    uint64_t first_term, last_term;
};

/* The time in which one node led one term. */
struct progress_reign {
    uint64_t term;
    int leader; /* index into model->node; -1 if it is not recorded */
    struct flow_at begin;
    uint64_t spoke;         /* its latest AppendEntries or InstallSnapshot */
    uint64_t end;           /* the first sign that the leader knew that it no longer leads */
    bool is_end_stated;     /* the leader reported its new role then; otherwise it may have stepped down earlier */
    bool is_transferred;    /* it sent TimeoutNow */
    bool shows_commits;     /* messages or marks show its commit index; files show it too late */
    uint64_t wanted;        /* its last entry of this term */
    uint64_t waiting_since; /* `wanted` is not committed, and the commit index has not moved since */
    uint64_t last_wait;     /* how long the previous commit took */
    struct progress_elections elections;
};

/* A commit that took a second or more. */
struct progress_wait {
    uint64_t from, to;
    uint64_t index;
};

/* A request that is refused again and again. A round counts when the asker has received the refusal, so neither a burst
 * of requests nor a lost answer adds rounds. It needs no clock. */
struct progress_loop {
    enum { LOOP_IDLE, LOOP_ASKED, LOOP_REFUSED } phase;
    uint64_t rounds;
    uint64_t epoch; /* The loop ends when this changes: the leader's term, or for votes `leader_messages`. */
    uint64_t index; /* that the request names */
    uint64_t voter; /* a key of the id of the first node that refused its vote */
    bool is_snapshot;
    uint64_t since;       /* its first request */
    uint64_t first, last; /* the cluster's `messages` at its first and its latest round */
    struct flow_at at;    /* the start of the step that last refused it; for votes, the arrival of that refusal */
    uint32_t part;        /* of that fact */
};

struct progress_member {
    int node;
    uint32_t incarnation;
    uint64_t first, started; /* its first fact, and that of its latest incarnation */
    uint64_t held;           /* the highest index that it acknowledged or committed */
    uint64_t behind_since;   /* it lacks committed entries, and has appended none since */
    uint64_t answered;       /* its latest answer to the leader, or its latest message as leader */
    uint64_t log_end;
    struct progress_request {
        struct flow_at at;
        uint32_t part;
        uint64_t index;
        bool is_snapshot;
    } request;                     /* the latest one of a leader that names an entry */
    struct progress_loop refusing; /* It refuses the leader. */
    struct progress_loop standing; /* Others refuse it their votes. */
};

struct progress_cluster {
    uint64_t first, last; /* facts */
    uint64_t commit, commit_time;
    uint64_t top_term;
    uint64_t messages, leader_messages;   /* all that were sent; those from or to a leader in office */
    uint64_t members_index, members_time; /* the latest configuration, and when it was first seen */
    struct progress_elections elections;  /* before the first leader */
    struct progress_reign *reign;
    size_t reigns;
    struct progress_wait wait[PROGRESS_WAITS];
    size_t waits;
    struct progress_member *member;
    size_t members;
};

struct raft_progress {
    uint64_t until; /* set by the caller: later facts belong to the teardown */
    uint64_t last;  /* the latest fact of the run, also after `until` */
    struct progress_cluster *cluster;
    size_t clusters;
    size_t *place; /* by node: 1 + its index in its cluster's `member`; 0 if it has none yet */
    size_t places;
};

struct raft_observer raft_progress_observer(struct raft_progress *p);
void raft_progress_fini(struct raft_progress *p);

/* Whether the fact shows that its node stands for election. `top_term` is the highest term seen in the cluster before
 * this fact, and is updated. One candidacy may be shown by several facts. */
bool raft_fact_is_candidacy(const struct raft_fact *fact, const struct raft_node *node, uint64_t *top_term);
/* Whether a follower's message answers a leader. Answers to heartbeats have no type of their own. */
bool raft_message_is_answer(const struct raft_message *m);

static inline bool raft_message_is_from_leader(const struct raft_message *m)
{
    return m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT;
}

static inline struct flow_at raft_fact_at(const struct raft_fact *fact)
{
    return (struct flow_at){fact->process, fact->sequence, fact->time, fact->thread};
}

#endif
