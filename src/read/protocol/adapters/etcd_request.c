/* etcd: the request in a log entry. Sources: etcdserverpb/raft_internal.proto and rpc.proto. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "protocol/adapters/etcd.h"
#include "protocol/database.h"
#include "util/text.h"

#define PART_SHOWN 100
#define TXN_DEPTH 8

/* The fields of InternalRaftRequest */
enum {
    RANGE = 3,
    PUT,
    DELETE,
    TXN,
    COMPACT,
    LEASE_GRANT,
    LEASE_REVOKE,
    HEADER = 100,
    CLUSTER_VERSION = 1300, /* from 3.6 on */
    MEMBER_ATTRIBUTES,
};

/* What follows the words. Passwords are never shown. */
enum operand { NOTHING, KEY, KEY_VALUE, FIRST_CHANGE, NAME, MEMBER_NAME, NUMBER, LEASE, GRANTED_LEASE };

static const struct operation {
    uint32_t field;
    enum operand operand;
    const char *words;
} operations[] = {
    {PUT, KEY_VALUE, ""},
    {RANGE, KEY, "range "},
    {DELETE, KEY, "delete "},
    {TXN, FIRST_CHANGE, "txn"},
    {COMPACT, NUMBER, "compact "},
    {LEASE_GRANT, GRANTED_LEASE, "lease grant "},
    {LEASE_REVOKE, LEASE, "lease revoke "},
    {10, NOTHING, "alarm"},
    {11, NOTHING, "lease checkpoint"},
    {1000, NOTHING, "auth enable"},
    {1011, NOTHING, "auth disable"},
    {1012, NAME, "authenticate "},
    {1013, NOTHING, "auth status"},
    {1100, NAME, "user add "},
    {1101, NAME, "user delete "},
    {1102, NAME, "user get "},
    {1103, NAME, "user passwd "},
    {1104, NAME, "user grant-role "},
    {1105, NAME, "user revoke-role "},
    {1106, NOTHING, "user list"},
    {1107, NOTHING, "role list"},
    {1200, NAME, "role add "},
    {1201, NAME, "role delete "},
    {1202, NAME, "role get "},
    {1203, NAME, "role grant-permission "},
    {1204, NAME, "role revoke-permission "},
    {CLUSTER_VERSION, NAME, "cluster version "},
    {MEMBER_ATTRIBUTES, MEMBER_NAME, "member "},
    {1302, NOTHING, "downgrade"},
};

/* ---- the changes that it asks for ---- */

struct visitor {
    database_change_fn fn;
    void *context;
};

/* PutRequest is {1: key, 2: value, 3: lease, 5: keep the value}, and DeleteRangeRequest {1: key, 2: end}. */
static void change_visit(const struct visitor *v, const struct pb *request, bool is_put, bool is_conditional)
{
    struct database_change change = {.is_conditional = is_conditional};
    size_t length = 0;
    const uint8_t *second = pb_find(request->data, request->length, 2, &length);
    change.key = pb_find(request->data, request->length, 1, &change.key_length);
    if (is_put) {
        change.value = second ? second : (const uint8_t *)"";
        change.value_length = second ? length : 0;
        change.lease = pb_number(request->data, request->length, 3);
    } else if (second && length) {
        change.range_end = second;
        change.range_end_length = length;
    }
    if (change.key && !(is_put && pb_number(request->data, request->length, 5)))
        v->fn(v->context, &change);
}

/* TxnRequest is {1: conditions, 2: operations on success, 3: on failure}. An operation is {2: put, 3: delete, 4: txn}.
 */
static void txn_visit(const struct visitor *v, const struct pb *txn, unsigned depth)
{
    size_t length;
    const bool is_conditional = depth || pb_find(txn->data, txn->length, 1, &length);
    for (struct pb branch = pb_of(txn->data, txn->length); depth < TXN_DEPTH && pb_next(&branch);) {
        struct pb op = pb_of(branch.data, branch.length);
        const bool may_run = branch.field == 2 || (branch.field == 3 && is_conditional);
        if (!branch.text || !may_run || !pb_next(&op) || !op.text)
            continue;
        if (op.field == 2 || op.field == 3)
            change_visit(v, &op, op.field == 2, is_conditional);
        else if (op.field == 4)
            txn_visit(v, &op, depth + 1);
    }
}

/* Up to 3.5, the members' own affairs are Requests of the old API: {1: id, 2: method, 3: path, 4: value, 5: a flag}. */
static bool is_old_request(const uint8_t *data, size_t length)
{
    bool has_path = false;
    for (struct pb b = pb_of(data, length); pb_next(&b);) {
        if (b.field == 5 && !b.text && has_path)
            return true;
        has_path |= b.field == 3 && b.text;
    }
    return false;
}

void etcd_request_changes(const void *entry, database_change_fn fn, void *context)
{
    const struct pb *whole = entry;
    const struct visitor v = {fn, context};
    size_t length = 0;
    const uint8_t *data = pb_find(whole->at, (size_t)(whole->end - whole->at), 4, &length);
    if (!data || is_old_request(data, length))
        return;

    for (struct pb b = pb_of(data, length); pb_next(&b);) {
        if (b.text && (b.field == PUT || b.field == DELETE))
            change_visit(&v, &b, b.field == PUT, false);
        else if (b.text && b.field == TXN)
            txn_visit(&v, &b, 0);
        else if (b.text && b.field == LEASE_REVOKE)
            fn(context, &(struct database_change){.lease = pb_number(b.data, b.length, 1)});
    }
}

/* ---- its text ---- */

struct line {
    char text[3 * PART_SHOWN];
    bool has_change;
};

static void part_add(struct line *line, const char *words, const uint8_t *bytes, size_t length)
{
    text_appendf(line->text, sizeof line->text, "%s%.*s", words, bytes ? (int)MIN(length, PART_SHOWN) : 0,
                 bytes ? (const char *)bytes : "");
}

static void field_add(struct line *line, const char *words, const uint8_t *data, size_t size, uint32_t field)
{
    size_t length = 0;
    const uint8_t *bytes = pb_find(data, size, field, &length);
    part_add(line, words, bytes, length);
}

static void first_change_add(void *context, const struct database_change *change)
{
    struct line *line = context;
    if (!line->has_change)
        part_add(line, change->value ? " put " : " delete ", change->key, change->key_length);
    line->has_change = true;
}

static void operation_add(struct line *line, const struct operation *op, const struct pb *b)
{
    size_t length = 0;
    const uint8_t *attributes;
    switch (op->operand) {
    case NOTHING: part_add(line, op->words, NULL, 0); break;
    case KEY:
    case NAME: field_add(line, op->words, b->data, b->length, 1); break;
    case KEY_VALUE:
        field_add(line, op->words, b->data, b->length, 1);
        field_add(line, "=", b->data, b->length, 2);
        break;
    case FIRST_CHANGE:
        part_add(line, op->words, NULL, 0);
        txn_visit(&(struct visitor){first_change_add, line}, b, 0);
        break;
    case MEMBER_NAME:
        attributes = pb_find(b->data, b->length, 2, &length);
        field_add(line, op->words, attributes, attributes ? length : 0, 1);
        break;
    case NUMBER:
        snprintf(line->text, sizeof line->text, "%s%" PRIu64, op->words, pb_number(b->data, b->length, 1));
        break;
    case LEASE:
    case GRANTED_LEASE:
        snprintf(line->text, sizeof line->text, "%s%016" PRIx64, op->words,
                 pb_number(b->data, b->length, op->operand == LEASE ? 1 : 2));
        break;
    }
}

static const struct operation *operation_of(const struct pb *b)
{
    for (size_t i = 0; b->text && i < sizeof operations / sizeof *operations; i++) {
        if (operations[i].field == b->field)
            return &operations[i];
    }
    return NULL;
}

void etcd_request_text(const uint8_t *data, size_t length, char *out, size_t size)
{
    struct line line;
    *line.text = '\0';
    line.has_change = false;
    if (is_old_request(data, length)) {
        field_add(&line, "", data, length, 3);
        field_add(&line, "=", data, length, 4);
    }

    uint32_t unknown = 0;
    bool has_header = false;
    struct pb b = pb_of(data, length);
    while (!*line.text && pb_next(&b)) {
        const struct operation *op = operation_of(&b);
        if (op)
            operation_add(&line, op, &b);
        else if (b.text && b.field == HEADER)
            has_header = true;
        else if (b.text)
            unknown = b.field;
    }
    if (!*line.text && has_header && unknown && !b.bad)
        snprintf(line.text, sizeof line.text, "request of type %" PRIu32, unknown);
    if (*line.text)
        entry_text(out, size, line.text, strlen(line.text));
}
