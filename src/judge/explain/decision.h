/* The place at which a node made the decision that broke a rule. */
#ifndef DRD_EXPLAIN_DECISION_H
#define DRD_EXPLAIN_DECISION_H

#include "explain/conclusion.h"

/* Fills in the frames of the cause's decision. False if no probe file finds it. */
bool decision_source(struct verdict *v, struct store *s);

/* The event of the cause. Without a cause, the event that completed the violation stands in. May be NULL. */
const struct raft_witness *decision_witness(const struct verdict *v);
/* The sentence of that cause or violation, with short names; to be freed. */
char *decision_sentence(const struct verdict *v);
/* Whether probes read the node of that event. The event is then only the next system call of the process, which may be
 * another node's. */
bool decision_is_probed(const struct verdict *v);
/* Replays to find where a debugger must stop for the decision of such a node, and the innermost frame to show there. */
bool decision_stop_find(const struct verdict *v, struct store *s, struct probe_stop *stop, struct replay_frame *place);
/* The frame that called the function of such a decision. NULL if that is the language's library. */
const struct replay_frame *decision_caller(const struct verdict *v);
/* What a reader must know about the place. NULL if it is the decision itself. */
const char *decision_place_words(enum probe_place place);

#endif
