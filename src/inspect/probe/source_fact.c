/* Chooses the probed fact that shows a decision. Mostly that is the fact at which the rule was broken. But a message
 * only passes a vote on, and a restart only shows that an earlier change was not saved. */
#include "probe/source.h"
#include "util/text.h"

#define ROLE_LEADER 2

struct choice {
    const struct probe_decision *wanted;
    uint64_t order;
    uint32_t group;
    struct map equal; /* how many facts of the event at hand have a key */
    uint64_t event;
    struct shown_fact witness, better;
};

uint64_t shown_fact_key(const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    const char *peer = f->kind == RAFT_FACT_VOTE ? f->peer : "";
    if (m)
        peer = f->kind == RAFT_FACT_SENT ? m->to : m->from;
    const uint64_t part[] = {f->kind, f->term, f->index, (uint64_t)f->role, map_text_key(peer), m ? m->type : 0};
    return map_key(part, sizeof part);
}

static bool is_lost_change(const struct probe_decision *d, const struct raft_fact *f)
{
    switch (d->loss) {
    case PROBE_LOST_TERM: return f->kind == RAFT_FACT_TERM && f->term > d->term;
    case PROBE_LOST_VOTE: return f->kind == RAFT_FACT_VOTE && f->term == d->term && !text_is(f->peer, d->candidate);
    case PROBE_LOST_ENTRY: return f->kind == RAFT_FACT_APPEND && f->index == d->index;
    default: return false;
    }
}

static bool is_election(const struct probe_decision *d, const struct raft_fact *f)
{
    if (d->has_only_message || f->term != d->value)
        return false;
    if (d->kind == PROBE_VOTED)
        return f->kind == RAFT_FACT_VOTE && text_is(f->peer, d->candidate);
    return d->kind == PROBE_LED && f->kind == RAFT_FACT_ROLE && f->role == ROLE_LEADER;
}

static void group_see(void *context, const struct raft_fact *f)
{
    struct choice *c = context;
    if (++c->order == c->wanted->order)
        c->group = f->group;
}

static void fact_see(void *context, const struct raft_fact *f)
{
    struct choice *c = context;
    const struct probe_decision *d = c->wanted;
    c->order++;
    if (f->group != c->group || !text_is(f->self, d->id))
        return;

    if (f->sequence != c->event)
        map_fini(&c->equal);
    c->event = f->sequence;
    struct shown_fact shown = {f->process, f->sequence, f->kind, shown_fact_key(f), .is_lost = is_lost_change(d, f)};
    shown.sends_entries = f->kind == RAFT_FACT_SENT && f->message->type == RAFT_APPEND_ENTRIES;
    shown.number = (uintptr_t)map_get(&c->equal, shown.key) + 1;
    map_put(&c->equal, shown.key, (void *)shown.number);

    /* A sample may follow the message by which the node made its decision known. */
    const bool is_in_time = c->order <= d->order || (!d->loss && !c->better.process);
    if (is_in_time && (d->loss ? shown.is_lost : is_election(d, f)))
        c->better = shown;
    if (c->order == d->order && f->process == d->process && f->sequence == d->event)
        c->witness = shown;
}

struct shown_fact shown_fact_find(struct store *s, const struct probe_decision *d)
{
    struct drd_error ignored = {0};
    struct choice c = {.wanted = d};
    protocol_walk(s, group_see, &c, &ignored);
    c.order = 0;
    protocol_walk(s, fact_see, &c, &ignored);
    map_fini(&c.equal);
    return c.better.process ? c.better : c.witness;
}
