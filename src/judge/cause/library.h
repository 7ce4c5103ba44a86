/* Rules that a Raft library breaks by itself, whatever the application does. The line `breaks` of its probe file names
 * them. The place of a break cannot tell: an application's store that loses the term also shows in the library. */
#ifndef DRD_CAUSE_LIBRARY_H
#define DRD_CAUSE_LIBRARY_H

#include "verdict/conclusion.h"

void library_breaks_mark(struct raft_model *m, const struct run *run); /* sets raft_break.library */
/* Whether the verdict's broken rule is a failure even if nothing else failed. */
bool verdict_rule_fails(const struct verdict *v);

#endif
