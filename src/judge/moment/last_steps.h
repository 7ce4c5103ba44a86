/* The last steps of each node before a failure, for the first screen. They are collected while the model is built, in
 * memory that does not grow with the run. Nodes are indexes into raft_model.node. */
#ifndef DRD_MOMENT_LAST_STEPS_H
#define DRD_MOMENT_LAST_STEPS_H

#include "moment/last_exchange.h"
#include "moment/moment.h"
#include "steps/steps.h"

#define LAST_STEPS_PER_RANK 4
#define LAST_STEPS_CHANCES 3 /* A healthy follower may lag by a message that is on its way, but hardly by so many. */

/* Each rank has its own room, so heartbeats do not push out entries, and entries do not push out a restart. */
enum step_rank {
    RANK_IDLE, /* It changes no more than the commit index and the applied index, or it is a stop. */
    RANK_ENTRIES,
    RANK_RARE, /* a refusal, an election, a snapshot, a truncation or a start */
    RANKS
};

struct folded_step {
    struct raft_step step; /* the first of `count` equal ones */
    uint64_t count;        /* 0: the slot is free */
    uint64_t latest;       /* the order of the last of them */
};

/* What a leader's messages show of one follower, in the leader's latest term. */
struct follower_progress {
    char id[RAFT_NODE_NAME];
    uint64_t term;
    uint64_t acknowledged; /* 0: nothing */
    struct follower_chance {
        uint64_t order, last, applied; /* when the leader sent any message, and how far it was then */
    } chance[LAST_STEPS_CHANCES];      /* the oldest first */
};

/* A step that started or stopped a node, made it the leader, or moved its log. */
struct step_progress {
    struct step_at at;
    enum step_kind kind;
    unsigned changes;
    struct step_state after;
};

struct node_steps {
    struct folded_step kept[RANKS][LAST_STEPS_PER_RANK];
    struct step_state state;
    struct step_progress progress; /* the latest */
    struct step_at end;            /* of its last step */
    uint64_t appended, applied;    /* the order of the last step that moved its log's end, and its applied index */
    uint64_t appended_time;        /* ns */
    uint64_t first;                /* the order of its first step */
    uint64_t sent;                 /* the order of its last step that sent anything */
    uint64_t refusals;             /* of AppendEntries, since it last accepted one that is about the log */
    struct raft_step received;     /* its last step with a message of another node */
    struct raft_step origin;       /* the step that sent that message; `at.process` is 0 if it is not known */
    struct follower_progress *follower;
    size_t followers;
    struct last_exchanges exchanges;
    const char
        *members; /* the latest configuration that it holds, as in RAFT_FACT_CONFIGURATION; NULL: none is known */
};

struct last_steps;
/* Facts after `until`, in ns, and after the moment are teardown. */
struct last_steps *last_steps_create(uint64_t until, const struct moment *moment);
struct raft_observer last_steps_observer(struct last_steps *all);
void last_steps_finish(struct last_steps *all, const struct raft_model *finished); /* accepts NULL */
void last_steps_free(struct last_steps *all);                                      /* the same */

/* Each of these returns NULL or -1 if there is none. */
const struct node_steps *last_steps_of(const struct last_steps *all, int node); /* accepts -1 */
const struct raft_step *last_steps_find(const struct last_steps *all, const struct raft_witness *w);
int last_steps_leader(const struct last_steps *all, int node); /* of its cluster, with the highest term */
/* The running node that keeps refusing entries, or else that stays behind its leader. */
int last_steps_straggler(const struct last_steps *all);
int last_steps_latest(const struct last_steps *all, uint32_t process); /* the node with its last step; 0: any process */
/* The step of the last message that any node of the process got, if none of them has sent anything since. */
const struct raft_step *last_steps_in_hand(const struct last_steps *all, uint32_t process);
/* The time of the failure in ns, or else that of the last step. */
uint64_t last_steps_end(const struct last_steps *all);

bool step_refuses_entries(const struct raft_step *step);

#endif
