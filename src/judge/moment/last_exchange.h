/* What a node keeps asking of each peer, and what the peer does about it. Requests of one shape fold, as in `drd log`,
 * until the peer's log moves or the node's role changes. A message that is not in the Raft paper, such as a request to
 * join, is only counted: DRD does not know its reply. */
#ifndef DRD_MOMENT_LAST_EXCHANGE_H
#define DRD_MOMENT_LAST_EXCHANGE_H

#include "steps/steps.h"

#define EXCHANGE_TRIES 3 /* One request may be on its way, and a second may repair a loss. */

struct exchange_series {
    uint64_t count;
    struct step_at first;
};

struct last_exchange {
    uint64_t shape;
    struct step_message request, reply; /* the latest; the reply's type is RAFT_NONE if there was none */
    struct exchange_series sent, accepted, refused;
    struct exchange_series unanswered; /* requests since the latest reply */
    bool is_varied;                    /* The requests had different terms or indexes. */
    bool has_succeeded;                /* The peer's log has moved, so a request for another index begins a series. */
    uint64_t read;                     /* the order at which the peer last read such a request */
    uint64_t reads;                    /* since the latest reply */
    uint64_t heard;                    /* the order at which the node last read any message of the peer */
    uint64_t unheard;                  /* replies since then */
    uint64_t peer_log;                 /* stands for the peer's log at the latest reply */
};

/* It begins as {0}. */
struct last_exchanges {
    struct last_exchange *item;
    size_t count;
};

enum exchange_state {
    EXCHANGE_WORKS,
    EXCHANGE_UNANSWERED,
    EXCHANGE_ABANDONED, /* The request did not succeed, and the node has not sent it again for a long time. */
    EXCHANGE_REPEATS,
};

void last_exchanges_see(struct last_exchanges *all, const struct raft_step *step); /* each step of the node */
/* A step of the peer with this id, which read a request of the node or sent it a reply. `log` changes with the end of
 * the peer's log. */
void last_exchanges_see_read(struct last_exchanges *all, const char *peer, const struct step_message *request);
void last_exchanges_see_reply(struct last_exchanges *all, const char *peer, const struct step_message *reply,
                              uint64_t log);
void last_exchanges_fini(struct last_exchanges *all);

/* `appended` is the order of the last step that moved the peer's log. */
enum exchange_state last_exchange_state(const struct last_exchange *x, uint64_t appended, uint64_t time);
bool last_exchange_is_heartbeat(const struct last_exchange *x);

bool step_message_is_about_log(const struct step_message *m); /* a request that names an index */

#endif
