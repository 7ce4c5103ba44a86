/* The first index at which a run committed different entries, and all entries that a run ever held at one index.
 *
 * The index is the model's finding, so it is the one that `drd explain` reports. The logs at the end of a run may have
 * lost the entries, and a finding lacks the nodes that had lost theirs earlier. So a pass watches the index. */
#ifndef DRD_DIFF_DIVERGED_H
#define DRD_DIFF_DIVERGED_H

#include "raft/properties.h"
#include "raft/read.h"

/* What is known about a node and an entry. A later value replaces an earlier one. */
enum holding { HOLDING_NONE, HOLDING_INFERRED, HOLDING_SEEN, HOLDING_COMMIT_INFERRED, HOLDING_COMMIT_SEEN };

struct watched_entry {
    struct raft_variant variant; /* a copy, whose pointers to other entries are not valid */
    size_t cluster;
    struct raft_witness first; /* the fact with which a log first held it; its process is 0 if that is not known */
    enum holding *holding;     /* by node of the finished model */
    enum holding best;         /* of those */
};

struct index_watch {
    const struct raft_model *model; /* finished */
    uint64_t index;                 /* 0: nothing is watched */
    struct watched_entry *entry;    /* in the order in which they appeared */
    size_t entries;
};

/* The finding whose index is worth watching, or NULL: the first violation of State Machine Safety, or else of Leader
 * Completeness. The run has diverged if the watch then has two committed entries. */
const struct raft_finding *diverged_suspect(const struct raft_model *model);

/* `node` is the fact's node in the finished model. `order` is the fact's order in that model. */
void index_watch_see(struct index_watch *w, const struct raft_observation *seen, int node, uint64_t order);
/* Adds the witnesses of the model's findings, since a pass may leave out facts. */
void index_watch_finish(struct index_watch *w);
size_t index_watch_count(const struct index_watch *w, size_t cluster, enum holding least); /* of entries */
void index_watch_fini(struct index_watch *w);

#endif
