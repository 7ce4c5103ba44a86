/* What became of a lost value in Raft: its entry is found by its bytes, and followed from the answer to the loss. */
#ifndef DRD_PROMISE_LOST_ENTRY_H
#define DRD_PROMISE_LOST_ENTRY_H

#include "flow/flow.h"
#include "promise/loss.h"
#include "raft/blame.h"

enum lost_kind {
    LOST_UNEXPLAINED, /* The logs show no loss. */
    LOST_UNAPPENDED,  /* No entry had the value, though earlier entries had similar values. */
    LOST_UNCOMMITTED, /* The answer came before a majority had the entry, and no commit followed. */
    LOST_IN_RESTARTS, /* As the next. No file showed it, and restarts left it in the memory of no majority. */
    LOST_FROM_LOGS,   /* Another entry was committed in its place, or faults destroyed its last copy. */
    LOST_BY_RESTORE,  /* It was committed, and each node in question has restored a snapshot that covers it. */
    LOST_UNSERVED,    /* It was committed, and each node in question knew that. */
};

struct lost_seat {
    bool was_reached;  /* The node had held or received the entry by the time of the answer. */
    bool has_database; /* Its state outlives a restart, which therefore restores no snapshot. */
    bool has_snapshot; /* that covers the entry */
    bool has_sent;     /* a message, since its start */
    struct flow_at offer;
    uint64_t offered;        /* the index of the snapshot received at `offer` in this life; 0: none */
    struct flow_at restored; /* its first restore of a snapshot that covers the entry; process 0: none */
    uint64_t resumed;        /* the event of its next message in that life; 0: none */
    uint64_t snapshot;       /* the index of that snapshot */
    bool is_installed;       /* That snapshot came from the leader. */
};

struct lost_entry {
    enum lost_kind kind;
    const struct loss *loss;
    const char *node; /* that lacks the value; "": all do */
    struct raft_entry entry;
    size_t cluster;
    struct blame blame;
    const struct blame_event *first, *commit; /* of the entry; NULL: not seen */
    const struct blame_event *rival;          /* the commit of another entry at its index; likewise */
    struct raft_entry next;                   /* the next committed entry whose text has the key */
    uint64_t next_time;                       /* of its commit; 0: there is none */
    struct lost_seat *seat;                   /* by node */
    size_t seats;
    struct flow_at saved; /* the first snapshot that a node made of it; process 0: none */
    int restorer;         /* the node in question that restored such a snapshot first; -1: none did */
    unsigned voters;      /* when the entry was new */
    bool is_asked, is_answered;
};

struct conclusion;
struct run;
struct verdict;

/* Reads the run twice, and sets the promise's `has_cut_entries`. NULL: no value is lost, or the entries say nothing
 * about it. */
struct lost_entry *lost_entry_read(const struct conclusion *c, const struct run *run);
void lost_entry_free(struct lost_entry *x); /* accepts NULL */

const char *lost_entry_server(const struct raft_model *m, int node); /* the name by which files and faults know it */
/* The first event of this kind for the entry, on one node or on any (-1). NULL: there is none. */
const struct blame_event *lost_entry_event(const struct lost_entry *x, enum blame_kind kind, int node);
/* The value in a file beside the node's log, when it restored a snapshot. NULL: DRD saw none. */
const struct copy *lost_entry_snapshot_copy(const struct lost_entry *x, const struct raft_model *m, int node);
bool lost_entry_is_early(const struct lost_entry *x); /* The answer is the cause. Accepts NULL, as the next does. */
bool lost_entry_follows_violation(const struct lost_entry *x, const struct verdict *v);
/* Whether Raft's facts show how the nodes lost the promised write. Accepts NULL. */
struct promise;
bool lost_entry_is_gone(const struct promise *p);

#endif
