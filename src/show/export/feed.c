#include "export/feed.h"

#include <stdlib.h>
#include <string.h>

#include "export/words.h"
#include "protocol/mark.h"
#include "sources/probed.h"
#include "sources/walk.h"
#include "steps/view_nodes.h"
#include "util/alloc.h"
#include "util/text.h"

#define WAIT_PAIRED 65536 /* messages on their way in one direction: beyond that the oldest counts as lost */
#define WAIT_ALONE 256    /* and while the other end was not seen */

/* One direction of a connection. */
struct flight {
    struct feed_message *first, **last;
    size_t count;
    uint64_t told; /* received up to this offset */
};

struct link {
    struct flight flight[2]; /* by the side that sends */
    uint32_t process[2];     /* by side: who talks; an acceptor and who it hands the descriptor to may be two */
};

struct feed {
    const struct feed_listener *on;
    const struct run_nodes *nodes;
    struct walk *walk;
    uint64_t number;
    char text[FEED_TEXT]; /* of the Raft message that the fact told last spoke of, until the message is told */
    int speaker, addressed; /* of that message, if they are inner nodes; else -1 */
    struct map probed;      /* messages on their way that probes have read, by id */
    uint64_t *probed_id;    /* the latest WAIT_PAIRED of them, as a ring */
    size_t probed_count;
};

static struct link *link_of(struct flow_connection *c)
{
    void **user = walk_connection_user(c);
    if (!*user) {
        struct link *l = *user = xcalloc(1, sizeof *l);
        for (int side = 0; side < 2; side++)
            l->flight[side].last = &l->flight[side].first;
    }
    return *user;
}

/* --- messages on their way --- */

static void address_of(const struct flow_end *end, char *out, size_t size)
{
    char text[FLOW_ADDRESS_MAX + 16] = "";
    if (end)
        flow_address_text(&end->peer, text, sizeof text);
    snprintf(out, size, "%.*s", (int)size - 1, text);
}

static struct feed_message *message_create(struct feed *f, const struct flow_connection *c, enum flow_side side,
                                           const struct link *l, uint64_t end, size_t length, const char *name)
{
    struct feed_message *m = xcalloc(1, sizeof *m);
    m->number = ++f->number;
    m->connection = c->id;
    m->side = side;
    m->from = l->process[side];
    m->to = l->process[!side];
    m->from_node = m->from ? run_node_of(f->nodes, m->from) : -1;
    m->to_node = m->to ? run_node_of(f->nodes, m->to) : -1;
    m->end = end;
    m->length = length;
    if (!m->from || !m->to)
        address_of(c->end[m->from ? side : !side], m->address, sizeof m->address);
    strncat(m->name, name, sizeof m->name - 1);
    memcpy(m->text, f->text, sizeof m->text);
    return m;
}

static struct feed_message *flight_take(struct flight *flight)
{
    struct feed_message *m = flight->first;
    flight->first = m->next;
    if (!m->next)
        flight->last = &flight->first;
    flight->count--;
    return m;
}

static void flight_put(struct flight *flight, struct feed_message *m)
{
    *flight->last = m;
    flight->last = &m->next;
    flight->count++;
}

static void tell_lost(struct feed *f, struct feed_message *m)
{
    if (f->on->lost)
        f->on->lost(f->on->context, m);
    free(m);
}

static void tell_received(struct feed *f, struct feed_message *m, const struct flow_at *at)
{
    m->received = *at;
    m->to = at->process;
    if (!m->is_probed)
        m->to_node = *f->text && f->speaker >= 0 ? f->speaker : run_node_of(f->nodes, m->to);
    if (f->on->received)
        f->on->received(f->on->context, m);
    free(m);
}

static void message_sent(struct feed *f, const struct flow_connection *c, enum flow_side side, struct link *l,
                         struct feed_message *m, const struct flow_at *at)
{
    struct flight *flight = &l->flight[side];
    m->sent = *at;
    m->from_node = *f->text && f->speaker >= 0 ? f->speaker : m->from_node;
    m->to_node = *f->text && f->addressed >= 0 ? f->addressed : m->to_node;
    m->open = !m->to && !l->flight[!side].told;
    if (f->on->sent)
        f->on->sent(f->on->context, m);
    if (m->end <= flight->told) { /* received before, as far as the stamps of two processes can tell */
        tell_lost(f, m);
        return;
    }
    flight_put(flight, m);
    /* Who had sent something before its connection was seen is not recorded: it will not be seen to receive either. */
    size_t wait = c->paired ? WAIT_PAIRED : l->flight[!side].told ? 0 : WAIT_ALONE;
    while (flight->count > wait)
        tell_lost(f, flight_take(flight));
}

/* Whatever of this direction ends up to `end` was received by this event. What nobody is known to have sent is told as well,
 * unless it is a part of a message that is on its way. */
static void message_received(struct feed *f, const struct flow_connection *c, enum flow_side side, struct link *l,
                             uint64_t end,
                             size_t length, const char *name, const struct flow_at *at)
{
    struct flight *flight = &l->flight[side];
    uint64_t told = flight->told;
    while (flight->first && flight->first->end <= end) {
        flight->told = flight->first->end;
        tell_received(f, flight_take(flight), at);
    }
    if (flight->told != told || flight->first || end <= told)
        return;
    struct feed_message *m = message_create(f, c, side, l, end, length, name);
    flight->told = end;
    tell_received(f, m, at);
}

/* --- messages that probes have read --- */

static int peer_node(const struct feed *f, const struct raft_fact *fact)
{
    const char *id = fact->kind == RAFT_FACT_SENT ? fact->message->to : fact->message->from;
    return run_node_of_member(f->nodes, &(struct run_member){0, fact->group, id});
}

static struct feed_message *probed_create(struct feed *f, const struct raft_fact *fact)
{
    const bool is_sent = fact->kind == RAFT_FACT_SENT;
    const int own = view_node_of(f->nodes, fact);
    const int peer = peer_node(f, fact);
    struct feed_message *m = xcalloc(1, sizeof *m);
    m->number = ++f->number;
    m->is_probed = true;
    m->from_node = is_sent ? own : peer;
    m->to_node = is_sent ? peer : own;
    text_copy(is_sent ? fact->message->to : fact->message->from, m->address, sizeof m->address);
    text_copy(fact->message->name, m->name, sizeof m->name);
    words_message(fact->message, m->text, sizeof m->text);
    return m;
}

static void probed_forget(struct feed *f, uint64_t id)
{
    struct feed_message *m = map_remove(&f->probed, id);
    if (m)
        tell_lost(f, m);
}

static void probed_see(struct feed *f, const struct raft_fact *fact)
{
    const struct flow_at at = {
        .process = fact->process, .sequence = fact->sequence, .thread = fact->thread, .time = fact->time};
    const uint64_t id = fact->message->id;
    if (fact->kind == RAFT_FACT_RECEIVED) {
        struct feed_message *sent = map_remove(&f->probed, id);
        tell_received(f, sent ? sent : probed_create(f, fact), &at);
        return;
    }

    struct feed_message *m = probed_create(f, fact);
    m->sent = at;
    m->from = at.process;
    if (f->on->sent)
        f->on->sent(f->on->context, m);
    if (!f->probed_id)
        f->probed_id = xcalloc(WAIT_PAIRED, sizeof *f->probed_id);
    uint64_t *oldest = &f->probed_id[f->probed_count++ % WAIT_PAIRED];
    probed_forget(f, *oldest);
    *oldest = id;
    map_put(&f->probed, id, m);
}

static void probed_fini(struct feed *f)
{
    for (size_t i = 0; i < f->probed_count && i < WAIT_PAIRED; i++)
        probed_forget(f, f->probed_id[i]);
    map_fini(&f->probed);
    free(f->probed_id);
}

/* --- what the walk tells --- */

static void on_message(void *context, struct flow_end *end, enum flow_way way, uint64_t end_offset, size_t length,
                       const char *name, const struct flow_at *at)
{
    struct feed *f = context;
    const struct flow_connection *c = end->connection;
    struct link *l = link_of(end->connection);
    l->process[end->side] = at->process;
    if (way == FLOW_SENT)
        message_sent(f, c, end->side, l, message_create(f, c, end->side, l, end_offset, length, name), at);
    else
        message_received(f, c, !end->side, l, end_offset, length, name, at);
    f->text[0] = '\0';
}

/* A blocking send that did not come to its end. Of the message that it cuts, what left is on its way; those behind never
 * were. */
static void on_unsent(void *context, struct flow_end *end)
{
    struct feed *f = context;
    struct link *l = link_of(end->connection);
    uint64_t left = end->offset[FLOW_SENT];
    struct flight *flight = &l->flight[end->side];
    struct feed_message **at = &flight->first, *m;
    while (*at && (*at)->end <= left)
        at = &(*at)->next;
    if ((m = *at) && m->end - m->length < left) {
        m->length -= m->end - left;
        m->end = left;
        at = &m->next;
    }
    m = *at;
    *at = NULL;
    flight->last = at;
    for (struct feed_message *next; m; m = next) {
        next = m->next;
        flight->count--;
        m->length = 0;
        tell_lost(f, m);
    }
}

static int inner_only(const struct feed *f, int node)
{
    return run_node_is_inner(f->nodes, node) ? node : -1;
}

static void on_fact(void *context, const struct raft_fact *fact)
{
    struct feed *f = context;
    const bool is_probed = fact_is_probed(fact) || fact_is_marked_message(fact);
    if (fact->message && !is_probed) {
        words_message(fact->message, f->text, sizeof f->text);
        f->speaker = inner_only(f, view_node_of(f->nodes, fact));
        f->addressed = inner_only(f, peer_node(f, fact));
    }
    if (f->on->fact)
        f->on->fact(f->on->context, fact);
    if (fact->message && is_probed && f->on->wants_probed && fact->message->type < RAFT_CLIENT_REQUEST)
        probed_see(f, fact);
}

static void on_bytes(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                     const struct flow_at *at)
{
    struct feed *f = context;
    (void)at;
    f->text[0] = '\0';
    if (f->on->bytes)
        f->on->bytes(f->on->context, end, way, data, length);
}

static void on_opened(void *context, struct flow_connection *c, struct flow_end *end)
{
    struct feed *f = context;
    link_of(c)->process[end->side] = end->opened.process;
    if (f->on->opened)
        f->on->opened(f->on->context, c, end);
}

static void on_closed(void *context, struct flow_end *end, const struct flow_at *at)
{
    struct feed *f = context;
    if (f->on->closed)
        f->on->closed(f->on->context, end, at);
}

static void on_freed(void *context, struct flow_connection *c, void *user)
{
    struct feed *f = context;
    struct link *l = user;
    for (int side = 0; l && side < 2; side++)
        while (l->flight[side].first)
            tell_lost(f, flight_take(&l->flight[side]));
    free(l);
    if (f->on->freed)
        f->on->freed(f->on->context, c);
}

/* --- the pass --- */

static void feed_event(struct feed *f, const struct trace_event *event)
{
    if (f->on->event)
        f->on->event(f->on->context, event);
    walk_step(f->walk, event);
    if (f->on->after)
        f->on->after(f->on->context, event);
}

static bool feed_enough(const struct feed_listener *on)
{
    return (on->stop && *on->stop) || (on->out && ferror(on->out));
}

bool feed_run(struct store *s, const struct run_nodes *nodes, const struct feed_listener *listener, struct drd_error *e)
{
    struct feed f = {.on = listener, .nodes = nodes};
    const struct walk_listener walk = {
        .context = &f, .fact = on_fact, .message = on_message, .bytes = on_bytes, .unsent = on_unsent, .opened = on_opened,
        .closed = on_closed, .freed = on_freed,
    };
    struct trace_event event;
    f.walk = walk_create(&walk);
    walk_attach(f.walk, s);
    struct timeline *t = timeline_open(s, e);
    int more = t ? 1 : -1;
    while (more > 0 && !feed_enough(listener) && (more = timeline_next(t, &event, e)) > 0)
        feed_event(&f, &event);
    timeline_close(t);
    walk_destroy(f.walk);
    probed_fini(&f);
    return more >= 0;
}
