/* etcd: what its clients ask over gRPC, and raftpb in the calls of other programs that have etcd's Raft library, or
 * raft-rs. Sources: etcdserverpb/rpc.proto, mvccpb/kv.proto of etcd 3.4 to 3.6. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "protocol/adapters/etcd.h"
#include "protocol/client.h"
#include "util/alloc.h"

#define PARTS_MAX 256 /* of one transaction: etcd allows 128 operations, in each of two branches */
#define NESTED_MAX 8  /* transactions in transactions, messages in messages */

/* Numbers of fields. */
enum { KEY = 1, RANGE_END = 2, RANGE_LIMIT = 3 };
enum { PUT_VALUE = 2, PUT_LEASE = 3, PUT_IGNORE_VALUE = 5, PUT_IGNORE_LEASE = 6 };
enum { TXN_COMPARE = 1, TXN_SUCCESS, TXN_FAILURE };
enum { OP_RANGE = 1, OP_PUT, OP_DELETE, OP_TXN };
enum { COMPARE_RESULT = 1, COMPARE_TARGET, COMPARE_KEY, COMPARE_VERSION, COMPARE_RANGE_END = 64 };
enum { TARGET_VERSION, TARGET_CREATE, TARGET_MOD, TARGET_VALUE }; /* its operand is field COMPARE_VERSION + target */
enum { HEADER = 1, HEADER_REVISION = 3, RANGE_PAIRS = 2, DELETE_COUNT = 2, TXN_SUCCEEDED = 2, TXN_RESPONSES = 3 };
enum { PAIR_MODIFIED = 3, PAIR_VALUE = 5, PAIR_LEASE = 6 };

struct bytes {
    const uint8_t *data;
    size_t length;
};

/* `data` is NULL if the field is missing. */
static struct bytes bytes_field(struct bytes message, uint32_t field)
{
    struct bytes found = {NULL, 0};
    found.data = pb_find(message.data, message.length, field, &found.length);
    return found.data ? found : (struct bytes){NULL, 0};
}

/* Protocol buffers leave out empty strings. */
static struct bytes string_field(struct bytes message, uint32_t field)
{
    struct bytes found = bytes_field(message, field);
    return found.data ? found : (struct bytes){(const uint8_t *)"", 0};
}

static uint64_t number_field(struct bytes message, uint32_t field)
{
    return pb_number(message.data, message.length, field);
}

/* --- range deletes --- */

static struct etcd_key key_start(struct bytes key)
{
    struct etcd_key start = {.length = (uint8_t)(key.length < sizeof start.data ? key.length : sizeof start.data)};
    memcpy(start.data, key.data, start.length);
    return start;
}

static int key_compare(const struct etcd_key *a, const struct etcd_key *b)
{
    int order = memcmp(a->data, b->data, a->length < b->length ? a->length : b->length);
    return order ? order : a->length - b->length;
}

static bool range_covers(const struct etcd_range *r, const struct etcd_key *key)
{
    bool is_endless = r->to.length == 1 && !r->to.data[0];
    return key_compare(&r->from, key) <= 0 && (is_endless || key_compare(key, &r->to) < 0);
}

/* NULL: it does not fit. */
static struct etcd_range *range_find(struct etcd_ranges *all, struct bytes from, struct bytes to)
{
    struct etcd_range wanted = {.from = key_start(from), .to = key_start(to)};
    for (struct etcd_range *r = all->range; r < all->range + all->count; r++) {
        if (!key_compare(&r->from, &wanted.from) && !key_compare(&r->to, &wanted.to))
            return r;
    }
    if (all->count == ETCD_RANGES_MAX || from.length > ETCD_BOUND_MAX || to.length > ETCD_BOUND_MAX) {
        all->has_others = true;
        return NULL;
    }
    all->range[all->count] = wanted;
    return &all->range[all->count++];
}

/* Concurrent deletes are ordered by revision. A later one counts even if its revision is lower: it may be that of
 * another cluster. */
static void range_answered(struct etcd_ranges *all, struct etcd_range *r, const struct client_operation *result)
{
    r->pending--;
    if (result->outcome == CLIENT_DONE && (result->revision > r->revision || result->range > r->numbered)) {
        r->revision = result->revision;
        r->number = result->range;
        r->numbered = all->numbered;
    }
}

/* Tells a result which range deletes may have removed its key. */
static void ranges_consult(const struct etcd_ranges *all, const struct etcd_key *key, struct client_operation *result)
{
    uint64_t latest = 0;
    result->may_be_deleted = all->has_others;
    for (const struct etcd_range *r = all->range; r < all->range + all->count; r++) {
        if (!range_covers(r, key))
            continue;
        result->may_be_deleted |= r->pending || r->revision > result->revision;
        if (r->revision > latest) {
            latest = r->revision;
            result->range = r->number;
        }
    }
}

/* --- requests --- */

/* Where an operation is in its call. */
struct place {
    uint32_t branch; /* TXN_SUCCESS or TXN_FAILURE; 0 outside of a transaction */
    uint32_t index;  /* in that branch */
    uint32_t depth;  /* of transactions within it */
};

/* One operation on a key or range. */
struct part {
    enum client_kind kind;
    struct place place;
    bool has_condition;
    struct etcd_key key;
    char key_text[48];
    struct etcd_range *range; /* of a range delete, at the server */
    uint64_t range_number;
};

/* A call from its request to its answer: call->memory. */
struct asked {
    unsigned compares;
    bool writes[TXN_FAILURE + 1]; /* by branch */
    unsigned parts;
    struct part part[];
};

struct service {
    struct etcd_ranges *ranges;
    struct walk *walk;
    struct way *way;
    struct http2_call *call;
    const struct flow_at *at;
    size_t length;
};

static bool is_at_server(const struct service *s)
{
    return s->way->direction == (s->call->answer ? FLOW_SENT : FLOW_RECEIVED);
}

static void tell(const struct service *s, struct raft_message *m, unsigned part)
{
    const struct flow_connection *c = s->way->end ? s->way->end->connection : NULL;
    snprintf(m->client.request, sizeof m->client.request, "%" PRIu64 ".%" PRIu32 ".%u", c ? c->id : 0, s->call->stream,
             part);
    snprintf(m->name, sizeof m->name, "%s%s", strrchr(s->call->path, '/') + 1, s->call->answer ? "Response" : "");
    m->client.via_leader = true;
    walk_message(s->walk, s->way, s->at, m, s->length);
}

/* Takes the first comparison that asks this key for equality with a value, a revision, or absence. */
static void condition_find(struct client_operation *op, struct bytes txn, struct bytes key)
{
    for (struct pb b = pb_of(txn.data, txn.length); pb_next(&b);) {
        struct bytes compare = {b.data, b.length};
        if (b.field != TXN_COMPARE || !b.text || number_field(compare, COMPARE_RESULT))
            continue;
        struct bytes compared = string_field(compare, COMPARE_KEY);
        bool is_same_key = compared.length == key.length && !memcmp(compared.data, key.data, key.length);
        uint64_t target = number_field(compare, COMPARE_TARGET);
        if (!is_same_key || target > TARGET_VALUE || bytes_field(compare, COMPARE_RANGE_END).length)
            continue;

        uint32_t operand = COMPARE_VERSION + (uint32_t)target;
        struct bytes value = string_field(compare, operand);
        if (target == TARGET_VALUE)
            client_expected_set(op, value.data, value.length);
        else if (!number_field(compare, operand))
            op->expected = CLIENT_VALUE_ABSENT;
        else if (target == TARGET_MOD)
            op->expected_revision = number_field(compare, operand);
        if (op->expected || op->expected_revision)
            return;
    }
}

/* A read of the current value of one key, which is promised to be linearizable. */
static bool is_plain_get(struct bytes request)
{
    for (struct pb b = pb_of(request.data, request.length); pb_next(&b);) {
        if (b.field != KEY && b.field != RANGE_LIMIT && (b.text ? b.length : b.value))
            return false;
    }
    return true;
}

/* The kind stays CLIENT_OTHER if the request is not checked. */
static void operation_decode(struct client_operation *op, uint32_t type, struct bytes request)
{
    if (type == OP_RANGE && is_plain_get(request)) {
        op->kind = CLIENT_GET;
        op->read = true;
    } else if (type == OP_DELETE) {
        op->kind = bytes_field(request, RANGE_END).length ? CLIENT_DELETE_RANGE : CLIENT_DELETE;
    } else if (type == OP_PUT) {
        struct bytes value = string_field(request, PUT_VALUE);
        op->kind = CLIENT_PUT;
        op->may_expire = number_field(request, PUT_LEASE) || number_field(request, PUT_IGNORE_LEASE);
        if (!number_field(request, PUT_IGNORE_VALUE))
            client_value_set(op, value.data, value.length);
    }
}

/* `txn` is the transaction whose comparisons must hold for it, if there is one. */
static void operation_asked(const struct service *s, uint32_t type, struct bytes request, struct place place,
                            struct bytes txn)
{
    struct asked *asked = s->call->memory;
    struct raft_message m = {.type = RAFT_CLIENT_REQUEST};
    struct client_operation *op = &m.client;
    struct bytes key = bytes_field(request, KEY);
    operation_decode(op, type, request);
    /* A read beside writes has their revision, and may have come before or after them. */
    bool is_beside_writes = op->read && (asked->writes[place.branch] || place.depth);
    if (!key.data || op->kind == CLIENT_OTHER || is_beside_writes || asked->parts == PARTS_MAX)
        return;

    client_key_set(op, key.data, key.length);
    if (op->kind == CLIENT_PUT || op->kind == CLIENT_DELETE)
        condition_find(op, txn, key);

    struct part part = {op->kind, place, op->expected || op->expected_revision, .key = key_start(key)};
    memcpy(part.key_text, op->key, sizeof part.key_text);
    if (op->kind == CLIENT_DELETE_RANGE && is_at_server(s)) {
        part.range = range_find(s->ranges, key, bytes_field(request, RANGE_END));
        part.range_number = op->range = ++s->ranges->numbered;
    }
    if (part.range)
        part.range->pending++;

    asked = s->call->memory = xrealloc(asked, sizeof *asked + (asked->parts + 1) * sizeof part);
    asked->part[asked->parts] = part;
    tell(s, &m, asked->parts++);
}

static void txn_survey(struct asked *asked, struct bytes txn)
{
    for (struct pb b = pb_of(txn.data, txn.length); pb_next(&b);) {
        asked->compares += b.field == TXN_COMPARE;
        if (b.text && (b.field == TXN_SUCCESS || b.field == TXN_FAILURE))
            asked->writes[b.field] |= !bytes_field((struct bytes){b.data, b.length}, OP_RANGE).data;
    }
}

/* `outer` is the place of a nested transaction. */
static void txn_asked(const struct service *s, struct bytes txn, struct place outer)
{
    uint32_t count[TXN_FAILURE + 1] = {0};
    for (struct pb b = pb_of(txn.data, txn.length); pb_next(&b);) {
        if (!b.text || (b.field != TXN_SUCCESS && b.field != TXN_FAILURE))
            continue;
        struct place place = outer.depth ? outer : (struct place){b.field, count[b.field]++, 0};
        struct pb op = pb_of(b.data, b.length);
        if (!pb_next(&op) || !op.text)
            continue;

        struct bytes request = {op.data, op.length};
        if (op.field != OP_TXN)
            operation_asked(s, op.field, request, place, b.field == TXN_SUCCESS ? txn : (struct bytes){NULL, 0});
        else if (place.depth++ < NESTED_MAX)
            txn_asked(s, request, place);
    }
}

/* --- results --- */

/* False: the response does not show what the operation did. */
static bool response_decode(struct client_operation *result, enum client_kind kind, struct bytes response)
{
    if (kind == CLIENT_PUT)
        return true;
    if (!response.data)
        return false;
    if (kind != CLIENT_GET) {
        result->outcome = number_field(response, DELETE_COUNT) ? CLIENT_DONE : CLIENT_UNCHANGED;
        return true;
    }

    struct bytes pair = bytes_field(response, RANGE_PAIRS);
    struct bytes value = string_field(pair, PAIR_VALUE);
    result->value = CLIENT_VALUE_ABSENT;
    if (pair.data)
        client_value_set(result, value.data, value.length);
    result->modified = number_field(pair, PAIR_MODIFIED);
    result->may_expire = number_field(pair, PAIR_LEASE) != 0;
    return true;
}

static struct bytes txn_response(struct bytes answer, uint32_t index)
{
    for (struct pb b = pb_of(answer.data, answer.length); pb_next(&b);) {
        struct pb op = pb_of(b.data, b.text ? b.length : 0);
        if (b.field == TXN_RESPONSES && !index-- && pb_next(&op) && op.text)
            return (struct bytes){op.data, op.length};
    }
    return (struct bytes){NULL, 0};
}

/* False: the outcome is not known, as in a nested transaction. */
static bool outcome_decode(struct client_operation *result, const struct asked *asked, const struct part *part,
                           struct bytes answer)
{
    if (!part->place.branch)
        return response_decode(result, part->kind, answer);

    uint32_t taken = number_field(answer, TXN_SUCCEEDED) ? TXN_SUCCESS : TXN_FAILURE;
    if (part->place.branch != taken) {
        /* Among several comparisons, it is not known which one was false. */
        bool shows_mismatch =
            part->has_condition && !part->place.depth && asked->compares == 1 && !asked->writes[taken];
        result->outcome = shows_mismatch ? CLIENT_UNCHANGED : CLIENT_REJECTED;
        return true;
    }
    if (part->place.depth || !response_decode(result, part->kind, txn_response(answer, part->place.index)))
        return false;
    if (part->has_condition && result->outcome == CLIENT_UNCHANGED) /* a delete whose condition held, of no key */
        result->outcome = CLIENT_REJECTED;
    return true;
}

static void answered(const struct service *s, struct bytes answer)
{
    struct asked *asked = s->call->memory;
    uint64_t revision = number_field(bytes_field(answer, HEADER), HEADER_REVISION);
    for (unsigned i = 0; i < asked->parts; i++) {
        const struct part *part = &asked->part[i];
        struct raft_message m = {.type = RAFT_CLIENT_RESULT};
        m.client = (struct client_operation){
            .read = part->kind == CLIENT_GET, .revision = revision, .range = part->range_number};
        if (!outcome_decode(&m.client, asked, part, answer))
            continue;

        m.success = m.client.outcome != CLIENT_REJECTED;
        memcpy(m.client.key, part->key_text, sizeof m.client.key);
        if (part->range)
            range_answered(s->ranges, part->range, &m.client);
        else if (part->kind != CLIENT_DELETE_RANGE && is_at_server(s))
            ranges_consult(s->ranges, &part->key, &m.client);
        tell(s, &m, i);
    }
    *asked = (struct asked){0};
}

static void key_value(const struct service *s, struct bytes message)
{
    const char *method = strrchr(s->call->path, '/') + 1;
    const struct place outside = {0};
    const struct bytes no_txn = {NULL, 0};
    if (s->call->answer) {
        answered(s, message);
    } else if (!strcmp(method, "Put")) {
        operation_asked(s, OP_PUT, message, outside, no_txn);
    } else if (!strcmp(method, "DeleteRange")) {
        operation_asked(s, OP_DELETE, message, outside, no_txn);
    } else if (!strcmp(method, "Range")) {
        operation_asked(s, OP_RANGE, message, outside, no_txn);
    } else if (!strcmp(method, "Txn")) {
        txn_survey(s->call->memory, message);
        txn_asked(s, message, outside);
    }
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
    struct service s = {etcd_ranges(state), w, way, call, at, length};
    if (strncmp(call->path, "/etcdserverpb.KV/", 17))
        return !call->answer && strcasestr(call->path, "raft") && messages_within(&s, bytes, length, 0, name);
    if (!call->memory)
        call->memory = xcalloc(1, sizeof(struct asked));
    key_value(&s, (struct bytes){bytes, length});
    return false; /* the method names the message */
}
