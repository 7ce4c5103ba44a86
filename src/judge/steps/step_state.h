/* Follows the state that steps show of one node, and says what each fact changed. */
#ifndef DRD_STEPS_STEP_STATE_H
#define DRD_STEPS_STEP_STATE_H

#include "steps/steps.h"

/* One life of a node. It begins zeroed, because a restarted node may have forgotten anything. */
struct step_life {
    struct step_state state;
    uint64_t stood;         /* the latest term in which it voted for itself */
    uint64_t followed;      /* the latest term in which it answered a leader */
    uint64_t polled;        /* a term in which it reports to be a candidate, although it cannot win that term */
    uint64_t stepped_down;  /* a term that it was seen to lead no longer */
    uint64_t members;       /* a hash of its configuration */
    uint64_t members_order; /* of the fact that showed that configuration */
    bool states_non_voter;  /* It has reported that role, so its reports count, and not its configuration. */
    bool has_message;       /* It has sent or received one. */
    bool has_first_sample;
    uint64_t first_sample; /* the event of that sample */
};

/* Whether the fact belongs to a restarted node's first sample, which then shows what the node has loaded. The fact must
 * have been given to step_life_update. */
bool step_life_is_restoring(const struct step_life *life, const struct raft_fact *fact);

/* `node` has taken the fact in. Returns STEP_CHANGE bits. */
unsigned step_life_update(struct step_life *life, struct raft_node *node, const struct raft_fact *fact);

#endif
