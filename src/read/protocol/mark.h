/* What marks (include/drd/drd.h) say beside the state of a node. */
#ifndef DRD_PROTOCOL_MARK_H
#define DRD_PROTOCOL_MARK_H

#include <string.h>

#include "protocol/protocol.h"

/* `index` of the RAFT_FACT_TEXT of a DRD_MARK_UNCHECKED. Its text is the reason. */
enum mark_unchecked { MARK_UNCHECKED_FROM_HERE = 1, MARK_UNCHECKED_AT_ALL };

static inline bool fact_is_unchecked(const struct raft_fact *f)
{
    return f->kind == RAFT_FACT_TEXT && f->index;
}

/* A Raft message from the JVM's agent. The agent sees it outside the node's lock, so it says nothing about the node's
 * state, which has marks of its own. */
static inline bool fact_is_marked_message(const struct raft_fact *f)
{
    const bool is_raft = f->message && f->message->type < RAFT_CLIENT_REQUEST;
    return is_raft && f->group && f->protocol && !strcmp(f->protocol, "mark");
}

#endif
