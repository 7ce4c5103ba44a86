#include "results/encoding.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/utf16.h"

#define SAMPLE 64 /* bytes that tell the encoding */
#define FEW 8

/* By its mark, else by the zeros that ASCII has in UTF-16. */
static enum encoding_order order_of(const uint8_t *p, size_t length)
{
    size_t zeros[2] = {0, 0};
    size_t looked = length < SAMPLE ? length : SAMPLE;
    if (length >= 2 && p[0] == 0xff && p[1] == 0xfe)
        return ENCODING_LITTLE;
    if (length >= 2 && p[0] == 0xfe && p[1] == 0xff)
        return ENCODING_BIG;
    for (size_t i = 0; i < looked; i++)
        zeros[i % 2] += !p[i];
    if (!zeros[0] && zeros[1] * 4 > looked)
        return ENCODING_LITTLE;
    if (!zeros[1] && zeros[0] * 4 > looked)
        return ENCODING_BIG;
    return ENCODING_UTF_8;
}

/* How many bytes at the end are less than a character: an odd one, or the first half of a pair. */
static size_t cut_length(const uint8_t *p, size_t length, bool is_big)
{
    size_t odd = length % 2;
    size_t end = length - odd;
    bool is_half = end >= 2 && (p[end - (is_big ? 2 : 1)] & 0xfc) == 0xd8;
    return odd + 2 * is_half;
}

/* A few characters may have no zero; more have at least a blank. */
static bool goes_on(const struct encoding *c, const uint8_t *p, size_t length)
{
    return c->order && (c->rest || length < FEW || memchr(p, 0, length));
}

void encoding_feed(struct encoding *c, const void *data, size_t length, encoding_fn each, void *context)
{
    const enum encoding_order order = c->rest ? c->order : order_of(data, length);
    if (order || !goes_on(c, data, length)) {
        c->rest = order == c->order ? c->rest : 0;
        c->order = order;
    }
    if (!c->order) {
        each(context, data, length);
        return;
    }
    const bool is_big = c->order == ENCODING_BIG;
    const size_t whole = c->rest + length;
    uint8_t *all = xmalloc(whole + 1);
    memcpy(all, c->cut, c->rest);
    memcpy(all + c->rest, data, length);
    c->rest = cut_length(all, whole, is_big);
    char *text = utf16_text(all, whole - c->rest, is_big);
    memcpy(c->cut, all + whole - c->rest, c->rest);
    if (!text)
        out_of_memory(whole);
    each(context, text, strlen(text));
    free(text);
    free(all);
}
