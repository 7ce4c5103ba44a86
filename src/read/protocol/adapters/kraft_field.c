/* The fields of Kafka's protocol in its "flexible" versions (KIP-482). */
#include <inttypes.h>
#include <stdio.h>

#include "protocol/adapters/kraft.h"
#include "util/bytes.h"

struct kraft_bytes kraft_take(struct kraft_bytes *b, uint64_t length)
{
    if (b->is_bad || !b->data || length > b->length) {
        b->is_bad = true;
        return (struct kraft_bytes){.is_bad = true};
    }

    const struct kraft_bytes taken = {b->data, (size_t)length, false};
    b->data += length;
    b->length -= length;
    return taken;
}

int64_t kraft_int(struct kraft_bytes *b, unsigned size)
{
    const struct kraft_bytes field = kraft_take(b, size);
    if (field.is_bad)
        return 0;

    const uint64_t sign = UINT64_C(1) << (8 * size - 1);
    return (int64_t)((be_number(field.data, size) ^ sign) - sign);
}

uint64_t kraft_varint(struct kraft_bytes *b)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
        const uint8_t byte = (uint8_t)kraft_int(b, 1);
        value |= (uint64_t)(byte & 0x7f) << shift;
        if (!(byte & 0x80))
            return b->is_bad ? 0 : value;
    }
    b->is_bad = true;
    return 0;
}

int64_t kraft_zigzag(struct kraft_bytes *b)
{
    const uint64_t value = kraft_varint(b);
    return (int64_t)(value & 1 ? ~(value >> 1) : value >> 1);
}

uint64_t kraft_count(struct kraft_bytes *b)
{
    const uint64_t value = kraft_varint(b);
    return value ? value - 1 : 0;
}

struct kraft_bytes kraft_string(struct kraft_bytes *b)
{
    return kraft_take(b, kraft_count(b));
}

void kraft_tags(struct kraft_bytes *b, struct kraft_bytes *tag, size_t count)
{
    for (size_t i = 0; i < count; i++)
        tag[i] = (struct kraft_bytes){0};

    for (uint64_t left = kraft_varint(b); left && !b->is_bad; left--) {
        const uint64_t number = kraft_varint(b);
        const struct kraft_bytes field = kraft_take(b, kraft_varint(b));
        if (number < count)
            tag[number] = field;
    }
}

uint64_t kraft_position(struct kraft_bytes *b, unsigned size)
{
    const int64_t value = kraft_int(b, size);
    return value < 0 ? 0 : (uint64_t)value;
}

void kraft_id(int64_t id, char out[RAFT_NODE_NAME])
{
    *out = '\0';
    if (id >= 0)
        snprintf(out, RAFT_NODE_NAME, "%" PRId64, id);
}
