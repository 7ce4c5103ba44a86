#include "formats/protobuf.h"

#include <string.h>

enum { VARINT = 0, FIXED_64 = 1, BYTES = 2, FIXED_32 = 5 };

bool pb_varint(struct pb *b, uint64_t *value)
{
    *value = 0;
    for (unsigned shift = 0; b->at < b->end && shift < 70; shift += 7) {
        uint8_t byte = *b->at++;
        *value |= shift < 64 ? (uint64_t)(byte & 0x7f) << shift : 0;
        if (!(byte & 0x80))
            return true;
    }
    b->bad = true;
    return false;
}

bool pb_next(struct pb *b)
{
    uint64_t tag;
    if (b->bad || b->at == b->end || !pb_varint(b, &tag))
        return false;
    b->field = (uint32_t)(tag >> 3);
    b->text = (tag & 7) == BYTES;
    b->data = NULL;
    b->length = 0;
    b->value = 0;
    static const uint8_t sizes[8] = {[FIXED_64] = 8, [FIXED_32] = 4};
    size_t fixed = sizes[tag & 7];
    bool known = fixed ? fixed <= (size_t)(b->end - b->at) : (tag & 7) == VARINT || b->text;
    if (!b->field || tag >> 32 || !known) {
        b->bad = true;
        return false;
    }
    if (fixed) {
        memcpy(&b->value, b->at, fixed);
        b->at += fixed;
        return true;
    }
    if (!pb_varint(b, &b->value))
        return false;
    if (!b->text)
        return true;
    if (b->value > (size_t)(b->end - b->at)) {
        b->bad = true;
        return false;
    }
    b->data = b->at;
    b->length = (size_t)b->value;
    b->at += b->length;
    return true;
}

const uint8_t *pb_find(const uint8_t *data, size_t size, uint32_t field, size_t *length)
{
    struct pb b = pb_of(data, size);
    while (pb_next(&b))
        if (b.field == field && b.text)
            return *length = b.length, b.data;
    return NULL;
}

uint64_t pb_number(const uint8_t *data, size_t size, uint32_t field)
{
    for (struct pb b = pb_of(data, size); pb_next(&b);) {
        if (b.field == field && !b.text)
            return b.value;
    }
    return 0;
}
