/* What a node last asked of each peer, and what came back. A leader asks with AppendEntries and InstallSnapshot, and a
 * candidate with RequestVote. */
#ifndef DRD_VERDICT_LAST_EXCHANGE_H
#define DRD_VERDICT_LAST_EXCHANGE_H

#include "steps/steps.h"

struct last_exchange {
    struct step_message request; /* the latest; a heartbeat does not replace one that has not succeeded */
    struct step_message reply;   /* the latest to such a request; RAFT_NONE: there was none */
    uint64_t attempts;           /* of that request, since it was new or last succeeded */
    uint64_t first_attempt;      /* ns */
    uint64_t sent;               /* ns: the latest request, also a heartbeat */
    uint64_t unanswered;         /* requests since the latest message of the peer */
    uint64_t first_unanswered;   /* ns */
};

/* It begins as {0}. */
struct last_exchanges {
    struct last_exchange *item;
    size_t count;
};

enum exchange_state {
    EXCHANGE_WORKS,
    EXCHANGE_UNANSWERED, /* The peer has gone silent. */
    EXCHANGE_ABANDONED,  /* The node itself has, or it sends only heartbeats after a request that did not succeed. */
    EXCHANGE_REPEATS,
};

void last_exchanges_see(struct last_exchanges *all, const struct raft_step *step); /* each step of the node */
void last_exchanges_fini(struct last_exchanges *all);
enum exchange_state last_exchange_state(const struct last_exchange *x, uint64_t time);

bool step_message_is_about_log(const struct step_message *m); /* a request that names an index */

#endif
