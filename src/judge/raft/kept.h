/* A log outlives a restart, but a source may show only a part of it afterwards: a cache, or the new entries.
 *
 * The entries that DRD saw before the restart are kept aside, until the node shows others. They return to the node's
 * log only below an index that the node has shown to hold, so they cannot hide that a log has become shorter. They
 * return as `earlier`, because the node may have replaced them unseen: a finding that rests on them is only possible.
 *
 * A committed index without a known entry is a hole, which nothing has compared. */
#ifndef DRD_RAFT_KEPT_H
#define DRD_RAFT_KEPT_H

#include <stdbool.h>
#include <stdint.h>

struct raft_kept {
    uint64_t last;       /* The node is taken to hold raft_node.former up to this index; 0: nothing is kept. */
    bool may_return;     /* The source would show a snapshot that has replaced the entries. */
    bool is_replaced;    /* The latest fact has put another entry in the place of a kept entry. */
    uint64_t first_step; /* the event of this life's first fact about its state; 0: there was none */
};

struct raft_holes {
    uint64_t examined; /* the highest index, in all lives of the node */
    uint64_t first, last, count;
};

struct raft_node;
struct step;

void kept_restart(struct raft_node *n); /* before the node's log is forgotten */
void kept_step(struct step *s);         /* before the fact changes the log */
/* Counts the holes among the committed entries. Call it before the log forgets those. */
void holes_count(struct raft_node *n);

#endif
