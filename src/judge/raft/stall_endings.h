/* What each leader received or sent last before it lost its leadership, and where a higher term came from. This is a
 * part of a stall's evidence (raft/stall_evidence.h), and sees all facts of the cluster up to the end of the stall. */
#ifndef DRD_RAFT_STALL_ENDINGS_H
#define DRD_RAFT_STALL_ENDINGS_H

#include "raft/progress.h"

/* How a node came by its term, since it last followed a leader or led. */
struct term_rise {
    int node;               /* -1: not known */
    uint64_t followed;      /* ns: the last message that it accepted from a leader. 0: there was none */
    uint64_t elections;     /* that it started; pre-votes raise no term and are not counted */
    struct flow_at first;   /* its first election, or else where it read the term from its files */
    uint64_t first_term;    /* of that event */
    uint64_t term;          /* of the last such event */
    uint64_t members_index; /* of its configuration, if `has_members` */
    bool has_members, is_own_voter;
    bool asks_pre_votes;
};

/* The message that told a leader of a higher term. */
struct stall_deposal {
    struct flow_at at; /* time 0: there was none */
    char from[RAFT_NODE_NAME];
    enum raft_type type;
    uint64_t term;
    bool is_binding;       /* no leader may ignore such a message */
    bool is_repeat;        /* the leader had stepped down at a term above its own before it was elected */
    bool is_adopted;       /* the leader's next term was this one */
    struct term_rise rise; /* of the node that had started the term */
};

/* A leader's last TimeoutNow. */
struct stall_transfer {
    struct flow_at at; /* time 0: there was none */
    char to[RAFT_NODE_NAME];
};

struct stall_ending {
    int leader;
    uint32_t incarnation;
    uint64_t term;
    bool has_later_term;
    struct stall_deposal deposal;
    struct stall_transfer transfer;
};

/* A configuration, where it was first seen. */
struct stall_change {
    struct flow_at at;
    uint64_t index;
    char *members;
};

struct stall_endings {
    struct stall_ending *ending; /* the latest are kept */
    size_t endings;
    struct stall_change *change; /* by index; the latest are kept */
    size_t changes;
    struct term_rise *rise; /* by index into model->node */
    size_t rises;
};

/* `leading` is the latest term that the fact's node has led, or 0. */
void stall_endings_see(struct stall_endings *all, const struct raft_observation *seen, uint64_t leading,
                       bool is_candidacy);
void stall_endings_fini(struct stall_endings *all);
/* Never NULL: the ending of a reign without a deposal or a transfer is all zeros. */
const struct stall_ending *stall_ending_of(const struct stall_endings *all, const struct progress_reign *reign);

#endif
