/* Bytes that grow. All zeros is an empty one; free(3) lets its `data` go. */
#ifndef DRD_UTIL_BUFFER_H
#define DRD_UTIL_BUFFER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/error.h"

struct buffer {
    uint8_t *data;
    size_t length, capacity;
};

/* Where no memory is left, the program ends: util/alloc.h. */
void buffer_add(struct buffer *b, const void *data, size_t length);
/* The bytes as a string, until the buffer changes. */
const char *buffer_text(struct buffer *b);

/* The same for what recording calls. False: out of memory, and nothing has changed. `capacity` is for all bytes
 * together. */
bool buffer_reserve(struct buffer *b, size_t capacity, struct drd_error *e);
bool buffer_append(struct buffer *b, const void *data, size_t length, struct drd_error *e);

#endif
