/* Two operations of clients that contradict each other.
 *
 * The history check (src/judge/history) finds them, and names them by the ordinals of their facts. When a model reads
 * these facts, rules/clients.c fills in the rest and reports the violation. */
#ifndef DRD_RAFT_CONFLICT_H
#define DRD_RAFT_CONFLICT_H

#include "protocol/protocol.h"
#include "raft/witness.h"
#include "util/sentence.h"

#define CONFLICTS_KEPT 8

struct conflict_side {
    uint64_t call, answer; /* ordinals of the request and the result; answer 0: there is no result */

    struct raft_witness at; /* the result, or else the request */
    struct client_operation request, result;
    uint64_t index; /* that the result names; 0 none */
    /* The entry of a write is after `log_begin`, and whatever the result shows is in the log up to `log_end`. */
    uint64_t log_begin, log_end;
    uint64_t term;     /* that the node led at the request; 0 if it did not lead */
    bool is_premature; /* a write that was acknowledged when no entry after `log_begin` was committed */
};

enum conflict_kind {
    CONFLICT_OTHER,      /* no order of the two explains both results */
    CONFLICT_STALE_READ, /* the second is a read that missed what the first had shown */
    CONFLICT_LOST_WRITE, /* the first is an acknowledged write that the cluster no longer has */
};

struct client_conflict {
    uint64_t index; /* of the write that the second operation missed; 0 if unknown */
    struct conflict_side first, second;
    enum conflict_kind kind;
};

/* What the node did, without its name: `returned "A" for "x" at index 2`. */
struct sentence conflict_side_says(const struct conflict_side *side);

#endif
