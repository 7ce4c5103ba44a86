/* What marks (include/drd/drd.h) say beside the state of a node. */
#ifndef DRD_PROTOCOL_MARK_H
#define DRD_PROTOCOL_MARK_H

#include "protocol/protocol.h"

/* `index` of the RAFT_FACT_TEXT of a DRD_MARK_UNCHECKED. Its text is the reason. */
enum mark_unchecked { MARK_UNCHECKED_FROM_HERE = 1, MARK_UNCHECKED_AT_ALL };

static inline bool fact_is_unchecked(const struct raft_fact *f)
{
    return f->kind == RAFT_FACT_TEXT && f->index;
}

#endif
