#include "generic/generic_parcels.h"

#include <assert.h>
#include <stdlib.h>

#include "generic/generic.h"
#include "generic/generic_parts.h"
#include "util/alloc.h"
#include "util/search.h"

#define HINT_BYTES 65536 /* of an open file: clients may use it before the first election */

/* Most pipes carry plain text, and a server's log mentions terms and votes too. */
static bool may_be_encoded(struct trace_bytes bytes)
{
    if (memmem(bytes.data, bytes.length, "term\"", 5) || memmem(bytes.data, bytes.length, "Term\"", 5))
        return true;
    for (size_t i = 0; i < bytes.length; i++) {
        if (bytes.data[i] < '\t') /* a small number in msgpack or gob */
            return true;
    }
    return false;
}

bool generic_hint_parcel(struct source_hint *h, const struct flow_parcel *parcel)
{
    const bool is_early = parcel->way == FLOW_RECEIVED && parcel->offset < HINT_BYTES;
    if (is_early && !h->has_words && (!parcel->channel || may_be_encoded(parcel->data)))
        generic_hint_bytes(h, 0, parcel->data.data, parcel->data.length);
    return is_early && !h->has_words;
}

struct kept_parcel {
    size_t end;
    struct passage passage;
    const char *local, *peer;
};

/* What one process sends, or receives, through one socket or pipe. */
struct spout {
    struct generic *g;
    enum flow_way way;
    uint64_t channel, file;
    struct buffer bytes;
    struct kept_parcel *parcel;
    size_t parcels;
    size_t start; /* of the bytes that are being decoded */
};

void generic_parcel_keep(struct generic *g, struct generic_parcels *all, const struct flow_parcel *parcel,
                         uint64_t order)
{
    /* Programs log their messages there, also those that they have received. */
    if (parcel->is_error_output)
        return;
    size_t *held = &all->held[parcel->channel != 0];
    *held += parcel->data.length + sizeof(struct kept_parcel);
    if (*held > GENERIC_HELD_MOST)
        return;

    const uint64_t key = KEY(parcel->at.process, parcel->way, parcel->channel, parcel->channel ? 0 : parcel->file);
    struct spout *s = map_get(&all->spouts, key);
    if (!s) {
        s = xmemdup(&(struct spout){g, parcel->way, parcel->channel, .file = parcel->file}, sizeof *s);
        map_put(&all->spouts, key, s);
    }
    buffer_add(&s->bytes, parcel->data.data, parcel->data.length);
    *ARRAY_ADD(s->parcel, s->parcels) = (struct kept_parcel){
        .end = s->bytes.length,
        .passage = {parcel->at, .order = order},
        .local = generic_address(g, &parcel->addresses.local),
        .peer = generic_address(g, &parcel->addresses.peer),
    };
}

static void on_tree(void *context, const struct tree_message *t)
{
    const struct spout *s = context;
    struct generic_message *m = generic_add(s->g, t);
    if (!m)
        return;
    m->end += s->start;
    const size_t at = COUNT_BEFORE(i, s->parcels, s->parcel[i].end < m->end);
    assert(at < s->parcels);
    const struct kept_parcel *p = &s->parcel[at];
    *(s->way == FLOW_SENT ? &m->sent : &m->received) = p->passage;

    char *text = json_dumps(t->tree, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    m->parcel = xmalloc(sizeof *m->parcel);
    *m->parcel = (struct generic_parcel){p->passage.at.process,
                                         s->channel,
                                         s->file,
                                         p->local,
                                         p->peer,
                                         .end = m->end,
                                         .digest = text ? map_text_key(text) : 0};
    free(text);
}

static void spout_decode(struct spout *s)
{
    if (s->channel) {
        trees_find(s->bytes.data, s->bytes.length, on_tree, s);
        return;
    }
    for (size_t i = 0; i < s->parcels; i++) {
        trees_find(s->bytes.data + s->start, s->parcel[i].end - s->start, on_tree, s);
        s->start = s->parcel[i].end;
    }
}

static bool has_requests(const struct generic *g)
{
    EACH_MESSAGE (m, g) {
        if (m->term > 0 && !m->is_from_server && m->has & (SAYS(PREV_INDEX) | SAYS(LAST_TERM) | SAYS(CANDIDATE)))
            return true;
    }
    return false;
}

static void spouts_decode(struct generic *g, const struct generic_parcels *all, bool are_pipes)
{
    if (all->held[are_pipes] > GENERIC_HELD_MOST) {
        g->doubts |= has_requests(g) ? 0 : DOUBT_BYTES;
        return;
    }
    for (size_t i = 0; i < all->spouts.capacity; i++) {
        struct spout *s = all->spouts.slot[i].value;
        if (s && (s->channel != 0) == are_pipes)
            spout_decode(s);
    }
}

void generic_parcels_decode(struct generic *g, struct generic_parcels *all)
{
    spouts_decode(g, all, false);
    if (!has_requests(g)) /* If nodes use the network, their pipes carry only logs. */
        spouts_decode(g, all, true);
    for (size_t i = 0; i < all->spouts.capacity; i++) {
        struct spout *s = all->spouts.slot[i].value;
        if (s) {
            free(s->bytes.data);
            free(s->parcel);
        }
    }
    map_free(&all->spouts);
}
