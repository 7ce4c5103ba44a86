/* How long servers took to answer, by kind of request. This needs no adapter: a request is a call of HTTP/2, or the
 * bytes that a client sent before the server sent any. Either end of a connection may be unrecorded.
 *
 * Memory is bounded: a kind keeps a histogram and its longest requests. */
#ifndef DRD_REQUESTS_LATENCY_H
#define DRD_REQUESTS_LATENCY_H

#include "flow/flow.h"
#include "util/map.h"

#define LATENCY_LONGEST 4
#define LATENCY_BUCKETS 96
#define LATENCY_TEXT 72
#define LATENCY_SERVERS 16
#define LATENCY_PATTERN 12

struct http2_frame;

enum latency_form {
    LATENCY_HTTP, /* gRPC too. Only this form is sure to have an answer for each request. */
    LATENCY_LINES,
    LATENCY_BINARY,
};

struct latency_request {
    uint32_t client, server; /* processes; 0: not recorded */
    uint64_t from, until;    /* ns: until the answer began, the connection was closed, or the run ended */
    struct flow_at at;       /* the answer; without one, the request */
    bool is_answered;
    bool is_failed;                       /* The answer is an error of the server. */
    bool is_warm;                         /* Its server had answered this kind before. */
    uint64_t earlier, earlier_unanswered; /* requests of its kind that had succeeded, or had got no answer */
    char text[LATENCY_TEXT];              /* "POST /kv/put"; LATENCY_BINARY: its longest word, or "" */
    char address[LATENCY_TEXT];           /* of the server */
};

struct latency_kind {
    enum latency_form form;
    bool is_of_peer;                                 /* The client is a server too. */
    bool is_wait_by_name;                            /* Its path or its parameters ask the server to wait. */
    uint64_t answered, failed, unanswered;           /* `failed` is a part of `answered` */
    uint64_t histogram[LATENCY_BUCKETS];             /* of the answered requests */
    struct latency_request longest[LATENCY_LONGEST]; /* the longest first */
    size_t kept;

    /* Only for the reader. */
    uint64_t key;
    uint8_t pattern[LATENCY_PATTERN];
    struct latency_warm {
        uint32_t server;
        uint64_t since;
    } warm[LATENCY_SERVERS];
    size_t warms;
};

struct latencies {
    uint64_t end;   /* ns, set by the caller: the end of the run */
    uint64_t until; /* likewise: later requests are skipped */
    struct latency_kind **kind;
    size_t kinds;

    /* Only for the reader. */
    struct map by_key, talks, servers, addresses;
    struct latency_talk *current; /* of the latest content */
    struct flow_at now;
    uint64_t overflows;
};

void latencies_fini(struct latencies *all);

static inline uint64_t latency_duration(const struct latency_request *r)
{
    return r->until > r->from ? r->until - r->from : 0;
}

/* Half of the answered requests took at most this long. */
uint64_t latency_median(const struct latency_kind *kind);
/* The number of answered requests that are known to have taken at least this long. */
uint64_t latency_count_above(const struct latency_kind *kind, uint64_t duration);

/* ---- A walk reports these. See struct walk_listener. ---- */

void latencies_see_open(struct latencies *all, const struct flow_end *end);
void latencies_see_content(struct latencies *all, const struct flow_end *end, enum flow_way way, uint64_t offset,
                           const uint8_t *data, size_t length, const struct flow_at *at);
void latencies_see_frame(struct latencies *all, const struct flow_end *end, enum flow_way way,
                         const struct http2_frame *frame, const struct flow_at *at);
void latencies_see_raft(struct latencies *all, uint32_t process, uint64_t sequence); /* an RPC, at this event */
void latencies_see_close(struct latencies *all, const struct flow_end *end, const struct flow_at *at);
void latencies_see_free(struct latencies *all, const struct flow_connection *c);

#endif
