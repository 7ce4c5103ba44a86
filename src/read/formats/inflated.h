/* The contents of a zlib or gzip stream, which may come in pieces. */
#ifndef DRD_FORMATS_INFLATED_H
#define DRD_FORMATS_INFLATED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define INFLATED_MOST (32u << 20) /* bytes: twice the longest message that an adapter reads */

/* All zeros is the start of a stream. */
struct inflated {
    struct z_stream_s *stream;
    uint8_t *data;
    size_t length, capacity;
    bool done;   /* The stream's end was seen. */
    bool failed; /* The stream is invalid or too long. */
};

void inflated_add(struct inflated *i, const uint8_t *data, size_t length);
void inflated_fini(struct inflated *i);

#endif
