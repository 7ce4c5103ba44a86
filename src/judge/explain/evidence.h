/* Counts what a run shows beyond Raft messages. A verdict of "none" is only as good as this evidence. */
#ifndef DRD_EXPLAIN_EVIDENCE_H
#define DRD_EXPLAIN_EVIDENCE_H

#include "raft/read.h"

struct evidence {
    uint64_t applies;   /* times a node showed that it applied an index */
    uint64_t states;    /* those with a digest of the state machine */
    uint64_t responses; /* to clients */
    uint64_t writes;    /* of terms, votes and entries to files */
};

struct raft_observer evidence_observer(struct evidence *evidence);

#endif
