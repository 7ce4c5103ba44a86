/* Term, role, vote, commit index and end of the log of each node over time, from the facts alone and in constant
 * memory: what a picture shows beside the messages. The model (raft/model.h) knows all entries and every witness; this
 * knows the latest.
 *
 * A node that does not state its role shows it by what it sends: RequestVote is a candidate's, AppendEntries a
 * leader's. */
#ifndef DRD_STEPS_VIEW_H
#define DRD_STEPS_VIEW_H

#include "protocol/protocol.h"
#include "store/run_nodes.h"

enum raft_view_role { RAFT_VIEW_IS_FOLLOWER, RAFT_VIEW_IS_CANDIDATE, RAFT_VIEW_IS_LEADER };

struct raft_view_node {
    bool speaks;       /* it showed something of Raft in this incarnation */
    bool has_new_term; /* A probe has reported it, and the role in it is still to come. */
    uint32_t incarnation;
    char id[RAFT_NODE_NAME]; /* in the protocol, "" unknown */
    enum raft_view_role role;
    uint64_t term, vote_term;
    char vote[RAFT_NODE_NAME]; /* in vote_term */
    uint64_t commit, applied;
    uint64_t last;              /* of the log, as far as it is known */
    uint64_t shown, shown_term; /* the same, by entries that it wrote or stated itself */
    uint64_t offered;           /* commit index that the latest AppendEntries received brought */
    char members[2][256];       /* ids, with blanks between; the second: the older one of a joint configuration */
};

enum raft_view_kind {
    RAFT_VIEW_SPEAKS, /* the first sign of Raft in this incarnation: what it remembers is known */
    RAFT_VIEW_FOLLOWER,
    RAFT_VIEW_CANDIDATE,
    RAFT_VIEW_LEADER,
    RAFT_VIEW_VOTE,
    RAFT_VIEW_COMMIT,
    RAFT_VIEW_APPEND,
    RAFT_VIEW_TRUNCATE,
    RAFT_VIEW_APPLY,
    RAFT_VIEW_SNAPSHOT,
    RAFT_VIEW_MEMBERS,
};

/* The node is as it is after the change. */
struct raft_view_change {
    enum raft_view_kind kind;
    size_t at; /* which node */
    const struct raft_view_node *node;
    const struct raft_fact *fact;
    const char *candidate; /* of its vote: the name of a node inside a process, or else the id */
};

struct raft_view {
    const struct run_nodes *nodes;
    struct raft_view_node *node; /* as nodes->name */
    void (*change)(void *context, const struct raft_view_change *change);
    void *context;
};

void raft_view_init(struct raft_view *v, const struct run_nodes *nodes,
                    void (*change)(void *context, const struct raft_view_change *change), void *context);
void raft_view_fini(struct raft_view *v);
/* The first half of it: a restart, and the first sign of Raft. Changes nothing when it is done twice. */
void raft_view_begin(struct raft_view *v, const struct raft_fact *fact);
/* Each fact of the run. What a message that is sent shows was so before; what one that is received causes comes after.
 */
void raft_view_fact(struct raft_view *v, const struct raft_fact *fact);

#endif
