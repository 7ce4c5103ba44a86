/* The numbers in this file are the field numbers of rpc.proto and kv.proto. */
#include "workload/etcd/api.h"

#include <stdlib.h>

#include "util/text.h"

#define PATIENCE SECOND            /* of a client, which then tries another member */
#define LONG_PATIENCE (3 * SECOND) /* of the operator */
#define PADDING_MOST 4096

static size_t padding;

void etcd_pad_values(size_t bytes)
{
    padding = bytes < PADDING_MOST ? bytes : PADDING_MOST;
}

static size_t value_bytes(uint32_t value, char out[VALUE_NAME_SIZE + PADDING_MOST])
{
    const size_t length = strlen(mvcc_value_name(value, out));
    memset(out + length, '.', padding);
    return length + padding;
}

/* ---- Writing messages ---- */

static void varint_add(struct buffer *b, uint64_t n)
{
    do {
        buffer_add(b, &(uint8_t){(uint8_t)((n & 0x7f) | (n > 0x7f ? 0x80 : 0))}, 1);
        n >>= 7;
    } while (n);
}

static void number_add(struct buffer *b, unsigned field, int64_t n)
{
    varint_add(b, field << 3);
    varint_add(b, (uint64_t)n);
}

static void bytes_add(struct buffer *b, unsigned field, const void *data, size_t length)
{
    varint_add(b, field << 3 | 2);
    varint_add(b, length);
    if (length)
        buffer_add(b, data, length);
}

/* Frees `inner`, as all functions here do that take a buffer by value. */
static void message_add(struct buffer *b, unsigned field, struct buffer inner)
{
    bytes_add(b, field, inner.data, inner.length);
    free(inner.data);
}

static struct buffer wrapped(unsigned field, struct buffer inner)
{
    struct buffer b = {0};
    message_add(&b, field, inner);
    return b;
}

static struct buffer with_number(int64_t n)
{
    struct buffer b = {0};
    number_add(&b, 1, n);
    return b;
}

static void key_add(struct buffer *b, unsigned field, int key)
{
    bytes_add(b, field, (char[]){'k', (char)('0' + key)}, 2);
}

static struct buffer with_keys(unsigned keys)
{
    struct buffer b = {0};
    const int first = __builtin_ctz(keys), count = __builtin_popcount(keys);
    key_add(&b, 1, first);
    if (count > 1)
        key_add(&b, 2, first + count);
    return b;
}

static struct buffer with_write(const struct write_request *w)
{
    struct buffer b = with_keys(w->keys);
    if (w->value) {
        char bytes[VALUE_NAME_SIZE + PADDING_MOST];
        bytes_add(&b, 2, bytes, value_bytes(w->value, bytes));
        number_add(&b, 3, w->lease);
    }
    number_add(&b, w->value ? 4 : 3, true); /* prev_kv */
    return b;
}

/* ---- Reading messages ---- */

static bool field_next(struct pb *b, unsigned field)
{
    while (pb_next(b))
        if (b->field == field)
            return true;
    return false;
}

static int64_t number_of(struct pb b, unsigned field)
{
    return field_next(&b, field) && !b.text ? (int64_t)b.value : 0;
}

static struct pb inside(const struct pb *b)
{
    return b->text ? pb_of(b->data, b->length) : pb_of(NULL, 0);
}

static struct pb message_of(struct pb b, unsigned field)
{
    return field_next(&b, field) ? inside(&b) : pb_of(NULL, 0);
}

static bool bytes_are(struct pb b, const char *bytes, size_t length)
{
    return (size_t)(b.end - b.at) == length && !memcmp(b.at, bytes, length);
}

static int64_t revision_of(struct pb answer)
{
    return number_of(message_of(answer, 1), 3);
}

static int key_of(int node, struct pb kv)
{
    const struct pb name = message_of(kv, 1);
    for (int key = 0; key < KEYS; key++)
        if (bytes_are(name, (char[]){'k', (char)('0' + key)}, 2))
            return key;
    char quoted[TEXT_MAX];
    workload_broken(&(struct promise){.name = "invented_data", .node = node},
                    "n%d returned the key %s, which no client wrote", node,
                    text_quote(name.at, (size_t)(name.end - name.at), quoted, sizeof quoted));
}

static uint32_t value_of(struct pb bytes)
{
    char expected[VALUE_NAME_SIZE + PADDING_MOST];
    uint32_t value = 0;
    for (const uint8_t *at = bytes.at; at != bytes.end && *at != '.'; at++)
        if (*at >= '0' && *at <= '9')
            value = value * 10 + (uint32_t)(*at - '0');
    return value && bytes_are(bytes, expected, value_bytes(value, expected)) ? value : VALUE_FOREIGN;
}

static void item_read(int node, struct pb kv, struct keys *to)
{
    const int key = key_of(node, kv);
    to->set |= 1u << key;
    to->item[key] = (struct item){.created = number_of(kv, 2),
                                  .modified = number_of(kv, 3),
                                  .version = number_of(kv, 4),
                                  .value = value_of(message_of(kv, 5)),
                                  .lease = number_of(kv, 6)};
}

static struct keys items_of(int node, struct pb b, unsigned field, unsigned asked)
{
    struct keys found = {.set = asked};
    while (field_next(&b, field))
        item_read(node, inside(&b), &found);
    return found;
}

/* `answer` is valid until the thread's next call. */
static bool call(int node, const char *method, struct buffer request, uint64_t patience, struct pb *answer,
                 struct drd_error *e)
{
    static _Thread_local struct buffer received;
    char path[64];
    snprintf(path, sizeof path, "/etcdserverpb.%s", method);
    received.length = 0;
    const bool is_answered = grpc_call(CLIENT_PORT(node), path, &request, &received, workload_now() + patience, e);
    free(request.data);
    if (answer)
        *answer = pb_of(received.data, received.length);
    return is_answered;
}

/* ---- Keys ---- */

bool etcd_read(int node, const struct read_request *r, struct keys *read, int64_t *current, struct drd_error *e)
{
    struct buffer request = with_keys(r->keys);
    number_add(&request, 4, r->revision);
    number_add(&request, 7, r->is_serializable);
    struct pb answer;
    if (!call(node, "KV/Range", request, PATIENCE, &answer, e))
        return false;
    *current = revision_of(answer);
    *read = items_of(node, answer, 2, r->keys);
    read->revision = r->revision ? r->revision : *current;
    return true;
}

bool etcd_write(int node, const struct write_request *w, struct outcome *o, struct drd_error *e)
{
    struct pb answer;
    if (!call(node, w->value ? "KV/Put" : "KV/DeleteRange", with_write(w), PATIENCE, &answer, e))
        return false;
    *o = (struct outcome){.revision = revision_of(answer),
                          .has_succeeded = true,
                          .before = items_of(node, answer, w->value ? 2 : 3, w->keys)};
    return true;
}

bool etcd_transact(int node, const struct transaction *t, struct outcome *o, struct drd_error *e)
{
    const int64_t expected[COMPARISONS] = {t->expected.version, t->expected.created, t->expected.modified};
    struct buffer comparison = {0};
    number_add(&comparison, 2, t->field);
    key_add(&comparison, 3, t->key);
    number_add(&comparison, 4 + t->field, expected[t->field]);

    struct buffer request = wrapped(1, comparison);
    message_add(&request, 2, wrapped(1, with_keys(ALL_KEYS)));
    for (size_t i = 0; i < sizeof t->write / sizeof *t->write; i++)
        message_add(&request, 2, wrapped(t->write[i].value ? 2 : 3, with_write(&t->write[i])));
    message_add(&request, 2, wrapped(1, with_keys(ALL_KEYS)));
    message_add(&request, 3, wrapped(1, with_keys(ALL_KEYS)));

    struct pb answer;
    if (!call(node, "KV/Txn", request, PATIENCE, &answer, e))
        return false;
    *o = (struct outcome){.revision = revision_of(answer), .has_succeeded = number_of(answer, 2)};
    for (bool is_first = true; field_next(&answer, 3); is_first = false) {
        o->after = items_of(node, message_of(inside(&answer), 1), 2, ALL_KEYS);
        if (is_first)
            o->before = o->after;
    }
    return true;
}

bool etcd_barrier(int node, int64_t *current, struct drd_error *e)
{
    struct pb answer;
    const bool is_answered = call(node, "KV/DeleteRange", with_keys(1u << KEYS), PATIENCE, &answer, e);
    *current = revision_of(answer);
    return is_answered;
}

bool etcd_compact(int node, int64_t revision, bool waits, struct drd_error *e)
{
    struct buffer request = with_number(revision);
    number_add(&request, 2, waits);
    return call(node, "KV/Compact", request, LONG_PATIENCE, NULL, e);
}

/* ---- Leases ---- */

bool etcd_lease_grant(int node, int64_t *lease, int64_t *seconds, struct drd_error *e)
{
    struct pb answer;
    const bool is_answered = call(node, "Lease/LeaseGrant", with_number(*seconds), PATIENCE, &answer, e);
    *lease = number_of(answer, 2);
    *seconds = number_of(answer, 3);
    return is_answered;
}

bool etcd_lease_renew(int node, int64_t lease, int64_t *seconds, struct drd_error *e)
{
    struct pb answer;
    const bool is_answered = call(node, "Lease/LeaseKeepAlive", with_number(lease), PATIENCE, &answer, e);
    *seconds = number_of(answer, 3);
    return is_answered;
}

bool etcd_lease_revoke(int node, int64_t lease, struct drd_error *e)
{
    return call(node, "Lease/LeaseRevoke", with_number(lease), PATIENCE, NULL, e);
}

bool etcd_lease_any(int node, int64_t *lease, struct drd_error *e)
{
    struct pb answer;
    const bool is_answered = call(node, "Lease/LeaseLeases", (struct buffer){0}, PATIENCE, &answer, e);
    *lease = number_of(message_of(answer, 2), 1);
    return is_answered;
}

/* ---- Members ---- */

static size_t peer_url(int node, char out[TEXT_MAX])
{
    return (size_t)snprintf(out, TEXT_MAX, URL_FORMAT, PEER_PORT(node));
}

/* etcd 3.4 lists members only from its local state, so a read brings that up to date. */
bool etcd_roster(int node, struct roster *r, struct drd_error *e)
{
    struct pb answer;
    if (!call(node, "KV/Range", with_keys(1u << KEYS), PATIENCE, NULL, e) ||
        !call(node, "Cluster/MemberList", (struct buffer){0}, PATIENCE, &answer, e))
        return false;
    *r = (struct roster){0};
    while (field_next(&answer, 2)) {
        const struct pb member = inside(&answer);
        for (int n = 1; n <= WORKLOAD_NODES; n++) {
            char url[TEXT_MAX];
            if (!bytes_are(message_of(member, 3), url, peer_url(n, url)))
                continue;
            r->id[n] = (uint64_t)number_of(member, 1);
            r->learners |= number_of(member, 5) ? 1u << n : 0;
        }
    }
    return true;
}

bool etcd_member_add(int node, int new_node, bool is_learner, struct drd_error *e)
{
    char url[TEXT_MAX];
    struct buffer request = {0};
    bytes_add(&request, 1, url, peer_url(new_node, url));
    number_add(&request, 2, is_learner);
    return call(node, "Cluster/MemberAdd", request, LONG_PATIENCE, NULL, e);
}

bool etcd_member_remove(int node, uint64_t id, struct drd_error *e)
{
    return call(node, "Cluster/MemberRemove", with_number((int64_t)id), LONG_PATIENCE, NULL, e);
}

bool etcd_member_promote(int node, uint64_t id, struct drd_error *e)
{
    return call(node, "Cluster/MemberPromote", with_number((int64_t)id), LONG_PATIENCE, NULL, e);
}

bool etcd_leader(int node, uint64_t *id, struct drd_error *e)
{
    struct pb answer;
    const bool is_answered = call(node, "Maintenance/Status", (struct buffer){0}, PATIENCE, &answer, e);
    *id = (uint64_t)number_of(answer, 4);
    return is_answered;
}

bool etcd_move_leader(int node, uint64_t id, struct drd_error *e)
{
    return call(node, "Maintenance/MoveLeader", with_number((int64_t)id), LONG_PATIENCE, NULL, e);
}

bool etcd_defragment(int node, struct drd_error *e)
{
    return call(node, "Maintenance/Defragment", (struct buffer){0}, LONG_PATIENCE, NULL, e);
}

bool etcd_hash(int node, int64_t revision, struct store_hash *h, struct drd_error *e)
{
    struct pb answer;
    const bool is_answered = call(node, "Maintenance/HashKV", with_number(revision), PATIENCE, &answer, e);
    *h = (struct store_hash){.hash = (uint64_t)number_of(answer, 2), .compacted = number_of(answer, 3)};
    return is_answered;
}

/* ---- Watches ---- */

struct grpc *etcd_watch_open(int node, struct drd_error *e)
{
    return grpc_open(CLIENT_PORT(node), "/etcdserverpb.Watch/Watch", workload_now() + PATIENCE, e);
}

static void watch_send(struct grpc *stream, struct buffer request)
{
    grpc_send(stream, &request);
    free(request.data);
}

void etcd_watch_create(struct grpc *stream, int64_t id, const struct watcher *w)
{
    struct buffer request = with_keys(w->keys);
    number_add(&request, 3, w->start);
    number_add(&request, 4, w->wants_progress);
    if (w->filter)
        number_add(&request, 5, w->filter == SKIPS_DELETES);
    number_add(&request, 6, w->wants_previous);
    number_add(&request, 7, id);
    watch_send(stream, wrapped(1, request));
}

void etcd_watch_ask_progress(struct grpc *stream)
{
    watch_send(stream, wrapped(3, (struct buffer){0}));
}

struct watch_response etcd_watch_response(int node, const struct buffer *message)
{
    const struct pb b = pb_of(message->data, message->length);
    struct pb events = b;
    return (struct watch_response){.node = node,
                                   .revision = revision_of(b),
                                   .id = number_of(b, 2),
                                   .is_created = number_of(b, 3),
                                   .is_canceled = number_of(b, 4),
                                   .compacted = number_of(b, 5),
                                   .has_events = field_next(&events, 11),
                                   .rest = b};
}

bool etcd_watch_events(struct watch_response *r, struct keys *events, struct keys *previous)
{
    *events = *previous = (struct keys){0};
    for (struct pb ahead = r->rest; field_next(&ahead, 11); r->rest = ahead) {
        const struct pb event = inside(&ahead), kv = message_of(event, 2), old = message_of(event, 3);
        const int key = key_of(r->node, kv);
        const int64_t revision = number_of(kv, 3);
        if (events->set && (revision != events->revision || (events->set >> key & 1)))
            break;
        events->revision = revision;
        previous->revision = revision - 1;
        events->set |= 1u << key;
        if (!number_of(event, 1)) /* not a delete */
            item_read(r->node, kv, events);
        if (old.at != old.end)
            item_read(r->node, old, previous);
    }
    return events->set;
}
