/* Appends the elements of a record to a buffer. */
#ifndef DRD_MERGE_RECORDS_H
#define DRD_MERGE_RECORDS_H

#include <string.h>

#include "trace/msgpack.h"
#include "util/buffer.h"

static inline void record_add_range(struct buffer *b, const uint8_t *from, const uint8_t *to)
{
    buffer_add(b, from, (size_t)(to - from));
}

static inline void record_add_int(struct buffer *b, int64_t value)
{
    uint8_t packed[PACK_MAX];
    record_add_range(b, packed, pack_int(packed, value));
}

static inline void record_add_array(struct buffer *b, uint32_t elements)
{
    uint8_t packed[PACK_MAX];
    record_add_range(b, packed, pack_array_header(packed, elements));
}

static inline void record_add_map(struct buffer *b, uint32_t pairs)
{
    uint8_t packed[PACK_MAX];
    record_add_range(b, packed, pack_map_header(packed, pairs));
}

static inline void record_add_text(struct buffer *b, const char *text)
{
    uint8_t packed[PACK_MAX];
    record_add_range(b, packed, pack_str_header(packed, (uint32_t)strlen(text)));
    buffer_add(b, text, strlen(text));
}

/* `data` NULL: nil. */
static inline void record_add_bytes(struct buffer *b, const void *data, size_t length)
{
    uint8_t packed[PACK_MAX] = {0xc0};
    record_add_range(b, packed, data ? pack_bin_header(packed, (uint32_t)length) : packed + 1);
    if (data)
        buffer_add(b, data, length);
}

#endif
