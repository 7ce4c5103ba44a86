#include "protocol/probed.h"

#include <stdlib.h>

#include "protocol/fact_parts.h"
#include "protocol/facts.h"
#include "util/map.h"
#include "protocol/transit.h"
#include "store/derived.h"
#include "util/alloc.h"

#define COPIES 8
#define FIRST_ID UINT64_C(0x70726f6265000000)

/* The ids of equal messages that are on their way, the oldest first. */
struct copies {
    uint64_t id[COPIES];
    size_t count;
};

struct probed {
    struct derived *records;
    struct map replaced;   /* by process */
    struct transit flying; /* by content: struct copies */
    struct fact_parts parts;
    uint64_t messages;
    const struct trace_event *event;
    raft_fact_fn fn;
    void *context;
};

struct probed *probed_open(struct store *s)
{
    struct derived *records = derived_open(s, DERIVED_FACT);
    return records ? xmemdup(&(struct probed){.records = records}, sizeof(struct probed)) : NULL;
}

void probed_close(struct probed *p)
{
    if (!p)
        return;
    derived_close(p->records);
    map_fini(&p->replaced);
    transit_fini(&p->flying);
    free(p);
}

static uint64_t content_key(const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    const uint64_t part[] = {f->group,
                             map_text_key(m->from),
                             map_text_key(m->to),
                             m->type,
                             m->pre_vote,
                             m->success,
                             m->term,
                             m->prev_index,
                             m->match,
                             m->commit,
                             m->entries};
    return map_key(part, sizeof part);
}

/* A probe sees no connection, so the two ends of a message are paired by content. Of equal messages the latest is
 * taken, since the earlier ones may be lost. Returns 0 for a message that was not seen to be sent. */
static uint64_t message_id(struct probed *p, const struct raft_fact *f)
{
    const uint64_t key = content_key(f);
    struct copies *c = transit_take(&p->flying, key);
    uint64_t id = 0;
    if (f->kind == RAFT_FACT_SENT) {
        c = c ? c : xcalloc(1, sizeof *c);
        if (c->count == COPIES)
            memmove(c->id, c->id + 1, --c->count * sizeof *c->id);
        id = c->id[c->count++] = FIRST_ID + p->messages++;
    } else if (c) {
        id = c->id[--c->count];
    }
    if (c && c->count)
        transit_put(&p->flying, key, c);
    else
        free(c);
    return id;
}

static void fact_place(void *context, const struct raft_fact *stored)
{
    struct probed *p = context;
    struct raft_fact fact = *stored;
    struct raft_message message;
    if (fact.message && fact.message->type < RAFT_CLIENT_REQUEST) {
        message = *fact.message;
        message.id = message_id(p, &fact);
        fact.message = &message;
    }
    fact.process = p->event->process;
    fact.sequence = p->event->sequence;
    fact.time = p->event->time;
    fact_part_set(&p->parts, &fact);
    if (p->fn)
        p->fn(p->context, &fact);
}

bool probed_tell(struct probed *p, const struct trace_event *event, raft_fact_fn fn, void *context)
{
    struct derived_record r;
    int found;
    p->event = event;
    p->fn = fn;
    p->context = context;
    while ((found = derived_next(p->records, event->process, event->sequence, &r)) > 0) {
        if (r.channel == PROBED_REPLACES)
            map_put(&p->replaced, event->process, p);
        else if (!facts_decode(r.data, r.length, (int)r.position, fact_place, p))
            return false;
    }
    return found == 0;
}

void probed_nodes_tell(struct store *s, const struct store_process *process, size_t processes, raft_fact_fn fn,
                       void *context)
{
    struct trace_event start = {0};
    struct probed p = {derived_open(s, DERIVED_FACT), .event = &start, .fn = fn, .context = context};
    struct derived_record r;
    for (size_t i = 0; p.records && i < processes; i++) {
        start.process = process[i].number;
        while (derived_next(p.records, start.process, UINT64_MAX, &r) > 0) {
            if (r.channel == PROBED_STATED && facts_begin_with(r.data, r.length, RAFT_FACT_NODE))
                facts_decode(r.data, r.length, (int)r.position, fact_place, &p);
        }
    }
    derived_close(p.records);
    transit_fini(&p.flying);
}

static void node_see(void *has_nodes, const struct raft_fact *fact)
{
    *(bool *)has_nodes |= fact_is_probed(fact);
}

bool probed_has_nodes(struct store *s, const struct store_process *process, size_t processes)
{
    bool has_nodes = false;
    probed_nodes_tell(s, process, processes, node_see, &has_nodes);
    return has_nodes;
}

bool probed_replaces(const struct probed *p, uint32_t process)
{
    return map_get(&p->replaced, process) != NULL;
}
