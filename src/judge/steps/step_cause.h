/* Whether Raft lets a step cause a later fact of its node. */
#ifndef DRD_STEPS_STEP_CAUSE_H
#define DRD_STEPS_STEP_CAUSE_H

#include "steps/steps.h"

/* Whether a message has the type and the receiver of an answer to this request. */
bool step_is_answer(const struct step_message *request, enum raft_type type, uint64_t term, const char *to);
bool step_is_soon(const struct raft_step *step, const struct raft_fact *f); /* too soon after it for a timer */
/* `changes` are the STEP_CHANGE bits of the fact, and `now` is the state after it. */
bool step_may_cause(const struct raft_step *step, const struct raft_fact *f, unsigned changes,
                    const struct step_state *now);
/* A probe file's Heartbeat has a result of its own kind, also if it names the previous entry. */
bool step_is_heartbeat(const struct step_message *m);
/* Equal for messages that differ only in their numbers and their peer. */
uint64_t step_message_shape(const struct step_message *m);

#endif
