#include "flow/flow_lookup.h"

#include "flow/flow_internal.h"

struct flow_target flow_lookup(const struct flow *f, uint32_t process, int64_t descriptor)
{
    const struct process *p = map_get(&f->processes, process);
    const struct description *d = p ? flow_description(p, descriptor) : NULL;
    if (!d)
        return (struct flow_target){.is_known = false};
    return (struct flow_target){.is_known = true,
                                .id = d->open.id,
                                .is_socket = d->open.kind == OPEN_SOCKET,
                                .is_datagram = d->open.is_datagram,
                                .is_pipe = d->open.pipe != 0,
                                .pid = d->open.pid,
                                .file = d->file,
                                .end = d->end,
                                .offset = d->offset,
                                .tag = d->tag};
}

int flow_output(const struct flow *f, uint32_t process, int64_t descriptor)
{
    const struct process *p = map_get(&f->processes, process);
    return descriptors_output(f->descriptors, p ? p->user : (struct descriptors_user){.process = process}, descriptor);
}

void flow_tag(struct flow *f, uint32_t process, int64_t descriptor, uint64_t tag)
{
    const struct process *p = map_get(&f->processes, process);
    struct description *d = p ? flow_description(p, descriptor) : NULL;
    if (d)
        d->tag = tag;
}

bool flow_has_copy(const struct flow *f, const struct trace_event *event, int64_t descriptor)
{
    return descriptors_has_copy(f->descriptors, descriptors_user(event), descriptor);
}

static bool is_same_file(const struct description *a, const struct description *b)
{
    return a->file ? a->file == b->file : a->open.pipe && a->open.pipe == b->open.pipe;
}

bool flow_holds(const struct flow *f, uint32_t holder, enum flow_holding what, uint32_t process, int64_t descriptor)
{
    const struct process *p = map_get(&f->processes, process);
    const struct process *other = map_get(&f->processes, holder);
    const struct description *own = p ? flow_description(p, descriptor) : NULL;
    const int limit = own && other ? descriptors_limit(f->descriptors, other->user) : 0;
    for (int fd = 0; fd < limit; fd++) {
        const struct description *d = flow_description(other, fd);
        if (!d || d == own || !is_same_file(d, own))
            continue;
        if (what == FLOW_HOLDS_LOCK ? d->has_lock : description_is_writable(d) != description_is_writable(own))
            return true;
    }
    return false;
}

char *flow_lookup_path(const struct flow *f, uint32_t process, int64_t directory, struct trace_bytes path)
{
    const struct process *p = map_get(&f->processes, process);
    return p && path.data ? flow_path(p, directory, path) : NULL;
}
