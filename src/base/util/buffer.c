#include "util/buffer.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

bool buffer_reserve(struct buffer *b, size_t capacity, struct drd_error *e)
{
    if (capacity <= b->capacity)
        return true;
    size_t wanted = capacity < 2 * b->capacity ? 2 * b->capacity : capacity;
    uint8_t *data = realloc(b->data, wanted);
    if (!data)
        return error_set(e, DRD_EXIT_FATAL, "out of memory (%zu bytes)", wanted);
    b->data = data;
    b->capacity = wanted;
    return true;
}

bool buffer_append(struct buffer *b, const void *data, size_t length, struct drd_error *e)
{
    if (!buffer_reserve(b, b->length + length, e))
        return false;
    if (length)
        memcpy(b->data + b->length, data, length);
    b->length += length;
    return true;
}

void buffer_add(struct buffer *b, const void *data, size_t length)
{
    if (!buffer_append(b, data, length, NULL))
        out_of_memory(b->length + length);
}

const char *buffer_text(struct buffer *b)
{
    buffer_add(b, "", 1);
    b->length--;
    return (const char *)b->data;
}
