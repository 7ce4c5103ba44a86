/* Whether a failure recurs in a rerun of the same build. Two checks of a test may share a fingerprint, so the line of
 * the check counts too. */
#ifndef DRD_EXPLORE_RECURRENCE_H
#define DRD_EXPLORE_RECURRENCE_H

#include "explore/shrink.h"

/* False if the runs failed at different checks, or hung at different places. */
bool recurrence_is_at_same_place(const struct triage_result *a, const struct triage_result *b);
/* Whether the fingerprint is the origin's, or one of its aliases. */
bool recurrence_has_name(const struct shrink_origin *from, const char *fingerprint);
/* Whether a rerun has the origin's failure. */
bool shrink_is_same(const struct shrink_origin *from, const struct triage_result *r);

/* For reruns that ask nothing else. If the failure is the test's own, they skip the replays that read Raft from the
 * nodes, which cost as much as the run or more. The setting then points to the origin. */
void recurrence_prepare(struct explore_setting *setting, const struct shrink_origin *from);
/* As shrink_is_same, for the result of such a rerun. */
bool recurrence_is(const struct shrink_origin *from, const struct triage_result *r);

#endif
