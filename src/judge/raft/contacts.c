#include "raft/contacts.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "sources/walk.h"
#include "util/alloc.h"
#include "util/map.h"

#define SEVERAL UINTPTR_MAX /* in place of a sender */

struct arrival {
    uint64_t content, addressed; /* keys of the datagram, without and with its destination */
    uint32_t receiver;
};

struct search {
    struct raft_contacts found;
    struct map pairs;
    struct map writers;  /* by channel: the latest process that wrote to it */
    struct map senders;  /* by the keys of a datagram: 1 + the process, or SEVERAL */
    struct map received; /* by key and receiver */
    struct arrival *arrival;
    size_t arrivals;
};

static void contact_add(struct search *s, uint32_t sender, uint32_t receiver)
{
    const uint64_t key = map_pair_key(sender, receiver);
    if (sender == receiver || map_get(&s->pairs, key))
        return;
    map_put(&s->pairs, key, s);
    *ARRAY_ADD(s->found.contact, s->found.count) = (struct raft_contact){sender, receiver};
}

static void bytes_see(void *search, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                      const struct flow_at *at)
{
    const struct flow_end *other = end->connection->end[!end->side];
    (void)data;
    if (way == FLOW_RECEIVED && length && other)
        contact_add(search, other->opened.process, at->process);
}

/* A receiver may be bound to all hosts, so only the port counts. Both families have it at the same offset. */
static uint64_t address_key(const struct flow_address *a)
{
    struct sockaddr_in inet;
    memcpy(&inet, a->bytes, sizeof inet);
    if (a->length && (inet.sin_family == AF_INET || inet.sin_family == AF_INET6))
        return inet.sin_port;
    return map_key(a->bytes, a->length);
}

static void sender_add(struct search *s, uint64_t key, uint32_t process)
{
    const uintptr_t known = (uintptr_t)map_get(&s->senders, key), own = (uintptr_t)process + 1;
    map_put(&s->senders, key, (void *)(!known || known == own ? own : SEVERAL));
}

static void datagram_see(struct search *s, const struct flow_parcel *p)
{
    const struct flow_address *destination = p->way == FLOW_SENT ? &p->addresses.peer : &p->addresses.local;
    const uint64_t content = map_key(p->data.data, p->data.length);
    const uint64_t addressed = map_pair_key(content, address_key(destination));
    const uint64_t receipt = map_pair_key(addressed, p->at.process);
    if (p->way == FLOW_SENT) {
        sender_add(s, content, p->at.process);
        sender_add(s, addressed, p->at.process);
    } else if (!map_get(&s->received, receipt)) {
        map_put(&s->received, receipt, s);
        *ARRAY_ADD(s->arrival, s->arrivals) = (struct arrival){content, addressed, p->at.process};
    }
}

static bool parcel_see(void *search, const struct flow_parcel *p)
{
    struct search *s = search;
    if (!p->channel) {
        if (p->data.data)
            datagram_see(s, p);
        return true;
    }
    const uintptr_t writer = (uintptr_t)map_get(&s->writers, p->channel);
    if (p->way == FLOW_SENT)
        map_put(&s->writers, p->channel, (void *)((uintptr_t)p->at.process + 1));
    else if (writer && p->data.length)
        contact_add(s, (uint32_t)(writer - 1), p->at.process);
    return true;
}

/* Two clusters may send the same bytes, so a datagram counts only if one process alone has sent it. A run lacks the
 * destination of some sends. */
static void arrival_match(struct search *s, const struct arrival *a)
{
    const uintptr_t sender = (uintptr_t)(map_get(&s->senders, a->addressed) ?: map_get(&s->senders, a->content));
    if (sender && sender != SEVERAL)
        contact_add(s, (uint32_t)(sender - 1), a->receiver);
}

struct raft_contacts raft_contacts_read(struct store *store)
{
    struct search s = {0};
    const struct walk_listener listener = {&s, .bytes = bytes_see, .parcel = parcel_see};
    protocol_walk_all(store, &listener, NULL); /* The run has been read once, so it is not damaged. */
    for (size_t i = 0; i < s.arrivals; i++)
        arrival_match(&s, &s.arrival[i]);

    map_fini(&s.pairs);
    map_fini(&s.writers);
    map_fini(&s.senders);
    map_fini(&s.received);
    free(s.arrival);
    return s.found;
}
