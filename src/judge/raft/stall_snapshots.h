/* The snapshots that a leader took, and how long those took that it sent. This is a part of a stall's evidence
 * (raft/stall_evidence.h). */
#ifndef DRD_RAFT_STALL_SNAPSHOTS_H
#define DRD_RAFT_STALL_SNAPSHOTS_H

#include "raft/progress.h"

/* A node compacts its log when it has taken a snapshot. No fact shows how many entries it keeps. */
struct snapshot_taken {
    struct flow_at at;
    uint64_t index;
};

/* One InstallSnapshot. Its facts are those of its last byte, which may be seconds after the first. */
struct snapshot_sent {
    char to[RAFT_NODE_NAME];
    uint64_t index;
    struct flow_at at;
    uint64_t read, acknowledged; /* ns: by the member, and as the leader received it. 0: not seen */
    bool has_entries_after;      /* the member then acknowledged later entries, or rejected some */
};

/* The latest of each are kept, in order of time. */
struct stall_snapshots {
    struct snapshot_taken *taken;
    size_t takens;
    struct snapshot_sent *sent;
    size_t sents;
};

void stall_snapshots_see(struct stall_snapshots *all, const struct raft_observation *seen,
                         const struct progress_reign *reign);
void stall_snapshots_fini(struct stall_snapshots *all);

#endif
