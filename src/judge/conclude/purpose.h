/* The two choices of a caller that asks for a conclusion (conclude.h). */
#ifndef DRD_CONCLUDE_PURPOSE_H
#define DRD_CONCLUDE_PURPOSE_H

#include <stdint.h>

/* How much is explained. The outcome and the fingerprints are the same for all. */
enum conclusion_purpose : uint8_t {
    FOR_STATUS,  /* nothing */
    FOR_WAITS,   /* what the nodes waited for, if a failure has no cause */
    FOR_ACCOUNT, /* the chain, the account and the clues, without a replay for any place in the source */
    FOR_STACKS,  /* those, with the stacks and the waits that replays show */
    FOR_ANSWER,  /* also the line of a decision, and the first answer of drd why */
};

/* Which runs get probes in addition to their adapters. */
enum probing_depth : int8_t {
    PROBING_NEVER = -2, /* Only the test's own result is wanted. */
    PROBING_IF_FAILED,  /* A run in which nothing failed counts as healthy. */
    PROBING_IF_NEEDED,  /* The other sources leave the verdict open. */
    PROBING_FOR_READS,  /* Also if only probes can check the reads of a run that passed. */
    PROBING_FOR_APPLIES,
};

#endif
