/* How the generic adapter reports a message whose part about the log it could not read. An AppendEntries is
 * `commit_only`, and any other message is RAFT_OTHER. `match` is the highest index that the message may bring or
 * acknowledge, and a reply has `asked`. */
#ifndef DRD_GENERIC_GENERIC_OPAQUE_H
#define DRD_GENERIC_GENERIC_OPAQUE_H

#include "generic/generic.h"

#define OPAQUE_ANY_INDEX INT64_MAX

static inline bool fact_is_opaque(const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    return m && m->match && (m->type == RAFT_OTHER || m->commit_only) && protocol_is_generic(f->protocol);
}

#endif
