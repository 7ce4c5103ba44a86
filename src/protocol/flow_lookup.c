#include "protocol/flow_lookup.h"

#include "protocol/flow_internal.h"

struct flow_target flow_lookup(const struct flow *f, uint32_t process, int64_t descriptor)
{
    const struct process *p = map_get(&f->processes, process);
    const struct description *d = p ? table_get(p, descriptor) : NULL;
    if (!d)
        return (struct flow_target){.is_known = false};
    return (struct flow_target){.is_known = true, .is_datagram = d->datagram, .file = d->file, .end = d->end};
}

char *flow_lookup_path(const struct flow *f, uint32_t process, int64_t directory, struct trace_bytes path)
{
    const struct process *p = map_get(&f->processes, process);
    return p && path.data ? flow_path(p, directory, path) : NULL;
}
