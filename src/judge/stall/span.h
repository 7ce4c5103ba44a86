/* When progress ended before a failure, and for whom. It rests on the nodes' steps, and not on the test's message. */
#ifndef DRD_STALL_SPAN_H
#define DRD_STALL_SPAN_H

#include "stall/stall.h"
#include "verdict/verdict.h"

enum span_kind {
    SPAN_NONE,
    SPAN_IDLE,   /* No log has moved for a second, and nothing shows that one had to. */
    SPAN_STILL,  /* The same for so long that the test must have waited for something. */
    SPAN_BEHIND, /* A member has not moved, although its leader is ahead. That is too little for a class. */
    SPAN_STALL,
};

struct stall_span {
    enum span_kind kind;
    uint64_t from, to; /* ns */
    size_t cluster;
    int member;                /* the one node that made no progress; -1: the whole cluster made none */
    const struct stall *stall; /* SPAN_STALL */
};

struct stall_span stall_span_find(const struct verdict *v);
/* Whether the test had shut down every node by the start of the stall. The cluster then owes no progress. */
bool stall_follows_shutdown(const struct stall *s);

int stuck_node(const struct verdict *v); /* the node that most likely made no progress; -1: there is none */
/* The process of that node, if it has one to itself; or NULL. */
const struct store_process *stuck_process(const struct verdict *v);

#endif
