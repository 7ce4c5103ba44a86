/* The workload for nats-server with JetStream. It uses the documented JSON API and the monitoring port. The models
 * beside this file say which promises apply. */
#ifndef DRD_WORKLOAD_NATS_NATS_H
#define DRD_WORKLOAD_NATS_NATS_H

#include "util/json_read.h"
#include "workload/nats/ledger.h"
#include "workload/nats/wire.h"

#define NATS_MONITOR_PORT 8220      /* plus the number of the node */
#define NATS_RECOVERY (90 * SECOND) /* A cluster without faults gets this long for each step of its recovery. */
#define NATS_STREAMS 8
#define NATS_CONSUMERS 12

/* Error codes of the API */
enum { NATS_NO_CONSUMER = 10014, NATS_NO_STREAM = 10059, NATS_STORE_FAILED = 10077 };

/* A request without an answer may take effect at any later time. So a name that is in doubt is never used again. */
enum nats_existence { NATS_ABSENT, NATS_EXISTS, NATS_IN_DOUBT };

/* What streams and consumers have in common. Each configuration has its version as its description. */
struct nats_asset {
    char name[16];
    enum nats_existence existence;
    bool is_standing; /* Clients use it throughout, so the operator does not delete it. */
    unsigned version; /* the last one that was sent */
    unsigned acknowledged_version;
    uint64_t doubtful_versions; /* a bit for each one whose request failed */
};

enum nats_retention { NATS_LIMITS, NATS_INTEREST, NATS_WORK_QUEUE };

struct nats_stream {
    struct nats_asset asset;
    char prefix[16]; /* of its subjects */
    enum nats_retention retention;
    bool has_small_blocks;
    bool may_lack_peers;    /* The operator has tried to remove one. */
    bool may_become_single; /* A request to scale it to one replica has failed, but may still take effect. */
    uint64_t single_until;  /* It has had several replicas since then; UINT64_MAX: it may have only one. */
    struct nats_ledger ledger;
};

/* What a consumer's client has done with one sequence */
struct nats_receipt {
    uint64_t sequence;
    uint64_t pull, count; /* of the last delivery */
    bool is_ack_sent;
    uint64_t confirmed;  /* when the server first confirmed an ack; 0: never */
    uint64_t connection; /* on which it did */
    uint64_t outlived;   /* when that connection last counted in `seconds_outlived` */
    int seconds_outlived;
};

struct nats_consumer {
    struct nats_asset asset;
    struct nats_stream *stream;
    char filter[24]; /* a subject; "": all */
    uint64_t pulls;
    struct nats_receipt *receipt;
    size_t receipts;
};

struct nats {
    const struct workload_options *options;
    int replicas;                            /* of a new stream */
    int retired;                             /* the node that the operator has shut down for good; 0: none */
    const char *setting;                     /* as in struct promise */
    struct nats_stream stream[NATS_STREAMS]; /* The first is LOG, which every run has. */
    struct nats_consumer consumer[NATS_CONSUMERS];
    size_t streams, consumers;
};

/* One thread */
struct nats_client {
    struct nats *nats;
    struct nats_link link;
    struct nats_stream *stream;     /* on which it works, if any */
    struct nats_consumer *consumer; /* likewise */
    json_t *answer;                 /* the last one; it is valid until the next request */
    int code;                       /* of the error in that answer; 0: it has none, or none came */
};

/* ---- api.c ---- */

struct nats_client *nats_client_create(struct nats *n, struct chance *c);
/* Sleeps until the next half second. A request takes a few milliseconds, so requests seldom overlap by chance. */
void nats_rendezvous(void);
json_t *nats_json_load(const char *text, size_t size);
/* Sends a request whose answer is JSON. An answer with an error is a failure. */
bool nats_call(struct nats_client *k, const char *subject, const char *headers, const char *payload,
               struct drd_error *e);
/* The same for the subject $JS.API.FORMAT. It releases `body`, which may be NULL. */
bool nats_api(struct nats_client *k, json_t *body, struct drd_error *e, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
bool nats_stream_info(struct nats_client *k, const struct nats_stream *s, struct drd_error *e);
bool nats_consumer_info(struct nats_client *k, const struct nats_consumer *c, struct drd_error *e);

/* The servers of a stream or consumer, from its info. A set has bit N for node N. */
struct nats_group {
    int leader; /* 0: none */
    int size;   /* includes the peers that have no known name */
    unsigned members, current;
};
struct nats_group nats_group_of(const struct nats *n, const json_t *info);

/* ---- monitor.c: what one server says about itself ---- */

json_t *nats_monitor(int node, const char *path, struct drd_error *e); /* to release; NULL unless the status is 200 */
json_t *nats_view(int node, struct drd_error *e);                      /* its streams and consumers */
const json_t *nats_view_stream(const json_t *view, const struct nats_stream *s); /* NULL: it has none */
const json_t *nats_view_consumer(const json_t *view, const struct nats_consumer *c);

/* ---- servers.c ---- */

void nats_servers_start(struct nats *n, struct chance *c); /* waits until all answer, and sets n->setting */
bool nats_server_is_healthy(int node, struct drd_error *e);
bool nats_server_restart(int node, struct drd_error *e); /* gracefully; waits until it is healthy */

/* ---- assets.c ---- */

struct nats_stream *nats_stream_add(struct nats *n, const char *name, const char *prefix);
struct nats_consumer *nats_consumer_add(struct nats *n, struct nats_stream *s, const char *name);
bool nats_stream_create(struct nats_client *k, struct nats_stream *s, struct drd_error *e);
bool nats_stream_update(struct nats_client *k, struct nats_stream *s, int replicas, struct drd_error *e);
bool nats_consumer_put(struct nats_client *k, struct nats_consumer *c, struct drd_error *e); /* creates or updates */
bool nats_asset_may_have(const struct nats_asset *a, const json_t *info); /* the version that `info` shows */

/* ---- publishers.c ---- */

bool nats_publish(struct nats_client *k, struct nats_stream *s, struct drd_error *e); /* a new message */
void nats_publisher_step(void *client, struct chance *c);
void nats_bucket_step(void *client, struct chance *c);

/* ---- consumers.c ---- */

void nats_consumer_step(void *client, struct chance *c);
/* The consumer claims that the messages up to `sequence` are acknowledged. */
void nats_consumer_check_floor(const struct nats_consumer *c, uint64_t sequence, int node);
void nats_consumer_drain(struct nats_client *k, struct nats_consumer *c);

/* The servers that claim to lead a consumer */
struct nats_leaders {
    int leader; /* 0: none */
    int other;  /* of two, the one that fewer servers follow; otherwise 0 */
    /* " (Raft group ID)" or "". The servers' logs and directories use this id instead of the consumer's name. */
    char group[64];
};
struct nats_leaders nats_consumer_leaders(const struct nats *n, const struct nats_consumer *c); /* asks all servers */

/* ---- replicas.c ---- */

void nats_audit_step(void *client, struct chance *c); /* checks what holds even during faults */
/* Checks the copies on these nodes. Returns the nodes that it could not read, and then fills `e`. */
unsigned nats_replicas_read(struct nats_client *k, struct nats_stream *s, unsigned nodes, struct drd_error *e);

/* ---- actions.c ---- */

void nats_operate(struct nats *n, struct chance *c, uint64_t end);

/* ---- recovery.c ---- */

void nats_recovery_check(struct nats_client *k); /* after the last fault */

#endif
