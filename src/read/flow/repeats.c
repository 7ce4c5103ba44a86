#include "flow/repeats.h"

#include <assert.h>
#include <string.h>

#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define REPEATS_MOST 256  /* Sends of more shapes than this are work, and no loop. */
#define DIGESTS_MOST 4096 /* the longest loop that is recognized without a given start */

struct reader {
    struct flow_repeats out;
    bool finds_start;
    struct map digests; /* of the recent sends; a set */
};

/* New bytes are progress, so the count begins again. */
static bool is_new(struct reader *r, uint64_t digest, uint64_t time)
{
    if (map_get(&r->digests, digest))
        return false;
    if (r->digests.count == DIGESTS_MOST)
        map_fini(&r->digests);
    map_put(&r->digests, digest, r);
    r->out.count = 0;
    r->out.from = time;
    return true;
}

static bool is_alike(const struct flow_repeat *a, const struct flow_repeat *b)
{
    const bool has_same_ends = a->first.process == b->first.process && text_is(a->address, b->address);
    const bool has_same_receiver = !a->is_answer || a->receiver == b->receiver;
    return has_same_ends && has_same_receiver && a->is_answer == b->is_answer && a->length == b->length;
}

static void send_see(struct reader *r, struct flow_repeat send, const struct flow_address *address, const uint8_t *data)
{
    if (!data || send.first.time < r->out.from)
        return;
    send.digest = map_key(data, send.length);
    if (r->finds_start && is_new(r, send.digest, send.first.time))
        return;

    flow_address_text(address, send.address, sizeof send.address);
    struct flow_repeat *known = r->out.item;
    while (known < r->out.item + r->out.count && !is_alike(known, &send))
        known++;
    if (known == r->out.item + REPEATS_MOST)
        return;
    if (known == r->out.item + r->out.count)
        r->out.item[r->out.count++] = send;
    known->count++;
    known->receiver = send.receiver ?: known->receiver;
    known->is_varied |= known->digest != send.digest;
}

static void bytes_see(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    if (way != FLOW_SENT || !length)
        return;
    const struct flow_end *other = end->connection ? end->connection->end[!end->side] : NULL;
    const bool is_answer = end->side == FLOW_ACCEPTED;
    const struct flow_repeat send = {*at, other ? other->opened.process : 0, .is_answer = is_answer, .length = length};
    send_see(context, send, is_answer ? &end->local : &end->peer, data);
}

/* A datagram's address may be that of several sockets, so the receiver is the process that has read it there. */
static void datagram_read(struct reader *r, const struct flow_parcel *p)
{
    char local[FLOW_ADDRESS_MAX];
    flow_address_text(&p->addresses.local, local, sizeof local);
    const char *port = strrchr(local, ':') ?: local;
    const uint64_t digest = map_key(p->data.data, p->data.length);
    for (struct flow_repeat *x = r->out.item; *port && x < r->out.item + r->out.count; x++) {
        if (!x->receiver && x->digest == digest && text_ends(x->address, port))
            x->receiver = p->at.process;
    }
}

static bool parcel_see(void *context, const struct flow_parcel *p)
{
    if (p->channel) /* Most pipes carry output. */
        return false;
    if (p->way == FLOW_SENT)
        send_see(context, (struct flow_repeat){p->at, .length = p->data.length}, &p->addresses.peer, p->data.data);
    else
        datagram_read(context, p);
    return true;
}

struct flow_repeats flow_repeats_read(struct store *store, uint64_t from, uint64_t to)
{
    assert(from <= to);
    struct reader r = {{xcalloc(REPEATS_MOST, sizeof *r.out.item), .from = from}, .finds_start = !from};
    struct flow *flow = flow_create(&(struct flow_handler){&r, .bytes = bytes_see, .parcel = parcel_see});
    struct drd_error ignored = {0};
    struct timeline *timeline = timeline_open(store, &ignored);
    struct trace_event event;
    while (timeline && timeline_next(timeline, &event, &ignored) > 0 && event.time <= to)
        flow_event(flow, &event);
    timeline_close(timeline);
    flow_destroy(flow);
    map_fini(&r.digests);
    return r.out;
}
