/* Pairs requests with their answers, as each recorded end of a connection saw them. This needs no adapter: a request is
 * the bytes that a client sent before it got any. It runs inside a walk, and keeps one exchange per open end. */
#ifndef DRD_REQUESTS_EXCHANGE_H
#define DRD_REQUESTS_EXCHANGE_H

#include "flow/flow.h"
#include "util/buffer.h"
#include "util/map.h"

#define EXCHANGE_HEAD 4096

struct exchange {
    enum { EXCHANGE_OPEN, EXCHANGE_ANSWERED, EXCHANGE_REFUSED } end;
    enum flow_side side;            /* whose view this is, and whose events the next three are */
    struct flow_at asked;           /* the first bytes of the request; not set for a server's greeting */
    struct flow_at answered, last;  /* the first and the latest bytes of the answer */
    struct flow_at served;          /* the server's latest send; process 0: not seen */
    uint64_t abandoned;             /* ns: when the client closed the connection before the server did; or 0 */
    uint64_t connection;            /* 0: it was refused */
    uint32_t client, server;        /* processes; 0: not recorded */
    char address[FLOW_ADDRESS_MAX]; /* of the server */
    struct buffer request, answer;  /* their first bytes; a zero byte follows them unless they are empty */
};

/* Gets each exchange once: when the next request begins, when the connection is gone, or at `until`. */
struct exchange_listener {
    void (*see)(void *context, const struct exchange *x);
    void *context;
    struct flow_at until; /* process 0: the end of the run. The walk adds the time and the thread. */
    bool is_done;         /* The walk has got that far. */
    struct exchange_listener *next;
};

struct exchanges {
    struct exchange_listener *listener; /* a list; may be NULL */
    struct map talks, servers;
};

/* ---- The walk reports these. See struct flow_handler. ---- */

void exchanges_see_event(struct exchanges *all, const struct flow_at *at); /* before its effects; process 0: the end */
void exchanges_see_open(struct exchanges *all, const struct flow_end *end);
/* Returns the exchange of this end so far. */
const struct exchange *exchanges_see_bytes(struct exchanges *all, const struct flow_end *end, enum flow_way way,
                                           const uint8_t *data, size_t length, const struct flow_at *at);
void exchanges_see_refusal(struct exchanges *all, const char *address, const struct flow_at *at);
void exchanges_see_close(struct exchanges *all, const struct flow_end *end, const struct flow_at *at);
void exchanges_see_free(struct exchanges *all, const struct flow_connection *c);
void exchanges_fini(struct exchanges *all); /* after the walk has freed its connections */

#endif
