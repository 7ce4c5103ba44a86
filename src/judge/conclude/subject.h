/* Which violation and which cluster belong to the command's failure. Anything in another test's cluster, or after the
 * failure, is no subject for a screen. */
#ifndef DRD_CONCLUDE_SUBJECT_H
#define DRD_CONCLUDE_SUBJECT_H

#include "verdict/conclusion.h"

/* Whether the command failed before the broken rule of `v`, or else before its violation. */
bool subject_precedes(const struct conclusion *c, const struct run *run, const struct verdict *v);
/* Reads the run's tests, and sets apart a violation or a broken rule that cannot have failed the command. */
void subject_separate(struct conclusion *c, const struct run *run);
/* The value for verdict.failed_cluster. It needs the account and the stalls. */
const struct raft_cluster *subject_cluster(const struct conclusion *c, const struct run *run);

#endif
