/* etcd: what its clients ask over gRPC, and raftpb in the calls of other programs that have etcd's Raft library, or
 * raft-rs. Sources: etcdserverpb/rpc.proto, mvccpb/kv.proto of etcd 3.4 to 3.6. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "protocol/adapters/etcd.h"
#include "protocol/map.h"
#include "util/alloc.h"

#define KEYS_MAX 256  /* of one transaction: etcd allows 128 operations, in each of two branches */
#define NESTED_MAX 8  /* transactions in transactions, messages in messages */
#define RANGES_MAX 64 /* of keys that were deleted at once */

struct bytes {
    const uint8_t *data;
    size_t length;
};

/* --- names and values --- */

/* A key that is too long for a message is told by its end and a digest: clients put what is common in front. */
static void key_text(struct bytes key, char out[48])
{
    if (key.length < 30) {
        entry_text(out, 48, key.data, key.length);
        return;
    }
    entry_text(out, 30, key.data + key.length - 29, 29);
    snprintf(out + strlen(out), 48 - strlen(out), "~%016" PRIx64, map_key(key.data, key.length));
}

static void request_name(const struct way *way, const struct http2_call *call, unsigned part, char out[48])
{
    const struct flow_connection *c = way->end ? way->end->connection : NULL;
    snprintf(out, 48, "%" PRIu64 ".%" PRIu32 ".%u", c ? c->id : 0, call->stream, part);
}

/* --- keys that were deleted by the range: what is read there says nothing about writes that were seen --- */

static bool is_in_range(const struct etcd_range *r, struct bytes key)
{
    uint64_t digest = map_key(key.data, key.length < r->common ? key.length : r->common);
    return key.length >= r->common && digest == r->prefix;
}

/* Only what the range's two ends have in common is kept of it: it may cover more keys than were deleted. */
static void range_deleted(struct etcd_ranges *all, struct bytes from, struct bytes to)
{
    size_t common = 0;
    while (common < from.length && common < to.length && from.data[common] == to.data[common])
        common++;
    struct etcd_range r = {.common = common, .prefix = map_key(from.data, common)};
    for (size_t i = 0; i < all->count; i++)
        if (all->range[i].common == r.common && all->range[i].prefix == r.prefix)
            return;
    if (all->count == RANGES_MAX)
        all->range[0] = (struct etcd_range){0}; /* everything */
    else
        all->range[all->count++] = r;
}

static bool was_deleted(const struct etcd_ranges *all, struct bytes key)
{
    for (size_t i = 0; i < all->count; i++)
        if (is_in_range(&all->range[i], key))
            return true;
    return false;
}

/* --- requests --- */

/* What a request does, remembered until its answer: call->memory. */
struct asked {
    bool read;
    unsigned writes; /* keys */
    char key[48];    /* of a read */
};

struct service {
    struct etcd_ranges *ranges;
    struct walk *walk;
    struct way *way;
    struct http2_call *call;
    const struct flow_at *at;
    size_t length;
    struct asked *asked;
};

static void tell(const struct service *s, struct raft_message *m, unsigned part)
{
    const char *slash = strrchr(s->call->path, '/');
    request_name(s->way, s->call, part, m->client.request);
    snprintf(m->name, sizeof m->name, "%s%s", slash + 1, s->call->answer ? "Response" : "");
    m->client.via_leader = true;
    walk_message(s->walk, s->way, s->at, m, s->length);
}

/* A value that goes with its lease may be gone later, and nobody asked for that. */
static void write_told(const struct service *s, struct bytes key, struct bytes value, bool certain)
{
    struct raft_message m = {.type = RAFT_CLIENT_REQUEST};
    if (s->asked->writes == KEYS_MAX)
        return;
    key_text(key, m.client.key);
    m.client.value = certain && value.data ? map_key(value.data, value.length) : 0;
    tell(s, &m, s->asked->writes++);
}

enum {
    KEY = 1,
    VALUE,
    LEASE,
    IGNORE_VALUE = 5,
    RANGE_END = 2,
    LIMIT,
    REVISION,
    SERIALIZABLE = 7,
    KEYS_ONLY,
    COUNT_ONLY
};

static void put(const struct service *s, const uint8_t *data, size_t length, bool certain)
{
    struct bytes key = {NULL, 0}, value = {(const uint8_t *)"", 0};
    for (struct pb b = pb_of(data, length); pb_next(&b);) {
        if (b.field == KEY && b.text)
            key = (struct bytes){b.data, b.length};
        if (b.field == VALUE && b.text)
            value = (struct bytes){b.data, b.length};
        if ((b.field == LEASE || b.field == IGNORE_VALUE) && b.value)
            certain = false;
    }
    if (key.data)
        write_told(s, key, value, certain);
}

static void delete_range(const struct service *s, const uint8_t *data, size_t length)
{
    struct bytes key, end;
    key.data = pb_find(data, length, KEY, &key.length);
    end.data = pb_find(data, length, RANGE_END, &end.length);
    if (key.data && end.data && end.length)
        range_deleted(s->ranges, key, end);
    else if (key.data)
        write_told(s, key, (struct bytes){NULL, 0}, false);
}

/* One key, as it is now: all else is not compared with what was written. */
static void range(const struct service *s, const uint8_t *data, size_t length)
{
    struct bytes key = {NULL, 0};
    bool plain = true;
    for (struct pb b = pb_of(data, length); pb_next(&b);) {
        if (b.field == KEY && b.text)
            key = (struct bytes){b.data, b.length};
        else
            plain &= b.field == LIMIT || !(b.text ? b.length : b.value);
    }
    struct raft_message m = {.type = RAFT_CLIENT_REQUEST, .client.read = true};
    if (!key.data || !plain || was_deleted(s->ranges, key))
        return;
    key_text(key, m.client.key);
    memcpy(s->asked->key, m.client.key, sizeof m.client.key);
    s->asked->read = true;
    tell(s, &m, 0);
}

/* TxnRequest {1: conditions, 2: what is done if they hold, 3: else}: {1: range, 2: put, 3: delete, 4: transaction}
 * each. */
static void txn(const struct service *s, const uint8_t *data, size_t length, unsigned depth)
{
    size_t size;
    bool conditions = pb_find(data, length, 1, &size) != NULL;
    for (struct pb b = pb_of(data, length); pb_next(&b);) {
        struct pb operation = pb_of(b.data, b.field == 2 || b.field == 3 ? b.length : 0);
        while (b.text && pb_next(&operation)) {
            if (operation.field == 2 && operation.text)
                put(s, operation.data, operation.length, !conditions && !depth);
            if (operation.field == 3 && operation.text)
                delete_range(s, operation.data, operation.length);
            if (operation.field == 4 && operation.text && depth < NESTED_MAX)
                txn(s, operation.data, operation.length, depth + 1);
        }
    }
}

/* RangeResponse {1: header, 2: pairs {1: key, 5: value}} */
static void answered(const struct service *s, const uint8_t *data, size_t length)
{
    struct raft_message m = {.type = RAFT_CLIENT_RESULT, .success = true};
    size_t size = 0;
    if (s->asked->read) {
        m.client.read = true;
        memcpy(m.client.key, s->asked->key, sizeof m.client.key);
        const uint8_t *pair = pb_find(data, length, 2, &size), *value = pair ? pb_find(pair, size, 5, &size) : NULL;
        m.client.value = pair ? map_key(value ? value : (const uint8_t *)"", value ? size : 0) : 0;
        tell(s, &m, 0);
    }
    for (unsigned i = 0; i < s->asked->writes; i++) {
        m = (struct raft_message){.type = RAFT_CLIENT_RESULT, .success = true};
        tell(s, &m, i);
    }
    s->asked->read = false;
    s->asked->writes = 0;
}

static bool key_value(const struct service *s, const uint8_t *data, size_t length)
{
    const char *method = strrchr(s->call->path, '/') + 1;
    if (s->call->answer)
        answered(s, data, length);
    else if (!strcmp(method, "Put"))
        put(s, data, length, true);
    else if (!strcmp(method, "DeleteRange"))
        delete_range(s, data, length);
    else if (!strcmp(method, "Range"))
        range(s, data, length);
    else if (!strcmp(method, "Txn"))
        txn(s, data, length, 0);
    return false; /* the method names the message */
}

/* --- raftpb in other programs --- */

/* A Message that says whose it is: two members, a type, and nothing that it cannot have. */
static bool is_message(const uint8_t *data, size_t length)
{
    uint64_t number[5] = {0};
    struct pb b = pb_of(data, length);
    while (pb_next(&b)) {
        if (b.field <= 12 && b.text != (b.field == 7 || b.field == 9 || b.field == 12))
            return false;
        if (b.field <= 4)
            number[b.field] = b.value;
    }
    return !b.bad && number[1] && number[2] && number[3] && number[2] != number[3] && number[4] &&
           etcd_message_name(number[1]);
}

/* Requests alone hold them: each message is an RPC of its own. It may stand deep in a message of the program's own, and
 * more than one. */
static unsigned messages_within(const struct service *s, const uint8_t *data, size_t length, unsigned depth,
                                char name[32])
{
    unsigned found = 0;
    struct raft_message m = {0};
    if (is_message(data, length)) {
        found = etcd_message(&m, data, length);
        if (found && s->way->direction == FLOW_SENT)
            walk_node(s->walk, &adapter_etcd, s->at, m.from);
        if (found)
            walk_message(s->walk, s->way, s->at, &m, s->length);
        snprintf(name, 32, "%s", m.name);
        message_entries_free(&m);
        return found;
    }
    for (struct pb b = pb_of(data, length); depth < NESTED_MAX && pb_next(&b);)
        if (b.text && b.length > 8)
            found += messages_within(s, b.data, b.length, depth + 1, name);
    return found;
}

bool etcd_call(void *state, struct walk *w, struct way *way, struct http2_call *call, const uint8_t *bytes,
               size_t length, const struct flow_at *at, char name[32])
{
    struct service s = {etcd_ranges(state), w, way, call, at, length, call->memory};
    if (strncmp(call->path, "/etcdserverpb.KV/", 17))
        return !call->answer && strcasestr(call->path, "raft") && messages_within(&s, bytes, length, 0, name);
    if (!s.asked && !(s.asked = call->memory = xcalloc(1, sizeof *s.asked)))
        return false;
    return key_value(&s, bytes, length);
}
