/* The messages of etcd's API (api/etcdserverpb/rpc.proto), as far as the workload uses them. Nothing is checked here.
 * If a request fails, it may still take effect. */
#ifndef DRD_ETCD_API_H
#define DRD_ETCD_API_H

#include "formats/protobuf.h"
#include "workload/etcd/grpc.h"
#include "workload/etcd/watcher.h"

#define CLIENT_PORT(node) ((uint16_t)(23790 + (node)))
#define PEER_PORT(node) (23800 + (node))
#define URL_FORMAT "http://127.0.0.1:%d"

/* etcd's own client recognizes errors by these texts too. */
#define ETCD_COMPACTED "etcdserver: mvcc: required revision has been compacted"
#define ETCD_FUTURE "etcdserver: mvcc: required revision is a future revision"
#define ETCD_NO_LEASE "etcdserver: requested lease not found"
#define ETCD_NO_SPACE "etcdserver: mvcc: database space exceeded"
#define ETCD_UNHEALTHY "etcdserver: unhealthy cluster"
#define ETCD_TOO_FEW "etcdserver: re-configuration failed due to not enough started members"

void etcd_pad_values(size_t bytes); /* before the first write */

/* ---- Keys. A set of keys in a request is one key, or neighbours. ---- */

struct read_request {
    unsigned keys;
    int64_t revision; /* 0: the current one */
    bool is_serializable;
};

struct write_request {
    unsigned keys;
    uint32_t value; /* 0: delete */
    int64_t lease;
};

/* It reads all keys, and if one field of `key` is as in `expected`, it writes and reads again. */
struct transaction {
    enum { COMPARE_VERSION, COMPARE_CREATED, COMPARE_MODIFIED, COMPARISONS } field;
    int key;
    struct item expected;
    struct write_request write[2];
};

struct outcome {
    int64_t revision;
    bool has_succeeded;
    struct keys before, after; /* without their revisions. Only a transaction has `after`. */
};

/* `current` gets the revision of the member's store. */
bool etcd_read(int node, const struct read_request *r, struct keys *read, int64_t *current, struct drd_error *e);
bool etcd_write(int node, const struct write_request *w, struct outcome *o, struct drd_error *e);
bool etcd_transact(int node, const struct transaction *t, struct outcome *o, struct drd_error *e);
/* Sends a request through the log that changes nothing. */
bool etcd_barrier(int node, int64_t *current, struct drd_error *e);
bool etcd_compact(int node, int64_t revision, bool waits, struct drd_error *e);

/* ---- Leases. Times are seconds, and 0 means that the lease does not exist. ---- */

bool etcd_lease_grant(int node, int64_t *lease, int64_t *seconds, struct drd_error *e);
bool etcd_lease_renew(int node, int64_t lease, int64_t *seconds, struct drd_error *e);
bool etcd_lease_revoke(int node, int64_t lease, struct drd_error *e);
bool etcd_lease_any(int node, int64_t *lease, struct drd_error *e); /* 0: the member has no lease */

/* ---- Members ---- */

struct roster {
    uint64_t id[WORKLOAD_NODES + 1]; /* by node; 0: it is no member */
    unsigned learners;               /* one bit for each node */
};

struct store_hash {
    uint64_t hash;
    int64_t compacted;
};

bool etcd_roster(int node, struct roster *r, struct drd_error *e); /* linearizable */
bool etcd_member_add(int node, int new_node, bool is_learner, struct drd_error *e);
bool etcd_member_remove(int node, uint64_t id, struct drd_error *e);
bool etcd_member_promote(int node, uint64_t id, struct drd_error *e);
bool etcd_leader(int node, uint64_t *id, struct drd_error *e);
bool etcd_move_leader(int node, uint64_t id, struct drd_error *e);
bool etcd_defragment(int node, struct drd_error *e);
bool etcd_hash(int node, int64_t revision, struct store_hash *h, struct drd_error *e);

/* ---- Watches ---- */

#define WATCH_ALL (-1) /* the id of a progress notification for all watches of a stream */

struct watch_response {
    int node;
    int64_t id, revision, compacted;
    bool is_created, is_canceled, has_events;
    struct pb rest; /* points into the message */
};

struct grpc *etcd_watch_open(int node, struct drd_error *e);
void etcd_watch_create(struct grpc *stream, int64_t id, const struct watcher *w);
void etcd_watch_ask_progress(struct grpc *stream);
struct watch_response etcd_watch_response(int node, const struct buffer *message);
/* Takes the events of the next revision. A key that comes twice begins another group. */
bool etcd_watch_events(struct watch_response *r, struct keys *events, struct keys *previous);

#endif
