/* Builds the verdict on Raft's safety from a model: its finding, its gaps, and its cause. */
#ifndef DRD_CAUSE_SAFETY_H
#define DRD_CAUSE_SAFETY_H

#include "verdict/verdict.h"

/* Calls history_read, and drops the findings that the evidence does not support. Returns NULL if the run is damaged. */
struct raft_model *explain_model_read(const struct raft_reading *reading, struct history_counts *counts,
                                      struct drd_error *e);

/* Judge a finished model. `state` is the run's ("complete", ...), "" if it is not known. Only a violation that was seen
 * becomes the finding: see conclude/possible.h. */
void verdict_init(struct verdict *v, const struct raft_model *m, const struct store_process *process, size_t processes,
                  const char *state);

/* Where there is more than one break to choose from: leave out those that do not happen before the violation. False:
 * damaged run. */
bool verdict_order(struct verdict *v, struct store *s, struct drd_error *e);

/* Makes `out` the verdict on another finding of the run of `v`, with only its status, finding and cause. It owns
 * nothing. Returns the grade of the finding. */
enum raft_grade verdict_of_finding(struct verdict *out, const struct verdict *v, const struct raft_finding *f,
                                   struct store *s);

/* Finds the stack of the cause in a replay. `w` may be NULL. False: damaged run. */
bool verdict_source(struct verdict *v, struct store *s, struct why *w, struct drd_error *e);

/* Where a replay is to stop: where SOURCE is, if it is known, else at the event of the cause or of the violation.
 * False: nowhere. */
bool verdict_stop(const struct verdict *v, struct raft_witness *at);
/* A copy that owns nothing. It lacks the broken rule and its place, if no events link that rule to the violation. */
struct verdict verdict_without_unlinked_rule(const struct verdict *v);

#endif
