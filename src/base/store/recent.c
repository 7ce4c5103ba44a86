/* Pieces of streams as they were when somebody read them last. Most commands go through a run several times: who
 * failed, what the nodes did, what led there. Of a short run each stream is one piece, and that is expanded once. A
 * piece has one owner, the stream that reads it or this: it is handed over, not copied. */
#include <stdlib.h>
#include <string.h>

#include "store/internal.h"
#include "util/alloc.h"

#define ROOM (2u << 20)        /* bytes: no more than a long run notices */
#define ROOM_AGAIN (16u << 20) /* the same where all of it is read several times */
#define PIECES 1024

#define PAYLOADS 32
#define PAYLOAD_ROOM (8u << 20) /* bytes */
#define MISSED 1024             /* keys that are remembered */

struct recent {
    size_t count, bytes, room;
    struct piece {
        struct chunk_row row;
        struct buffer content;
    } *piece;
    struct payload {
        uint8_t key[PAYLOAD_KEY];
        struct buffer content;
    } payload[PAYLOADS];
    size_t payload_bytes, next; /* the place to be used */
    uint64_t missed[MISSED];    /* keys that were asked for once, each at its place */
};

static struct recent *recent_of(struct recent **recent)
{
    if (!*recent && (*recent = calloc(1, sizeof **recent)))
        (*recent)->room = ROOM;
    return *recent;
}

bool chunk_is(const struct chunk_row *row, uint32_t process, uint64_t sequence, bool before)
{
    const uint64_t first = row->state.sequence;
    return row->process == process &&
           (before ? sequence >= first && sequence - first < row->records : sequence == first);
}

bool recent_take(struct recent *r, uint32_t process, uint64_t sequence, bool before, struct chunk_row *row,
                 struct buffer *out)
{
    for (size_t i = 0; r && i < r->count; i++) {
        if (!chunk_is(&r->piece[i].row, process, sequence, before))
            continue;
        free(out->data);
        *out = r->piece[i].content;
        *row = r->piece[i].row;
        r->bytes -= out->capacity;
        r->piece[i] = r->piece[--r->count];
        return true;
    }
    return false;
}

bool recent_has_room(const struct recent *r, size_t size)
{
    return !r || (r->count < PIECES && size <= r->room && r->bytes <= r->room - size);
}

void recent_reads_again(struct recent **recent)
{
    struct recent *r = recent_of(recent);
    if (r)
        r->room = ROOM_AGAIN;
}

static bool is_there(const struct recent *r, const struct chunk_row *row)
{
    for (size_t i = 0; i < r->count; i++)
        if (chunk_is(&r->piece[i].row, row->process, row->state.sequence, false))
            return true;
    return false;
}

void recent_keep(struct recent **recent, const struct chunk_row *row, struct buffer *content)
{
    struct recent *r = content->data ? recent_of(recent) : NULL;
    if (r && recent_has_room(r, content->capacity) && !is_there(r, row)) {
        *ARRAY_ADD(r->piece, r->count) = (struct piece){*row, *content};
        r->bytes += content->capacity;
    } else {
        free(content->data);
    }
    *content = (struct buffer){0};
}

/* ---- payloads ---- */

const struct buffer *recent_payload(const struct recent *r, const uint8_t key[PAYLOAD_KEY])
{
    for (size_t i = 0; r && i < PAYLOADS; i++)
        if (r->payload[i].content.data && !memcmp(r->payload[i].key, key, PAYLOAD_KEY))
            return &r->payload[i].content;
    return NULL;
}

static void forget(struct recent *r, struct payload *p)
{
    r->payload_bytes -= p->content.length;
    free(p->content.data);
    *p = (struct payload){.key = {0}};
}

/* Most payloads are of one event, and would only be copied in vain. */
static bool came_again(struct recent *r, const uint8_t key[PAYLOAD_KEY])
{
    uint64_t number;
    memcpy(&number, key, sizeof number);
    uint64_t *place = &r->missed[number % MISSED];
    const bool is_again = *place == number;
    *place = number;
    return is_again;
}

void recent_payload_keep(struct recent **recent, const uint8_t key[PAYLOAD_KEY], const uint8_t *data, size_t length)
{
    struct recent *r = recent_of(recent);
    if (!r || length > PAYLOAD_ROOM / 2 || !came_again(r, key))
        return;
    struct payload *p = &r->payload[r->next];
    forget(r, p);
    for (size_t i = 1; r->payload_bytes + length > PAYLOAD_ROOM; i++) /* the oldest stand behind it */
        forget(r, &r->payload[(r->next + i) % PAYLOADS]);
    if (!buffer_append(&p->content, data, length, NULL))
        return;
    memcpy(p->key, key, sizeof p->key);
    r->payload_bytes += length;
    r->next = (r->next + 1) % PAYLOADS;
}

void recent_free(struct recent *r)
{
    for (size_t i = 0; r && i < PAYLOADS; i++)
        free(r->payload[i].content.data);
    for (size_t i = 0; r && i < r->count; i++)
        free(r->piece[i].content.data);
    if (r)
        free(r->piece);
    free(r);
}
