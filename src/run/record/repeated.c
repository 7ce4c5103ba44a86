#include "record/repeated.h"

#include <stdlib.h>
#include <string.h>

#include "trace/msgpack.h"

/* What such a record says. */
struct difference {
    uint64_t back, head, tail_at, tail;
    unsigned inputs, results;
    const uint8_t *data, *result, *end;
    size_t length;
};

bool repeated_is(const uint8_t *p, const uint8_t *end)
{
    return end - p > SPOOL_REPEATED_ELEMENTS && p[0] >= (0x90 | SPOOL_REPEATED_ELEMENTS) && p[0] < 0xa0 &&
           p[1] == (uint8_t)SPOOL_REPEATED;
}

static bool difference_read(struct difference *d, const uint8_t *p, const uint8_t *end)
{
    struct unpack u;
    uint64_t number[5];
    const unsigned elements = p[0] & 15u;
    p += 2;
    for (int i = 0; i < 5; i++) {
        if (!(p = unpack_next(p, end, &u)) || u.type != UNPACK_INT || u.value < 0)
            return false;
        number[i] = (uint64_t)u.value;
    }
    if (!(p = unpack_next(p, end, &u)) || u.type != UNPACK_BIN || number[1] > 15)
        return false;
    *d = (struct difference){.back = number[0],
                             .inputs = (unsigned)number[1],
                             .head = number[2],
                             .tail_at = number[3],
                             .tail = number[4],
                             .results = elements - SPOOL_REPEATED_ELEMENTS,
                             .data = u.data,
                             .length = u.length,
                             .result = p};
    for (unsigned i = 0; i < d->results; i++)
        if (!(p = unpack_skip(p, end)))
            return false;
    d->end = p;
    return d->inputs + d->results <= 15;
}

/* r->bytes becomes the record that `d` tells, which began at `at`. */
static bool apply(struct repeated *r, const struct difference *d, uint64_t at)
{
    const struct buffer old = r->bytes;
    if (d->head > old.length || d->tail > old.length || d->tail_at > old.length - d->tail)
        return false;
    r->next.length = 0;
    if (!buffer_append(&r->next, old.data, d->head, NULL) || !buffer_append(&r->next, d->data, d->length, NULL) ||
        !buffer_append(&r->next, old.data + d->tail_at, d->tail, NULL) ||
        !buffer_append(&r->next, d->result, (size_t)(d->end - d->result), NULL))
        return false;
    r->bytes = r->next;
    r->next = old;
    r->at = at;
    return true;
}

#define RECORD_MOST (SPOOL_REPEATED_MOST + 64u)

/* What stands at `at`; a record is no longer than that. */
static size_t record_read(const struct spool *s, uint32_t process, uint64_t at, uint8_t out[RECORD_MOST])
{
    const uint64_t left = spool_head(s, process) - at;
    const size_t length = left < RECORD_MOST ? (size_t)left : RECORD_MOST;
    return spool_read(s, process, at, out, length, NULL) ? length : 0;
}

/* The record at `at`, from the spool alone. It may say what differs from an earlier one, and that too: back to the
 * first of them, and then forward. Only the first one after a whole record comes here, and who goes on for a dead
 * recorder. */
static bool look_up(struct repeated *r, const struct spool *s, uint32_t process, uint64_t at)
{
    struct buffer way = {0};
    struct difference d;
    uint8_t bytes[RECORD_MOST];
    size_t length;
    bool ok = true;
    while ((length = record_read(s, process, at, bytes)) && repeated_is(bytes, bytes + length)) {
        ok = difference_read(&d, bytes, bytes + length) && d.back && d.back <= at &&
             buffer_append(&way, &at, sizeof at, NULL);
        if (!ok)
            break;
        at -= d.back;
    }
    r->bytes.length = 0;
    ok = ok && length > 1 && buffer_append(&r->bytes, bytes + 1, length - 1, NULL);
    r->at = at;
    while (ok && way.length) {
        memcpy(&at, way.data + (way.length -= sizeof at), sizeof at);
        length = record_read(s, process, at, bytes);
        ok = length && difference_read(&d, bytes, bytes + length) && apply(r, &d, at);
    }
    free(way.data);
    return ok;
}

const uint8_t *repeated_whole(struct repeated *r, const struct spool *s, uint32_t process, uint64_t at,
                              const uint8_t *p, const uint8_t *end, struct buffer *out)
{
    struct difference d;
    if (!difference_read(&d, p, end) || !d.back || d.back > at)
        return NULL;
    const bool is_known = r->bytes.length && r->at == at - d.back;
    const uint8_t first = (uint8_t)(0x90 | (d.inputs + d.results));
    if ((!is_known && !look_up(r, s, process, at - d.back)) || !apply(r, &d, at) ||
        !buffer_append(out, &first, 1, NULL) || !buffer_append(out, r->bytes.data, r->bytes.length, NULL))
        return NULL;
    return d.end;
}

void repeated_fini(struct repeated *r)
{
    free(r->bytes.data);
    free(r->next.data);
    *r = (struct repeated){0};
}
