#include "flow/flow_lookup.h"

#include "flow/flow_internal.h"

struct flow_target flow_lookup(const struct flow *f, uint32_t process, int64_t descriptor)
{
    const struct process *p = map_get(&f->processes, process);
    const struct description *d = p ? table_get(p, descriptor) : NULL;
    if (!d)
        return (struct flow_target){.is_known = false};
    return (struct flow_target){.is_known = true,
                                .is_datagram = d->datagram,
                                .is_pipe = d->pipe != 0,
                                .file = d->file,
                                .end = d->end,
                                .offset = d->offset,
                                .tag = d->tag};
}

void flow_tag(struct flow *f, uint32_t process, int64_t descriptor, uint64_t tag)
{
    const struct process *p = map_get(&f->processes, process);
    struct description *d = p ? table_get(p, descriptor) : NULL;
    if (d)
        d->tag = tag;
}

struct trace_bytes flow_lookup_input(const struct flow *f, const struct trace_event *event, int argument)
{
    const struct process *p = map_get(&f->processes, event->process);
    for (const struct begun *b = p ? p->begun : NULL; b && !event->input[argument].data; b = b->next) {
        if (b->thread == event->thread && b->call == event->code)
            return b->input[argument];
    }
    return event->input[argument];
}

bool flow_holds(const struct flow *f, uint32_t holder, enum flow_holding what, uint32_t process, int64_t descriptor)
{
    const struct process *p = map_get(&f->processes, process);
    const struct process *other = map_get(&f->processes, holder);
    const struct description *own = p ? table_get(p, descriptor) : NULL;
    for (int fd = 0; own && other && fd < other->table.capacity; fd++) {
        const struct description *d = other->table.slot[fd].description;
        if (!d || d == own || !((d->file && d->file == own->file) || (d->pipe && d->pipe == own->pipe)))
            continue;
        if (what == FLOW_HOLDS_LOCK ? d->has_lock : d->writable != own->writable)
            return true;
    }
    return false;
}

char *flow_lookup_path(const struct flow *f, uint32_t process, int64_t directory, struct trace_bytes path)
{
    const struct process *p = map_get(&f->processes, process);
    return p && path.data ? flow_path(p, directory, path) : NULL;
}
