/* What the nodes of a cluster asked of each other during a stall, and what they got. This observer runs in a second
 * pass, once the period is known, so that healthy runs do not pay for it. */
#ifndef DRD_RAFT_STALL_EVIDENCE_H
#define DRD_RAFT_STALL_EVIDENCE_H

#include "raft/stall.h"
#include "raft/stall_endings.h"
#include "raft/stall_snapshots.h"

/* One message may count as several of these. */
enum stall_traffic {
    TRAFFIC_ANY,
    TRAFFIC_VOTE_REQUEST,
    TRAFFIC_VOTE_RESULT,
    TRAFFIC_VOTE_GRANTED,
    TRAFFIC_VOTE_LATE, /* received: granted for a term that the candidate had left */
    TRAFFIC_HEARTBEAT, /* any AppendEntries or InstallSnapshot */
    TRAFFIC_PROBE,     /* AppendEntries that names a previous entry */
    TRAFFIC_ENTRIES,
    TRAFFIC_SNAPSHOT,
    TRAFFIC_ANSWER, /* any answer to a leader */
    TRAFFIC_ACKNOWLEDGED,
    TRAFFIC_REJECTED,
    TRAFFIC_KINDS
};

/* Why a node refused its vote, as far as its state at that moment shows. */
enum stall_refusal {
    REFUSAL_TERM,
    REFUSAL_NOT_A_VOTER,
    REFUSAL_LOG,
    REFUSAL_VOTED,
    REFUSAL_LEASE,
    REFUSAL_UNKNOWN,
    REFUSAL_KINDS
};

struct stall_entry {
    uint64_t index, term; /* term 0: not known */
};

struct stall_tally {
    uint64_t count;
    struct flow_at first, last;
    uint64_t longest_gap, longest_gap_end; /* ns between two of them */
    /* The rest describes the last one. */
    uint64_t term;
    struct stall_entry named; /* the entry that the message names, or that the refused request named */
    struct stall_entry own;   /* refusals: the node's last entry. Rejections: its entry at named.index */
    uint64_t hint;            /* rejections: the index that the message gives */
    bool is_pre_vote;
};

/* The mean time between two of them. 0: there were not two. */
static inline uint64_t stall_tally_gap(const struct stall_tally *t)
{
    return t->count > 1 && t->last.time > t->first.time ? (t->last.time - t->first.time) / (t->count - 1) : 0;
}

/* The pre-votes that a node asked of a peer, and got, since the node's term last changed. */
struct stall_pre_votes {
    uint64_t term; /* of the node */
    uint64_t asked, granted;
    struct flow_at last; /* the latest grant */
};

/* The messages between a node and the peer with an id, as the node saw them. */
struct stall_link {
    int node;
    char id[RAFT_NODE_NAME];
    struct stall_tally sent[TRAFFIC_KINDS], received[TRAFFIC_KINDS];
    struct stall_tally refused[REFUSAL_KINDS];
    struct stall_pre_votes pre_votes;
    uint64_t match;        /* the highest index that the peer acknowledged in the leader's term */
    uint64_t granted_term; /* of the peer's latest vote */
};

/* A node's first candidacy since it last followed the leader. */
struct stall_challenge {
    struct flow_at at; /* time 0: it has none */
    uint64_t silence;  /* ns without a message of the leader */
};

/* A node at the end of the period. */
struct stall_node {
    bool is_seen;
    char id[RAFT_NODE_NAME];
    uint64_t term;
    struct stall_entry last;
    struct stall_entry kept;        /* the last entry before its restart, if it has not shown that much since */
    struct stall_entry written;     /* the last entry in its files; the model drops it if a snapshot replaces the log */
    bool syncs;                     /* it was seen to sync a file in this incarnation */
    struct flow_at unsynced;        /* its first write of an entry since its last sync; time 0: there is none */
    char *members, *members_before; /* its configuration, and the previous one; NULL: not known */
    uint64_t members_index;
    uint64_t announced; /* the commit index in its latest AppendEntries of the reign */

    struct stall_tally past_log;    /* its AppendEntries with a commit index past the end of its log */
    struct stall_tally candidacies; /* terms in which it stood */
    struct stall_tally snapshots;   /* that it stored */
    bool asks_pre_votes;
    uint64_t most_votes, most_votes_term; /* of other nodes, received in time */
    struct stall_tally heard;             /* messages of the leader, while the node was in the leader's term */
    struct stall_challenge challenge;
};

/* A process received messages for an id that is not its own, or from another cluster. */
struct stall_stray {
    char to[RAFT_NODE_NAME];
    struct flow_at at;
};

struct stall_evidence {
    /* Set by the caller. */
    size_t cluster;
    uint64_t from, to;
    struct progress_reign reign;

    struct stall_node *node; /* by index into model->node, of all clusters */
    size_t nodes;
    struct stall_link *link;
    size_t links;
    struct stall_stray *stray;
    size_t strays;
    struct stall_endings endings;
    struct stall_snapshots snapshots;
    uint64_t top_term;
};

struct raft_observer stall_evidence_observer(struct stall_evidence *e);
void stall_evidence_fini(struct stall_evidence *e);

/* These never return NULL: a node or link that was not seen is all zeros. */
const struct stall_node *stall_evidence_node(const struct stall_evidence *e, int node);
const struct stall_link *stall_evidence_link(const struct stall_evidence *e, int node, const char *id);
/* NULL: no message for this id went astray. */
const struct stall_stray *stall_evidence_stray(const struct stall_evidence *e, const char *id);

#endif
