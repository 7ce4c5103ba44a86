/* The place at which a node made the decision that broke a rule. */
#ifndef DRD_CAUSE_DECISION_H
#define DRD_CAUSE_DECISION_H

#include "verdict/conclusion.h"

struct why_graph;

/* Fills in the frames of the cause's decision. `w` may be NULL. False: the stack of its event must stand in. */
bool decision_source(struct verdict *v, struct store *s, struct why *w);
struct why decision_why(const struct verdict *v, struct store *s); /* for questions that the user did not ask */
/* The stack of an operation, with at most FRAMES_MAX frames, and the visit at which a debugger finds it. */
size_t decision_frames(const struct why_graph *g, uint32_t op, struct replay_frame *out, struct tracer_visit *visit);

/* The event of the cause. Without a cause, the event that completed the violation stands in. May be NULL. */
const struct raft_witness *decision_witness(const struct verdict *v);
/* The sentence of that cause or violation, with short names; to be freed. */
char *decision_sentence(const struct verdict *v);
/* Whether probes read the node of that event. The event is then only the next system call of the process, which may be
 * another node's. */
bool decision_is_probed(const struct verdict *v);
/* The frame that called the function of such a decision. NULL if that is the language's library. */
const struct replay_frame *decision_caller(const struct verdict *v);
/* In C and C++: the related line, or else the write that a callee made. May be NULL. */
const struct replay_frame *decision_second_place(const struct verdict *v);
const char *decision_second_words(const struct verdict *v);
/* What a reader must know about the place. NULL if it is the decision itself. */
const char *decision_place_words(enum decision_place place);

#endif
