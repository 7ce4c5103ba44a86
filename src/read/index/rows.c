#include "index/rows.h"

#include <stdlib.h>
#include <string.h>

#include <zstd.h>

#include "util/alloc.h"

#define GROUPS 64          /* remembered at a time; more than that only compresses worse */
#define VALUE_MAX 10       /* bytes of a varint */
#define BLOCK_MAX (4 + ROWS_PER_BLOCK * ROWS_COLUMNS * (VALUE_MAX + 1))

struct shape {
    int columns;
    uint8_t raw; /* bit per column: digests, that are equal or have nothing in common */
};

static const struct shape shapes[ROWS_KINDS] = {
    [ROWS_MESSAGE] = {5, 0}, [ROWS_DURABLE_WRITE] = {6, 0}, [ROWS_MARK] = {6, 1 << 5}, [ROWS_TIMER] = {5, 0},
};

/* The value that the same column had in the last row of the same group: column 0 names the group. */
struct memory {
    int64_t last[GROUPS];
};

static int64_t *memory_slot(struct memory *m, const struct row *row, int column)
{
    return &m->last[column ? (uint64_t)row->value[0] % GROUPS : 0];
}

/* --- decoding: for each column, 0 for NULL, else 1 + the zigzag distance, as varint; raw columns: a byte, then 8 --- */

static const uint8_t *get_varint(const uint8_t *p, const uint8_t *end, uint64_t *v)
{
    *v = 0;
    for (int shift = 0; p < end && shift < 64; shift += 7) {
        *v |= (uint64_t)(*p & 0x7f) << shift;
        if (!(*p++ & 0x80))
            return p;
    }
    return NULL;
}

static const uint8_t *get_value(const uint8_t *p, const uint8_t *end, bool raw, struct row *row, int column, int64_t *last)
{
    uint64_t distance;
    if (p >= end)
        return NULL;
    uint8_t head = *p++;
    if (!head)
        return row->null |= (uint8_t)(1 << column), p;
    if (raw) {
        if (end - p < 8)
            return NULL;
        memcpy(&row->value[column], p, 8);
        return p + 8;
    }
    distance = head - 1u;
    if (head == 0xff && !(p = get_varint(p, end, &distance)))
        return NULL;
    *last = row->value[column] = (int64_t)((uint64_t)*last + (distance >> 1 ^ -(distance & 1)));
    return p;
}

static int block_decode(enum rows_kind kind, const uint8_t *p, const uint8_t *end, struct row *rows)
{
    uint32_t count;
    if (end - p < 4)
        return -1;
    memcpy(&count, p, sizeof count);
    p += sizeof count;
    if (count > ROWS_PER_BLOCK)
        return -1;
    memset(rows, 0, count * sizeof *rows);
    for (int column = 0; column < shapes[kind].columns; column++) {
        struct memory memory = {{0}};
        for (uint32_t i = 0; i < count; i++)
            if (!(p = get_value(p, end, shapes[kind].raw >> column & 1, &rows[i], column, memory_slot(&memory, &rows[i], column))))
                return -1;
    }
    return (int)count;
}

int rows_decode(enum rows_kind kind, const uint8_t *bytes, size_t length, struct row *rows)
{
    uint8_t *plain = xmalloc(BLOCK_MAX);
    size_t size = ZSTD_decompress(plain, BLOCK_MAX, bytes, length);
    int count = ZSTD_isError(size) ? -1 : block_decode(kind, plain, plain + size, rows);
    free(plain);
    return count;
}
