#include "protocol/probed.h"

#include <stdlib.h>

#include "protocol/facts.h"
#include "protocol/map.h"
#include "store/derived.h"
#include "util/alloc.h"

struct probed {
    struct derived *records;
    struct map replaced; /* by process */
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
    free(p);
}

static void fact_place(void *context, const struct raft_fact *stored)
{
    const struct probed *p = context;
    struct raft_fact fact = *stored;
    fact.process = p->event->process;
    fact.sequence = p->event->sequence;
    fact.time = p->event->time;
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

bool probed_replaces(const struct probed *p, uint32_t process)
{
    return map_get(&p->replaced, process) != NULL;
}
