#include "history/table.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

/* The first byte of an operation: its kind in two bits, and these. */
enum { KIND_BITS = 3, MAY_EXPIRE = 4, HAS_SAW = 8, HAS_WROTE = 16, HAS_POSITION = 32, HAS_SAW_POSITION = 64 };

#define PACKED_MOST (1 + 3 * 8 + 4 * 10)

static uint8_t *digest_pack(uint8_t *out, uint64_t digest)
{
    memcpy(out, &digest, sizeof digest);
    return out + sizeof digest;
}

static uint64_t digest_unpack(const uint8_t **in)
{
    uint64_t digest;
    memcpy(&digest, *in, sizeof digest);
    *in += sizeof digest;
    return digest;
}

/* The sign goes into the lowest bit, and then seven bits go into each byte. */
static uint8_t *difference_pack(uint8_t *out, uint64_t number, uint64_t base)
{
    uint64_t difference = number - base;
    uint64_t bits = difference >> 63 ? ~(difference << 1) : difference << 1;
    for (; bits >= 0x80; bits >>= 7)
        *out++ = (uint8_t)(bits | 0x80);
    *out++ = (uint8_t)bits;
    return out;
}

static uint64_t difference_unpack(const uint8_t **in, uint64_t base)
{
    uint64_t bits = 0;
    unsigned shift = 0;
    for (; **in & 0x80; shift += 7)
        bits |= (uint64_t)(*(*in)++ & 0x7f) << shift;
    bits |= (uint64_t)*(*in)++ << shift;
    return base + (bits & 1 ? ~(bits >> 1) : bits >> 1);
}

void history_table_add(struct history_table *t, const struct history_op *op)
{
    struct history_bucket *b = &t->bucket[op->key % HISTORY_BUCKETS];
    uint8_t packed[PACKED_MOST] = {(uint8_t)(op->kind | (op->may_expire ? MAY_EXPIRE : 0))};
    uint8_t *out = digest_pack(packed + 1, op->key);
    out = difference_pack(out, op->call, b->last_call);
    out = difference_pack(out, op->answer, op->call);
    b->last_call = op->call;

    if (op->saw) {
        packed[0] |= HAS_SAW;
        out = digest_pack(out, op->saw);
    }
    if (op->wrote) {
        packed[0] |= HAS_WROTE;
        out = digest_pack(out, op->wrote);
    }
    if (op->position) {
        packed[0] |= HAS_POSITION;
        out = difference_pack(out, op->position, b->last_position);
        b->last_position = op->position;
    }
    if (op->saw_position) {
        packed[0] |= HAS_SAW_POSITION;
        out = difference_pack(out, op->saw_position, b->last_position);
    }
    buffer_add(&b->bytes, packed, (size_t)(out - packed));
    b->ops++;
}

/* Fills in operations that are zeroed. */
static void bucket_unpack(const struct history_bucket *b, struct history_op *op)
{
    const uint8_t *in = b->bytes.data;
    uint64_t call = 0;
    uint64_t position = 0;
    for (size_t i = 0; i < b->ops; i++, op++) {
        uint8_t flags = *in++;
        op->kind = (enum history_kind)(flags & KIND_BITS);
        op->may_expire = flags & MAY_EXPIRE;
        op->key = digest_unpack(&in);
        op->call = call = difference_unpack(&in, call);
        op->answer = difference_unpack(&in, call);
        if (flags & HAS_SAW)
            op->saw = digest_unpack(&in);
        if (flags & HAS_WROTE)
            op->wrote = digest_unpack(&in);
        if (flags & HAS_POSITION)
            op->position = position = difference_unpack(&in, position);
        if (flags & HAS_SAW_POSITION)
            op->saw_position = difference_unpack(&in, position);
    }
}

static int op_compare(const void *a, const void *b)
{
    const struct history_op *x = a;
    const struct history_op *y = b;
    return x->key != y->key ? history_compare(x->key, y->key) : history_compare(x->call, y->call);
}

void history_table_each(const struct history_table *t, history_key_fn fn, void *context)
{
    for (const struct history_bucket *b = t->bucket; b < t->bucket + HISTORY_BUCKETS; b++) {
        if (!b->ops)
            continue;
        struct history_op *op = xcalloc(b->ops, sizeof *op);
        bucket_unpack(b, op);
        qsort(op, b->ops, sizeof *op, op_compare);

        for (size_t first = 0, end = 0; first < b->ops; first = end) {
            while (end < b->ops && op[end].key == op[first].key)
                end++;
            fn(context, op + first, end - first);
        }
        free(op);
    }
}

void history_table_fini(struct history_table *t)
{
    for (size_t i = 0; i < HISTORY_BUCKETS; i++)
        free(t->bucket[i].bytes.data);
    *t = (struct history_table){0};
}
