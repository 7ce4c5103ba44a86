/* Clients of durable pull consumers. Delivery is "at least once", so a message may come again until the server has
 * confirmed its ack. */
#include "workload/nats/nats.h"

#include <inttypes.h>

#include "util/alloc.h"

#define BATCH 16
#define LINGER (30 * MILLISECOND) /* after a pull has ended, for the messages of a second leader */

struct batch {
    uint64_t began;
    size_t count;
    struct {
        struct nats_message *message;
        uint64_t sequence;
        char reply[256];
    } item[BATCH];
};

static struct nats_receipt *receipt_find(const struct nats_consumer *c, uint64_t sequence)
{
    for (size_t i = 0; i < c->receipts; i++)
        if (c->receipt[i].sequence == sequence)
            return &c->receipt[i];
    return NULL;
}

struct nats_leaders nats_consumer_leaders(const struct nats *n, const struct nats_consumer *c)
{
    struct nats_leaders l = {0};
    int followers[WORKLOAD_NODES + 1] = {0}, claimant[WORKLOAD_NODES], claimants = 0;
    for (int node = 1; node <= n->options->nodes; node++) {
        json_t *view = nats_view(node, NULL);
        const json_t *own = nats_view_consumer(view, c);
        const int followed = nats_group_of(n, own).leader;
        const char *id = jr_text(json_object_get(own, "cluster"), "raft_group");
        if (*id)
            snprintf(l.group, sizeof l.group, " (Raft group %.40s)", id);
        json_decref(view);
        followers[followed]++;
        if (followed == node)
            claimant[claimants++] = node;
    }
    l.leader = claimants ? claimant[0] : 0;
    if (claimants < 2)
        return l;
    const bool is_first_followed = followers[claimant[0]] >= followers[claimant[1]];
    l.leader = claimant[!is_first_followed];
    l.other = claimant[is_first_followed];
    return l;
}

/* A consumer with one replica confirms an ack first, and writes its state about 100 ms later. So it promises only the
 * acks that its server has outlived. A client can tell that only if there is a single server. */
static bool is_ack_durable(const struct nats_consumer *c, const struct nats_receipt *r)
{
    return r->confirmed && (r->confirmed > c->stream->single_until || r->seconds_outlived >= 2);
}

static void repetition_check(const struct nats *n, const struct nats_consumer *c, const struct nats_receipt *r,
                             const struct nats_delivery *d, const struct nats_message *m, uint64_t began)
{
    const bool is_twin = r->pull == c->pulls && r->count == d->count;
    const bool is_after_ack = is_ack_durable(c, r) && r->confirmed < began;
    if (!is_twin && !is_after_ack)
        return;
    const struct nats_leaders l = nats_consumer_leaders(n, c);
    if (l.other)
        workload_broken(&(struct promise){.name = "two-leaders", .node = l.other},
                        "consumer %s%s has two leaders, n%d and n%d, and delivered \"%s\" twice", c->asset.name,
                        l.group, l.leader, l.other, m->id);
    if (is_after_ack)
        workload_broken(
            &(struct promise){
                .name = "ack-lost", .node = l.leader, .acknowledged = r->confirmed, .setting = n->setting},
            "consumer %s%s delivered \"%s\" (sequence %" PRIu64 ") again after it had confirmed the ack", c->asset.name,
            l.group, m->id, d->sequence);
}

static void delivery_note(const struct nats *n, struct nats_consumer *c, const struct nats_frame *f, struct batch *b)
{
    struct nats_delivery d;
    if (!nats_delivery_read(&d, f->reply))
        workload_unchecked("a delivery has the reply subject \"%s\", whose form is unknown", f->reply);
    struct nats_message *m = nats_ledger_read(&c->stream->ledger, d.sequence, f->payload, f->size, 0);
    if (*c->filter && !text_is(c->filter, m->subject))
        workload_broken(&(struct promise){.name = "filter-ignored"}, "consumer %s of %s delivered \"%s\" of %s",
                        c->asset.name, c->filter, m->id, m->subject);
    struct nats_receipt *r = receipt_find(c, d.sequence);
    if (r) {
        repetition_check(n, c, r, &d, m, b->began);
    } else {
        r = ARRAY_ADD(c->receipt, c->receipts);
        *r = (struct nats_receipt){.sequence = d.sequence};
    }
    r->pull = c->pulls;
    r->count = d.count;
    if (b->count == BATCH)
        return;
    b->item[b->count].message = m;
    b->item[b->count].sequence = d.sequence;
    text_copy(f->reply, b->item[b->count++].reply, sizeof b->item->reply);
}

static void pull(struct nats_client *k, struct nats_consumer *c, size_t wanted, struct batch *b)
{
    char subject[100], request[64];
    snprintf(subject, sizeof subject, "$JS.API.CONSUMER.MSG.NEXT.%s.%s", c->stream->asset.name, c->asset.name);
    snprintf(request, sizeof request, "{\"batch\":%zu,\"expires\":%" PRIu64 "}", wanted, SECOND);
    b->began = workload_now();
    b->count = 0;
    c->pulls++;
    if (!nats_request_many(&k->link, subject, request, NULL))
        return;
    bool is_served = false;
    struct nats_frame f;
    for (uint64_t deadline = b->began + NATS_PATIENCE; nats_next(&k->link, deadline, &f, NULL);) {
        if (!f.status)
            delivery_note(k->nats, c, &f, b);
        is_served |= f.status != 503;
        if (f.status || b->count >= wanted)
            deadline = workload_now() + LINGER;
    }
    if (!is_served)
        nats_link_close(&k->link);
}

static void confirmation_note(const struct nats_client *k, struct nats_consumer *c, struct nats_receipt *confirmed)
{
    const uint64_t now = workload_now();
    if (!confirmed->confirmed) {
        confirmed->confirmed = confirmed->outlived = now;
        confirmed->connection = k->link.serial;
    }
    /* One long interval could be a pause of the server, so is_ack_durable wants two. */
    for (struct nats_receipt *r = c->receipt; k->nats->options->nodes == 1 && r < c->receipt + c->receipts; r++) {
        if (r->connection == k->link.serial && now - r->outlived >= SECOND) {
            r->outlived = now;
            r->seconds_outlived++;
        }
    }
}

/* With `careless`, some messages get no ack or a negative one, and so must come again. */
static size_t consume(struct nats_client *k, struct nats_consumer *c, size_t wanted, struct chance *careless)
{
    struct batch b;
    pull(k, c, wanted, &b);
    if (b.count && careless && !chance_below(careless, 3))
        nats_rendezvous();
    for (size_t i = 0; i < b.count; i++) {
        const uint64_t choice = careless ? chance_below(careless, 16) : 2;
        if (choice == 0)
            continue;
        const bool is_ack = choice != 1;
        struct nats_receipt *r = receipt_find(c, b.item[i].sequence);
        r->is_ack_sent |= is_ack;
        if (is_ack && c->stream->retention != NATS_LIMITS)
            b.item[i].message->removal = NATS_MAYBE_REMOVED;
        struct nats_frame f;
        if (!nats_request(&k->link, b.item[i].reply, "", is_ack ? "+ACK" : "-NAK", &f, NULL))
            break;
        if (is_ack)
            confirmation_note(k, c, r);
    }
    return b.count;
}

void nats_consumer_step(void *client, struct chance *c)
{
    struct nats_client *k = client;
    consume(k, k->consumer, 1 + chance_below(c, BATCH), c);
}

void nats_consumer_check_floor(const struct nats_consumer *c, uint64_t sequence, int node)
{
    const struct nats_ledger *l = &c->stream->ledger;
    for (size_t i = 0; i < l->count; i++) {
        const struct nats_message *m = l->message[i];
        const bool is_wanted = !*c->filter || text_is(c->filter, m->subject);
        if (!is_wanted || !nats_ledger_must_keep(l, m) || m->sequence > sequence)
            continue;
        const struct nats_receipt *r = receipt_find(c, m->sequence);
        if (r && r->is_ack_sent)
            continue;
        const struct promise p = nats_ledger_promise(l, "message-skipped", node, m);
        workload_broken(&p, "consumer %s %s \"%s\" (stream %s, sequence %" PRIu64 ")%s", c->asset.name,
                        r ? "dropped" : "skipped the acknowledged", m->id, l->stream, m->sequence,
                        r ? ", which got no ack" : "");
    }
}

static bool drain_attempt(void *client, struct drd_error *e)
{
    struct nats_client *k = client;
    if (!nats_consumer_info(k, k->consumer, e))
        return false;
    const uint64_t pending = jr_uint(k->answer, "num_pending"), open = jr_uint(k->answer, "num_ack_pending");
    if (!pending && !open) {
        /* A new leader may not have counted its messages yet, so only a pull shows that none is left. */
        if (!consume(k, k->consumer, BATCH, NULL))
            return true;
        return error_set(e, DRD_EXIT_CANNOT, "it delivers messages although it reports none");
    }
    for (size_t left = k->consumer->stream->ledger.count / BATCH + 1; left; left--)
        if (consume(k, k->consumer, BATCH, NULL) < BATCH)
            break;
    return error_set(e, DRD_EXIT_CANNOT, "%" PRIu64 " messages are undelivered, and %" PRIu64 " await an ack", pending,
                     open);
}

void nats_consumer_drain(struct nats_client *k, struct nats_consumer *c)
{
    struct drd_error e = {0};
    k->consumer = c;
    const bool is_drained = workload_within(NATS_RECOVERY, drain_attempt, k, &e);
    struct promise p = {.node = nats_group_of(k->nats, k->answer).leader, .setting = k->nats->setting};
    if (is_drained) {
        nats_consumer_check_floor(c, UINT64_MAX, p.node);
        return;
    }
    p.name = k->code == NATS_NO_CONSUMER ? "consumer-lost" : "consumer-stuck";
    if (k->code == NATS_NO_CONSUMER)
        workload_broken(&p, "consumer %s of stream %s is gone", c->asset.name, c->stream->asset.name);
    workload_broken(&p, "consumer %s of stream %s does not finish after the faults: %s", c->asset.name,
                    c->stream->asset.name, e.message);
}
