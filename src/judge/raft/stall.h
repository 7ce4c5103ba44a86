/* The periods in which a cluster made no progress, lost its leader, or left a member behind. They follow from the
 * progress observer alone. stall/stall.h finds their causes. */
#ifndef DRD_RAFT_STALL_H
#define DRD_RAFT_STALL_H

#include "raft/progress.h"

#define STALL_SHORTEST PROGRESS_SECOND      /* a shorter period is no stall */
#define STALL_BRIEF (PROGRESS_SECOND / 25)  /* but a cluster in one test process may have a lease of 50 ms */
#define STALL_LASTING (5 * PROGRESS_SECOND) /* longer than an election takes with usual timeouts */
#define STALL_ELECTIONS 3                   /* this many failed elections, or lost leaders, are no accident */
#define STALL_ROUNDS 10 /* A correct leader repeats a refused request only while its follower is briefly busy. */

enum stall_kind {
    STALL_NO_LEADER,
    STALL_NO_COMMIT, /* there is a leader, and its entries are not committed */
    STALL_UNSTABLE,  /* one leader after another is lost */
    STALL_MEMBER,    /* the cluster works, and one member is left behind */
    STALL_LEADER_LOST,
    STALL_SIMULATION, /* every process waits forever, or one spins; no cluster is needed for that */
    STALL_KINDS
};

struct stall_period {
    enum stall_kind kind;
    size_t cluster;
    uint64_t from, to; /* ns. STALL_LEADER_LOST: the whole reign */
    bool is_open;      /* it lasted until the teardown */
    /* Nothing failed visibly: the cluster may just be idle. It is a stall only if a majority is shown to be missing. */
    bool is_quiet;
    bool follows_restart; /* all nodes were down, and `from` is their restart */

    /* The leader during the period, or the last one before it. STALL_UNSTABLE: the last one that was lost. */
    struct progress_reign reign; /* term 0: there was none */
    uint64_t reign_end;          /* when it stopped leading, whether it knew that or not */
    bool leader_is_down;         /* its process ended, or it was shut down, at `reign_end` */
    struct progress_reign next;  /* its successor; term 0: there was none */

    struct progress_elections elections; /* STALL_NO_LEADER: those that failed */
    uint64_t losses, first_term;         /* STALL_UNSTABLE: how many leaders were lost, from which term on */
    uint64_t index;                      /* STALL_NO_COMMIT: the entry that waits. STALL_MEMBER: the commit index */
    int member;                          /* STALL_MEMBER: the node, or -1 if no node has `member_id` */
    char member_id[RAFT_NODE_NAME];
    uint64_t held; /* STALL_MEMBER: the highest index that it acknowledged or committed */

    struct progress_loop loop; /* of `member`, if it went on until the end; else it has no rounds */
    bool is_ignored;  /* Instead of going on, the loop ended with a refusal after which the leader sent nothing. */
    bool is_timeless; /* Only the loop makes it a stall: too little time has passed. */
};

struct stall_periods {
    struct stall_period *period;
    size_t count;
};

/* `end` is when the teardown of the test began, at the latest. The caller frees out->period. */
void stall_periods_find(struct stall_periods *out, const struct raft_progress *progress, const struct raft_model *model,
                        uint64_t end);

/* When the test began to stop this cluster for good, or `end`. */
uint64_t stall_cluster_end(const struct raft_progress *progress, const struct raft_model *model, size_t cluster,
                           uint64_t end);
/* The shutdown inside its process because of which the node was down at that time. NULL: there is none. */
const struct raft_incident *stall_node_stop(const struct raft_model *model, int node, uint64_t time);
/* The process that the node ran as at that time. NULL: it was down. */
const struct raft_process *stall_node_process(const struct raft_model *model, int node, uint64_t time);

#endif
