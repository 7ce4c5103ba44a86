/* Joins the two ends of each message in datagrams and pipes: see generic_parcels.h.
 *
 * A receive gets its origin, which is an equal send. If a process only passes messages on, it is a router, and its
 * sends get its receives as their origins. A message then goes from the first end of such a chain to the last. */
#include "generic/generic_parts.h"

#include <assert.h>
#include <string.h>

#include "util/alloc.h"

#define EQUALS_MOST 1024 /* Equal ends that are compared: a pipe buffers about as many heartbeats. */

#define CHAIN_MOST 16 /* ends: routers may pass a message around in a circle */

#define EACH_END(m, g) for (struct generic_message *m = end_next(g, NULL); m; m = end_next(g, m))

static struct generic_message *end_next(const struct generic *g, const struct generic_message *m)
{
    for (size_t i = m ? (size_t)(m - g->message) + 1 : 0; i < g->messages; i++) {
        if (g->message[i].parcel)
            return &g->message[i];
    }
    return NULL;
}

static bool is_send(const struct generic_message *m)
{
    return m->sent.order != 0;
}

static bool is_raft(const struct generic_message *m)
{
    return generic_is_request(m) || (m->is_reply && (m->term > 0 || m->type != RAFT_OTHER));
}

/* ---- addresses ---- */

/* An address counts only if a recorded socket has it, since a host or a path has many spellings. NULL: none has. */
static const char *address_resolve(const struct map *owned, const char *address)
{
    const char *port = strrchr(address, ':');
    const char *found = map_get(owned, map_text_key(address));
    if (!found && port)
        found = map_get(owned, map_text_key(port + 1));
    return found;
}

static void addresses_resolve(struct generic *g)
{
    struct map owned = {0};
    EACH_END (m, g) {
        if (*m->parcel->local)
            map_put(&owned, map_text_key(m->parcel->local), (void *)m->parcel->local);
    }
    EACH_END (m, g) {
        const char *known = address_resolve(&owned, m->parcel->peer);
        m->parcel->is_peer_known = known != NULL;
        m->parcel->peer = known ?: m->parcel->peer;
    }
    map_fini(&owned);
}

/* ---- origins ---- */

/* What a router leaves unchanged, even if it changes the envelope. */
static uint64_t meaning_of(const struct generic_message *m)
{
    uint64_t key = KEY(map_key(m->value, SAYS_SENDER * sizeof *m->value), m->type, m->is_reply);
    for (size_t i = 0; i < m->entries; i++)
        key = KEY(key, m->entry[i]->term, m->entry[i]->digest);
    return key;
}

/* Evidence that an end is the origin of another, from the weakest to the strongest. */
enum { MAY_BE = 1, IS_UNTAKEN = 2, SAME_DESTINATION = 4, SAME_SOURCE = 8, SAME_CONTENT = 16 };

static unsigned hop_fit(const struct generic_parcel *send, const struct generic_parcel *got)
{
    const bool is_for_other = send->peer != got->local && send->is_peer_known;
    if (is_for_other)
        return 0;
    return MAY_BE | (*send->peer && send->peer == got->local ? SAME_DESTINATION : 0) |
           (*got->peer && got->peer == send->local ? SAME_SOURCE : 0);
}

static unsigned relay_fit(const struct generic_message *got, const struct generic_message *send)
{
    return MAY_BE | (got->parcel->digest == send->parcel->digest ? SAME_CONTENT : 0) |
           (got->value[SAYS_SENDER] == send->value[SAYS_SENDER] ? SAME_SOURCE : 0) |
           (got->value[SAYS_RECEIVER] == send->value[SAYS_RECEIVER] ? SAME_DESTINATION : 0);
}

static unsigned fit_of(const struct generic_message *origin, const struct generic_message *m)
{
    if (is_send(origin) == is_send(m))
        return 0;
    return is_send(m) ? relay_fit(origin, m) : hop_fit(origin->parcel, m->parcel);
}

/* Takes the latest end that fits best. The oldest would be wrong for ever after one loss. */
static void origin_find(struct generic_message *m)
{
    struct generic_parcel *p = m->parcel;
    unsigned best = 0;
    struct generic_message *equal = p->previous;
    for (size_t i = 0; equal && i < EQUALS_MOST; equal = equal->parcel->previous, i++) {
        unsigned fit = fit_of(equal, m);
        fit |= fit && !equal->parcel->is_taken ? IS_UNTAKEN : 0;
        if (fit > best) {
            best = fit;
            p->origin = equal;
        }
    }
    if (p->origin)
        p->origin->parcel->is_taken = true;
}

/* Equal messages that waited together are taken in the order in which they came. */
static void origins_sort(struct generic_message *m)
{
    struct generic_message *other = m->parcel->previous;
    for (size_t i = 0; other && is_send(other) == is_send(m) && i < EQUALS_MOST; other = other->parcel->previous, i++) {
        struct generic_message *ours = m->parcel->origin, *theirs = other->parcel->origin;
        if (!ours || !theirs || theirs < ours)
            continue;
        const bool are_alike = fit_of(ours, m) == fit_of(theirs, m) && fit_of(ours, other) == fit_of(theirs, other);
        if (!are_alike)
            continue;
        m->parcel->origin = theirs;
        other->parcel->origin = ours;
        m = other;
    }
}

static void equals_link(struct map *latest, uint64_t key, struct generic_message *m)
{
    m->parcel->previous = map_get(latest, key);
    map_put(latest, key, m);
}

/* The timeline waits only a bounded time for a send. */
static void early_receive_adopt(struct generic_message *send)
{
    struct generic_message *got = send->parcel->previous;
    if (got && !is_send(got) && !got->parcel->origin && fit_of(send, got)) {
        got->parcel->origin = send;
        send->parcel->is_taken = true;
    }
}

/* Only the receiver of a datagram sees the port that the kernel chose for its sender. */
static void hops_find(struct generic *g)
{
    struct map latest = {0}, chosen = {0};
    EACH_END (m, g) {
        struct generic_parcel *p = m->parcel;
        if (!*p->local)
            p->local = map_get(&chosen, p->file) ?: p->local;
        equals_link(&latest, KEY(p->channel, p->digest, meaning_of(m)), m);
        if (is_send(m)) {
            early_receive_adopt(m);
            continue;
        }
        origin_find(m);
        origins_sort(m);
        if (p->origin && !*p->origin->parcel->local)
            map_put(&chosen, p->origin->parcel->file, (void *)p->peer);
    }
    map_fini(&latest);
    map_fini(&chosen);
}

/* A node says things that nobody has told it. */
static void relays_find(struct generic *g)
{
    struct map latest = {0};
    EACH_END (m, g) {
        struct generic_process *process = generic_process(g, m->parcel->process);
        if (process->is_author)
            continue;
        equals_link(&latest, KEY(m->parcel->process, meaning_of(m)), m);
        if (!is_send(m))
            continue;
        origin_find(m);
        origins_sort(m);
        process->is_author = is_raft(m) && !m->parcel->origin;
        process->is_router = !process->is_author && (process->is_router || is_raft(m));
    }
    map_fini(&latest);
}

/* The send at the start of the chain; NULL: it was not recorded. */
static struct generic_message *author_find(struct generic *g, struct generic_message *m)
{
    for (size_t i = 0; i < CHAIN_MOST && m->parcel->origin; i++) {
        m = m->parcel->origin;
        if (!generic_process(g, m->parcel->process)->is_router)
            return m;
    }
    return NULL;
}

/* ---- messages ---- */

/* Each of these maps leads to a message that arrived, or to an end. */
struct routes {
    struct map inboxes;  /* by a channel or an address: an end at which an author had it */
    struct map outlets;  /* by outlet_key */
    struct map askers;   /* by asker_key; `routes` itself if several have asked */
    struct map by_field; /* by the sender's process and the field that names the receiver */
};

static uint64_t inbox_key(const struct generic_parcel *p, const char *address)
{
    return p->channel ?: map_text_key(address);
}

static uint64_t outlet_key(const struct generic_message *send)
{
    return KEY(send->sent.at.process, send->parcel->channel);
}

static uint64_t asker_key(const struct generic_message *m, uint32_t asked)
{
    return KEY(asked, m->term, m->type == RAFT_REQUEST_VOTE || m->type == RAFT_REQUEST_VOTE_RESULT);
}

static bool is_ancestor(struct generic *g, uint32_t number, uint32_t of)
{
    while (of > number && generic_process(g, of)->parent < of)
        of = generic_process(g, of)->parent;
    return of == number;
}

/* A test that makes up requests has started its node, or has no address. */
static void servers_mark(struct generic *g, const struct generic_message *m)
{
    struct generic_process *sender = generic_process(g, m->sent.at.process);
    generic_process(g, m->received.at.process)->is_server |= m->received.at.process && generic_is_request(m);
    const bool may_inherit = m->parcel->channel || generic_process(g, sender->parent)->has_bound;
    const bool is_sibling =
        may_inherit && m->received.at.process && !is_ancestor(g, m->sent.at.process, m->received.at.process);
    sender->is_server |= sender->is_author && (sender->has_bound || is_sibling);
}

/* Gives the message the fields that a connection would give it. `inbox` is the receiver's address. */
static void addresses_fill(struct generic *g, struct generic_message *m, const char *inbox)
{
    const char *source = m->parcel->local;
    const bool is_from_bound = generic_has_bound(g, m->sent.at.process, source);
    const bool is_to_bound = generic_has_bound(g, m->received.at.process, inbox);
    /* A reply from a throwaway socket is like one on a connection of its own. */
    m->is_from_server = m->is_reply && (is_from_bound || !is_to_bound);
    const char *client = m->is_from_server ? inbox : source;
    m->server = m->is_from_server ? source : inbox;
    m->client = is_from_bound && is_to_bound ? client : NULL;
    m->connection = KEY(map_text_key(client), map_text_key(m->server));
    servers_mark(g, m);
}

/* The receive becomes the whole message. */
static void message_join(struct generic *g, struct routes *r, struct generic_message *m, struct generic_message *send)
{
    const struct generic_message *hop = m->parcel->origin;
    m->parcel->inbox = m->parcel->local;
    assert(hop && is_send(send) && !is_send(m));
    m->sent = send->sent;
    m->end = send->end;
    m->parcel->local = *send->parcel->local || hop != send ? send->parcel->local : m->parcel->peer;
    addresses_fill(g, m, m->parcel->inbox);

    if (hop != send)
        generic_process(g, m->received.at.process)->router = hop->sent.at.process;
    if (is_raft(m))
        map_put(&r->outlets, outlet_key(send), m);
    if (send->has & SAYS(RECEIVER))
        map_put(&r->by_field, KEY(m->sent.at.process, send->value[SAYS_RECEIVER]), m);
    if (generic_is_request(m)) {
        const uint64_t key = asker_key(m, m->received.at.process);
        const struct generic_message *before = map_get(&r->askers, key) ?: m;
        const bool is_only = (const void *)before != r && before->sent.at.process == m->sent.at.process;
        map_put(&r->askers, key, is_only ? (void *)m : r);
    }
    send->type = RAFT_NONE;
}

static void receive_finish(struct generic *g, struct routes *r, struct generic_message *m)
{
    const struct generic_process *receiver = generic_process(g, m->received.at.process);
    struct generic_message *send = author_find(g, m);
    /* A restarted node may be killed before it has said anything. */
    const bool is_node = receiver->is_author || map_get(&r->inboxes, inbox_key(m->parcel, m->parcel->local));
    if (is_node && !receiver->is_router && send) {
        message_join(g, r, m, send);
        return;
    }
    if (receiver->is_author && is_raft(m))
        g->doubts |= DOUBT_NODES;
    m->type = RAFT_NONE;
}

/* A lost message still shows the state of its sender, even if nothing tells whom it was for. */
static void lost_finish(struct generic *g, const struct routes *r, struct generic_message *m)
{
    const struct generic_parcel *p = m->parcel;
    const struct generic_message *inbox = map_get(&r->inboxes, inbox_key(p, p->peer));
    const struct generic_message *named = map_get(&r->by_field, KEY(m->sent.at.process, m->value[SAYS_RECEIVER]));
    const struct generic_message *asker = m->is_reply ? map_get(&r->askers, asker_key(m, m->sent.at.process)) : NULL;
    const bool is_for_peer = inbox || named || (m->type != RAFT_OTHER && map_get(&r->outlets, outlet_key(m)));
    /* It reached a process that is no node, such as a collector of logs. */
    const bool is_elsewhere = !p->channel && p->is_taken && !generic_process(g, m->sent.at.process)->router;
    if (!is_for_peer || is_elsewhere || !generic_process(g, m->sent.at.process)->is_author) {
        m->type = RAFT_NONE;
        return;
    }

    if (inbox)
        m->received.at.process = inbox->parcel->process;
    else if (named)
        m->received.at.process = named->received.at.process;
    else if (asker && (const void *)asker != r)
        m->received.at.process = asker->sent.at.process;
    addresses_fill(g, m, inbox ? p->peer : "");
}

void generic_routes_find(struct generic *g)
{
    struct routes r = {0};
    addresses_resolve(g);
    hops_find(g);
    relays_find(g);
    EACH_END (m, g) {
        const bool shows_inbox = m->parcel->channel ? !is_send(m) : *m->parcel->local != '\0';
        if (shows_inbox && generic_process(g, m->parcel->process)->is_author)
            map_put(&r.inboxes, inbox_key(m->parcel, m->parcel->local), m);
    }
    EACH_END (m, g) {
        if (!is_send(m))
            receive_finish(g, &r, m);
    }
    EACH_END (m, g) {
        if (m->type && !m->received.order)
            lost_finish(g, &r, m);
    }
    map_fini(&r.inboxes);
    map_fini(&r.outlets);
    map_fini(&r.askers);
    map_fini(&r.by_field);
}
