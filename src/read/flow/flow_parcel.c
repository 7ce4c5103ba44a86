/* Bytes that pass between processes outside connections: see struct flow_parcel. */
#include "flow/flow_internal.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/payloads.h"
#include "trace/numbers.h"
#include "util/alloc.h"

void flow_datagram_addresses(struct description *d, struct trace_bytes local, struct trace_bytes peer)
{
    if (!d || !d->open.is_datagram)
        return;
    if (!d->addresses)
        d->addresses = xcalloc(1, sizeof *d->addresses);
    flow_address_set(&d->addresses->local, local);
    if (peer.data)
        flow_address_set(&d->addresses->peer, peer);
}

void flow_on_bind(struct call *c)
{
    const struct trace_bytes local = c->event->code == SYS_bind ? c->input[1] : c->output[1];
    if (c->result == 0)
        flow_datagram_addresses(call_description(c, 0), local, (struct trace_bytes){.data = NULL});
}

void flow_on_mknod(struct call *c)
{
    const bool has_directory = c->event->code == SYS_mknodat;
    const bool is_there = c->result == 0 || c->result == -EEXIST;
    if (!is_there || !S_ISFIFO(c->argument[1 + has_directory]))
        return;
    char *path = flow_path(c->process, has_directory ? (int32_t)c->argument[0] : AT_FDCWD, c->input[has_directory]);
    if (path)
        map_put(&c->flow->fifos, map_text_key(path), c->flow);
    free(path);
}

/* 0: it is no pipe, FIFO or socket pair. */
static uint64_t channel_of(const struct description *d, enum flow_way way)
{
    return d->open.pipe ?: d->channel[way];
}

void flow_parcels_tell(struct flow *f, const struct process *p, const struct trace_event *event, enum flow_way way)
{
    struct description *d = f->on.parcel ? flow_description(p, event->argument[0]) : NULL;
    if (!d || d->is_muted[way])
        return;
    d->is_muted[way] = !(channel_of(d, way) || d->open.is_datagram) || d->open.family == AF_NETLINK;
    if (d->is_muted[way])
        return;
    if (way == FLOW_RECEIVED && call_gets_from(event->call, event->argument) < 0) /* MSG_PEEK */
        return;

    for (struct payload each = {0}; payload_next(event, &each);) {
        struct flow_parcel parcel = {
            .way = way,
            .at = flow_at(event),
            .data = each.data,
            .offset = d->parcelled[way],
            .file = d->open.id,
            .channel = channel_of(d, way),
            .is_error_output = descriptors_output(f->descriptors, p->user, event->argument[0]) == STDERR_FILENO,
        };
        if (d->addresses)
            parcel.addresses = *d->addresses;
        if (each.peer.length)
            flow_address_set(&parcel.addresses.peer, each.peer);
        d->parcelled[way] += each.data.length;
        if (each.data.length)
            d->is_muted[way] = !f->on.parcel(f->on.context, &parcel);
    }
}
