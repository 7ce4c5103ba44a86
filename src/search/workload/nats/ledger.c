#include "workload/nats/ledger.h"

#include <inttypes.h>

#include "util/alloc.h"
#include "util/text.h"

struct nats_message *nats_ledger_add(struct nats_ledger *l, const char *subject)
{
    static unsigned messages;
    struct nats_message *m = xcalloc(1, sizeof *m);
    snprintf(m->id, sizeof m->id, "%s-%05u", l->history ? "value" : "message", ++messages);
    text_copy(subject, m->subject, sizeof m->subject);
    m->sent = workload_now();
    return *ARRAY_ADD(l->message, l->count) = m;
}

static bool may_be_removed(const struct nats_ledger *l, const struct nats_message *m)
{
    return m->removal != NATS_KEPT || l->open_purges || m->sequence < l->purged_below;
}

bool nats_ledger_must_keep(const struct nats_ledger *l, const struct nats_message *m)
{
    return m->acknowledged && !may_be_removed(l, m);
}

struct promise nats_ledger_promise(const struct nats_ledger *l, const char *name, int node,
                                   const struct nats_message *lost)
{
    return (struct promise){.name = name,
                            .node = node,
                            .data = lost ? lost->id : NULL,
                            .acknowledged = lost ? lost->acknowledged : 0,
                            .setting = l->setting};
}

static const char *key_of(const struct nats_message *m)
{
    const char *dot = strrchr(m->subject, '.');
    return dot ? dot + 1 : m->subject;
}

/* Two messages cannot have one sequence. */
static void owner_check(const struct nats_ledger *l, const struct nats_message *m, uint64_t sequence, int node)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct nats_message *old = l->message[i];
        if (old == m || old->sequence != sequence)
            continue;
        const struct promise p = nats_ledger_promise(l, old->acknowledged ? "message-replaced" : "reads-differ", node,
                                                     old->acknowledged ? old : NULL);
        workload_broken(&p, "stream %s gave sequence %" PRIu64 " of the %s \"%s\" to \"%s\"", l->stream, sequence,
                        old->acknowledged ? "acknowledged" : "already read", old->id, m->id);
    }
}

/* A server rebuilds its table of ids from the messages that it still has, so it may forget a removed message. */
static void duplicate_check(const struct nats_ledger *l, const struct nats_message *m, uint64_t sequence, int node)
{
    if (l->history || !m->sequence || m->sequence == sequence || may_be_removed(l, m))
        return;
    if (sequence < l->purged_below)
        return;
    const struct promise p = nats_ledger_promise(l, "not-deduplicated", node, m->acknowledged ? m : NULL);
    workload_broken(&p, "stream %s stored \"%s\" at sequence %" PRIu64 ", and again at %" PRIu64 " with the same id",
                    l->stream, m->id, m->sequence, sequence);
}

static void order_check(const struct nats_ledger *l, const struct nats_message *m, uint64_t sequence, int node)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct nats_message *old = l->message[i];
        if (!old->acknowledged || old->acknowledged >= m->sent || old->sequence <= sequence)
            continue;
        const struct promise p = nats_ledger_promise(l, "sequence-went-back", node, old);
        workload_broken(&p, "stream %s acknowledged \"%s\" at sequence %" PRIu64 ", and later \"%s\" at %" PRIu64,
                        l->stream, old->id, old->sequence, m->id, sequence);
    }
}

/* No write of the key lies between the revision that `swap` expected and its own. */
static void swap_check(const struct nats_ledger *l, const struct nats_message *swap, const struct nats_message *other)
{
    if (!swap->is_conditional || !text_is(swap->subject, other->subject))
        return;
    if (other->sequence <= swap->expected || other->sequence >= swap->sequence)
        return;
    const struct promise p = nats_ledger_promise(l, "compare-and-set", 0, other->acknowledged ? other : NULL);
    workload_broken(&p,
                    "a compare-and-set of key \"%s\" expected revision %" PRIu64 ", but overwrote \"%s\" at revision "
                    "%" PRIu64,
                    key_of(swap), swap->expected, other->id, other->sequence);
}

static void sequence_note(const struct nats_ledger *l, struct nats_message *m, uint64_t sequence, int node)
{
    owner_check(l, m, sequence, node);
    duplicate_check(l, m, sequence, node);
    if (m->sequence)
        return;
    order_check(l, m, sequence, node);
    m->sequence = sequence;
    for (size_t i = 0; l->history && i < l->count; i++) {
        swap_check(l, m, l->message[i]);
        swap_check(l, l->message[i], m);
    }
}

void nats_ledger_acknowledge(struct nats_ledger *l, struct nats_message *m, uint64_t sequence, int node)
{
    if (!sequence)
        workload_broken(&(struct promise){.name = "no-sequence", .node = node},
                        "stream %s acknowledged \"%s\" without a sequence number", l->stream, m->id);
    sequence_note(l, m, sequence, node);
    if (!m->acknowledged)
        m->acknowledged = workload_now();
}

struct nats_message *nats_ledger_read(struct nats_ledger *l, uint64_t sequence, const char *payload, size_t size,
                                      int node)
{
    size_t length = size;
    while (length && payload[length - 1] == NATS_PADDING)
        length--;
    for (size_t i = 0; sequence && i < l->count; i++) {
        struct nats_message *m = l->message[i];
        if (strlen(m->id) == length && !memcmp(m->id, payload, length)) {
            sequence_note(l, m, sequence, node);
            return m;
        }
    }
    char quoted[48];
    const struct promise p = nats_ledger_promise(l, "message-unknown", node, NULL);
    workload_broken(&p, "stream %s has %s at sequence %" PRIu64 ", which no client published to it", l->stream,
                    text_quote(payload, length, quoted, sizeof quoted), sequence);
}

__attribute__((noreturn)) static void loss_report(const struct nats_ledger *l, const struct nats_message *m,
                                                  size_t losses, int node)
{
    char who[16] = "every replica", more[48] = "";
    if (node)
        snprintf(who, sizeof who, "n%d", node);
    if (losses > 1)
        snprintf(more, sizeof more, ", and %zu more", losses - 1);
    const struct promise p = nats_ledger_promise(l, "message-lost", node, m);
    if (l->history)
        workload_broken(&p, "%s lost the acknowledged \"%s\" (key \"%s\", revision %" PRIu64 ")%s", who, m->id,
                        key_of(m), m->sequence, more);
    workload_broken(&p, "%s lost the acknowledged \"%s\" (stream %s, sequence %" PRIu64 ")%s", who, m->id, l->stream,
                    m->sequence, more);
}

void nats_ledger_check_gap(const struct nats_ledger *l, uint64_t first, uint64_t last, int node)
{
    const struct nats_message *lost = NULL;
    size_t losses = 0;
    /* A gap in a bucket may be a value that a later one has replaced. */
    for (size_t i = 0; !l->history && i < l->count; i++) {
        const struct nats_message *m = l->message[i];
        if (nats_ledger_must_keep(l, m) && m->sequence >= first && m->sequence <= last && !losses++)
            lost = m;
    }
    if (lost)
        loss_report(l, lost, losses, node);
}

/* Whether the copy has `m`, or the later values of its key that replace it */
static bool is_accounted_for(const struct nats_ledger *l, const struct nats_message *m, const struct nats_copy *copy)
{
    size_t later = 0;
    for (const struct nats_stored *s = copy->stored; s < copy->stored + copy->count; s++) {
        if (s->message == m)
            return true;
        const bool is_later_value = l->history && s->sequence > m->sequence && text_is(s->message->subject, m->subject);
        if (is_later_value && (s->message->is_rollup || ++later == l->history))
            return true;
    }
    return false;
}

/* Reports the messages that all these copies lack. */
static void losses_check(const struct nats_ledger *l, const struct nats_copy *copy, size_t copies)
{
    const struct nats_message *lost = NULL;
    size_t losses = 0;
    for (size_t i = 0; i < l->count; i++) {
        const struct nats_message *m = l->message[i];
        bool is_lost = nats_ledger_must_keep(l, m);
        for (const struct nats_copy *c = copy; is_lost && c < copy + copies; c++)
            is_lost = !is_accounted_for(l, m, c);
        /* A bucket has rightly dropped its older values, so only the newest is sure to have been there. */
        if (is_lost && (!losses++ || l->history))
            lost = m;
    }
    if (lost)
        loss_report(l, lost, l->history ? 1 : losses, copies == 1 ? copy->node : 0);
}

static void removals_check(const struct nats_ledger *l, const struct nats_copy *copy)
{
    for (const struct nats_stored *s = copy->stored; s < copy->stored + copy->count; s++) {
        if (s->message->removal != NATS_REMOVED || s->sequence != s->message->sequence)
            continue;
        const struct promise p = nats_ledger_promise(l, "removal-undone", copy->node, NULL);
        workload_broken(&p, "n%d has \"%s\" (stream %s, sequence %" PRIu64 "), whose removal was acknowledged",
                        copy->node, s->message->id, l->stream, s->sequence);
    }
}

void nats_ledger_check_copies(const struct nats_ledger *l, const struct nats_copy *copy, size_t copies)
{
    if (copies > 1)
        losses_check(l, copy, copies);
    for (size_t i = 0; i < copies; i++)
        losses_check(l, &copy[i], 1);
    for (size_t i = 0; i < copies; i++)
        removals_check(l, &copy[i]);
}
