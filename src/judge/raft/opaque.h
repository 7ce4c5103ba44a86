/* Messages whose part about the log was not read: see generic/generic_opaque.h. Such a message may explain a change of
 * its receiver's log or commit index, so those changes break no rule. All other checks go on. */
#ifndef DRD_RAFT_OPAQUE_H
#define DRD_RAFT_OPAQUE_H

#include "raft/rule.h"

/* For each message that the node sends or receives. */
void opaque_step(struct step *s);
bool opaque_excuses(struct raft_node *n, enum raft_class class, enum raft_spoils spoils, uint64_t index);

#endif
