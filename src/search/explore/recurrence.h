/* Reruns that only ask whether a failure recurs. If the failure is the test's own, they skip the replays that read Raft
 * from the nodes, which cost as much as the run or more. */
#ifndef DRD_EXPLORE_RECURRENCE_H
#define DRD_EXPLORE_RECURRENCE_H

#include "explore/shrink.h"

/* Sets what the reruns check. The setting then points to the origin. */
void recurrence_prepare(struct explore_setting *setting, const struct shrink_origin *from);
/* As shrink_is_same, for the result of such a rerun. */
bool recurrence_is(const struct shrink_origin *from, const struct triage_result *r);

#endif
