/* Whether the result of an analysis may explain the run. If so, each function fills in the stop and the details of the
 * claim. The verdict must have its account. choice.c ranks the claims. */
#ifndef DRD_CONCLUDE_CANDIDATES_H
#define DRD_CONCLUDE_CANDIDATES_H

#include "raft/stall.h"
#include "verdict/conclusion.h"

bool exhaustion_claim(const struct verdict *v, struct claim *out);
bool unchecked_claim(const struct verdict *v, struct claim *out);
/* The run is unchecked for a reason that leaves its other claims true. */
bool unchecked_last_claim(const struct verdict *v, struct claim *out);
bool loss_claim(const struct verdict *v, struct claim *out);
bool difference_claim(const struct verdict *v, struct claim *out);
bool outage_claim(const struct verdict *v, struct claim *out);
bool violation_claim(const struct verdict *v, struct claim *out);
bool rule_claim(const struct verdict *v, struct claim *out);
bool deadlock_claim(const struct verdict *v, struct claim *out);
bool leak_claim(const struct verdict *v, struct claim *out);
bool operation_claim(const struct verdict *v, struct claim *out);
bool race_claim(const struct verdict *v, struct claim *out);
bool reruns_claim(const struct verdict *v, struct claim *out);
bool thread_claim(const struct verdict *v, struct claim *out);
bool stall_claim(const struct verdict *v, struct claim *out);
bool clue_claim(const struct verdict *v, struct claim *out);
bool slow_claim(const struct verdict *v, struct claim *out);
bool death_claim(const struct verdict *v, struct claim *out);

/* Whether the command failed, or a stall makes the run a hang. */
bool verdict_has_failed(const struct verdict *v);

#endif
