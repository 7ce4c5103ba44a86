/* Protocol buffers, field by field (protobuf.dev/programming-guides/encoding): what is not known is passed over. */
#ifndef DRD_FORMATS_PROTOBUF_H
#define DRD_FORMATS_PROTOBUF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct pb {
    const uint8_t *at, *end;
    bool bad;
    uint32_t field; /* its number; 0 none */
    bool text;      /* it is bytes, else a number */
    uint64_t value;
    const uint8_t *data; /* bytes, or a message within */
    size_t length;
};

static inline struct pb pb_of(const uint8_t *data, size_t length)
{
    return (struct pb){.at = data, .end = length ? data + length : data}; /* there may be none */
}
bool pb_next(struct pb *b);                    /* false: no more, or `bad` */
bool pb_varint(struct pb *b, uint64_t *value); /* a number that stands at b->at by itself */
/* Bytes of one field of a message; NULL: it is not there. */
const uint8_t *pb_find(const uint8_t *data, size_t size, uint32_t field, size_t *length);
uint64_t pb_number(const uint8_t *data, size_t size, uint32_t field); /* 0: it is not there */

#endif
