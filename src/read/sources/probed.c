#include "sources/probed.h"

#include <stdlib.h>
#include <string.h>

#include "sources/fact_parts.h"
#include "sources/facts.h"
#include "util/map.h"
#include "protocol/pairing.h"
#include "sources/sources.h"
#include "store/derived.h"
#include "util/alloc.h"
#include "util/secret_value.h"

#define FIRST_ID UINT64_C(0x70726f6265000000)

struct probed {
    struct derived *records;
    struct map whole; /* by process */
    struct pairing pairing;
    struct fact_parts parts;
    const struct trace_event *event;
    raft_fact_fn fn;
    void *context;
};

static struct derived *records_open(struct store *s)
{
    return sources_use_probes(s) ? derived_open(s, DERIVED_FACT) : NULL;
}

struct probed *probed_open(struct store *s)
{
    struct derived *records = records_open(s);
    return records ? xmemdup(&(struct probed){.records = records}, sizeof(struct probed)) : NULL;
}

void probed_close(struct probed *p)
{
    if (!p)
        return;
    derived_close(p->records);
    map_fini(&p->whole);
    pairing_fini(&p->pairing);
    free(p);
}

/* A probe read the command from memory. Entries are compared by their digests, and not by this text. */
static void command_hide(struct raft_entry *entry)
{
    if (entry->type != 'c')
        return;
    secret_text_hide(entry->text, strlen(entry->text));
    secret_text_hide(entry->end, strlen(entry->end));
}

static void fact_place(void *context, const struct raft_fact *stored)
{
    struct probed *p = context;
    struct raft_fact fact = *stored;
    struct raft_message message;
    struct raft_entry *entries = NULL;
    command_hide(&fact.entry);
    if (fact.message && fact.message->type < RAFT_CLIENT_REQUEST) {
        message = *fact.message;
        message.id = pairing_add(&p->pairing, &fact, FIRST_ID);
        fact.message = &message;
        if (message.entry && message.entries)
            message.entry = entries = xmemdup(message.entry, message.entries * sizeof *entries);
        for (size_t i = 0; entries && i < message.entries; i++)
            command_hide(&entries[i]);
    }
    fact.process = p->event->process;
    fact.sequence = p->event->sequence;
    fact.time = p->event->time;
    fact_part_set(&p->parts, &fact);
    if (p->fn)
        p->fn(p->context, &fact);
    free(entries);
}

bool probed_tell(struct probed *p, const struct trace_event *event, raft_fact_fn fn, void *context)
{
    struct derived_record r;
    int found;
    p->event = event;
    p->fn = fn;
    p->context = context;
    while ((found = derived_next(p->records, event->process, event->sequence, &r)) > 0) {
        if (r.channel == PROBED_WHOLE)
            map_put(&p->whole, event->process, p);
        else if (!facts_decode(r.data, r.length, (int)r.position, fact_place, p))
            return false;
    }
    return found == 0;
}

void probed_nodes_tell(const struct run *run, raft_fact_fn fn, void *context)
{
    struct trace_event start = {0};
    struct probed p = {records_open(run->store), .event = &start, .fn = fn, .context = context};
    struct derived_record r;
    for (size_t i = 0; p.records && i < run->processes; i++) {
        start.process = run->process[i].number;
        while (derived_next(p.records, start.process, UINT64_MAX, &r) > 0) {
            if (r.channel == PROBED_STATED && facts_begin_with(r.data, r.length, RAFT_FACT_NODE))
                facts_decode(r.data, r.length, (int)r.position, fact_place, &p);
        }
    }
    derived_close(p.records);
    pairing_fini(&p.pairing);
}

static void node_see(void *has_nodes, const struct raft_fact *fact)
{
    *(bool *)has_nodes |= fact_is_probed(fact);
}

bool probed_has_nodes(const struct run *run)
{
    bool has_nodes = false;
    probed_nodes_tell(run, node_see, &has_nodes);
    return has_nodes;
}

bool probed_is_guessed(struct store *s)
{
    char label[sizeof PROBED_GUESSED] = "";
    return !derived_is_hidden(s) && store_fact(s, PROBED_FACT, label, sizeof label) && !strcmp(label, PROBED_GUESSED);
}

bool probed_is_whole(const struct probed *p, uint32_t process)
{
    return map_get(&p->whole, process) != NULL;
}
