#include "formats/inflated.h"

#include <stdlib.h>
#include <zlib.h>

#include "util/alloc.h"

#define ANY_HEADER (MAX_WBITS + 32) /* zlib or gzip: see inflateInit2 */

static bool inflated_reserve(struct inflated *i)
{
    if (i->length < i->capacity)
        return true;
    size_t capacity = i->capacity ? 2 * i->capacity : 4096;
    uint8_t *grown = capacity <= INFLATED_MOST ? xrealloc(i->data, capacity) : NULL;
    if (!grown)
        return false;
    i->data = grown;
    i->capacity = capacity;
    return true;
}

static bool inflated_begin(struct inflated *i)
{
    if (i->stream)
        return true;
    i->stream = xcalloc(1, sizeof *i->stream);
    if (inflateInit2(i->stream, ANY_HEADER) == Z_OK)
        return true;
    free(i->stream);
    i->stream = NULL;
    return false;
}

void inflated_add(struct inflated *i, const uint8_t *data, size_t length)
{
    if (i->done || i->failed)
        return;
    if (length > UINT32_MAX || !inflated_begin(i)) {
        i->failed = true;
        return;
    }
    z_stream *z = i->stream;
    z->next_in = (Bytef *)data;
    z->avail_in = (uInt)length;
    for (int result = Z_OK; result == Z_OK && !i->failed;) {
        if (!inflated_reserve(i)) {
            i->failed = true;
            return;
        }
        z->next_out = i->data + i->length;
        z->avail_out = (uInt)(i->capacity - i->length);
        result = inflate(z, Z_NO_FLUSH);
        i->length = i->capacity - z->avail_out;
        i->done = result == Z_STREAM_END;
        i->failed =
            result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR; /* that one: more input is needed */
    }
}

void inflated_fini(struct inflated *i)
{
    if (i->stream)
        inflateEnd(i->stream);
    free(i->stream);
    free(i->data);
    *i = (struct inflated){.stream = NULL};
}
