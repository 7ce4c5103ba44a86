#include "page/html.h"

#include <stdlib.h>

#include <zlib.h>

#include "util/alloc.h"
#include "util/digits.h"

bool html_pack(const void *data, size_t length, FILE *out)
{
    z_stream z = {.zalloc = Z_NULL};
    if (deflateInit2(&z, 6, Z_DEFLATED, 15 + 16, 9, Z_DEFAULT_STRATEGY) != Z_OK) /* + 16: gzip */
        return false;
    size_t bound = deflateBound(&z, length);
    uint8_t *packed = xmalloc(bound);
    z.next_in = (void *)data;
    z.avail_in = (uInt)length;
    z.next_out = packed;
    z.avail_out = (uInt)bound;
    bool good = length < UINT32_MAX && deflate(&z, Z_FINISH) == Z_STREAM_END;
    if (good) {
        char *text = xmalloc(BASE64_ENCODE_RAW_LENGTH(z.total_out) + 1);
        fputs(base64_write(packed, z.total_out, text), out);
        free(text);
    }
    deflateEnd(&z);
    free(packed);
    return good;
}
