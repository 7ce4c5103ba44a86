#include "record/zeros.h"

#include <string.h>

#include "trace/msgpack.h"
#include "trace/record.h"
#include "trace/spool.h"

_Static_assert(SPOOL_ZEROS < TRACE_CODE_MIN, "no record has this code");

bool zeros_is(const uint8_t *p, const uint8_t *end)
{
    return end - p > 2 && p[0] == (0x90 | 3) && p[1] == (uint8_t)SPOOL_ZEROS;
}

const uint8_t *zeros_whole(const uint8_t *p, const uint8_t *end, struct buffer *out)
{
    struct unpack count, element;
    const uint8_t *record = unpack_next(p + 2, end, &count);
    const uint8_t *next = record ? unpack_skip(record, end) : NULL;
    if (!next || count.type != UNPACK_INT || count.value < 0 || count.value > INT32_MAX)
        return NULL;

    const uint8_t *data = record, *rest;
    while ((rest = unpack_next(data, next, &element)) && element.type != UNPACK_BIN)
        data = rest;
    const size_t zeros = (size_t)count.value;
    if (!rest || !buffer_reserve(out, out->length + (size_t)(next - record) + PACK_MAX + zeros, NULL))
        return NULL;

    uint8_t *to = mempcpy(out->data + out->length, record, (size_t)(data - record));
    to = memset(pack_bin_header(to, (uint32_t)zeros), 0, zeros);
    to = mempcpy(to + zeros, rest, (size_t)(next - rest));
    out->length = (size_t)(to - out->data);
    return next;
}
