#include "flow/flow.h"

#include <stdlib.h>
#include <string.h>

#include "flow/flow_internal.h"
#include "trace/numbers.h"
#include "util/alloc.h"

static char *bytes_text(const uint8_t *data, size_t length)
{
    return data ? xstrndup((const char *)data, length) : NULL;
}

static void cwd_set(struct process *p, const char *cwd)
{
    free(p->cwd);
    p->cwd = cwd ? xstrdup(cwd) : NULL;
}

static int64_t map_int(struct trace_bytes map, const char *key)
{
    struct unpack u;
    return trace_map_find(map, key, &u) && (u.type == UNPACK_INT || u.type == UNPACK_BOOL) ? u.value : 0;
}

static void on_start(struct flow *f, struct process *p, const struct trace_event *event)
{
    struct trace_bytes map = event->field_bytes[0];
    struct unpack cwd, host;
    uint32_t number = (uint32_t)map_int(map, "parent");
    struct process *parent = number && number != event->process ? map_get(&f->processes, number) : NULL;
    if (parent && !p->cwd)
        cwd_set(p, parent->cwd);
    if (parent && map_int(map, "same_pid"))
        flow_process_free(f, parent);
    if (trace_map_find(map, "cwd", &cwd) && cwd.type == UNPACK_STR) {
        free(p->cwd);
        p->cwd = bytes_text(cwd.data, cwd.length);
    }
    if (!p->host && trace_map_find(map, "host", &host) && host.type == UNPACK_STR)
        p->host = bytes_text(host.data, host.length);
}

/* The child has the directory of this moment, whatever the parent does before the child's first event. */
static void on_fork(struct flow *f, const struct process *p, const struct trace_event *event)
{
    const uint32_t child = (uint32_t)event->field[0];
    if (event->field[0] > 0 && !map_get(&f->processes, child))
        cwd_set(flow_process(f, child), p->cwd);
}

static void on_vfork_begin(struct process *p)
{
    if (!p->parent_cwd && p->cwd)
        p->parent_cwd = xstrdup(p->cwd);
}

static void on_vfork_end(struct process *p)
{
    if (!p->parent_cwd || descriptors_is_vfork_child(p->descriptors, p->user))
        return;
    free(p->cwd);
    p->cwd = p->parent_cwd;
    p->parent_cwd = NULL;
}

static struct begun **begun_find(struct process *p, uint32_t thread)
{
    struct begun **link = &p->begun;
    while (*link && (*link)->thread != thread)
        link = &(*link)->next;
    return link;
}

static struct begun *begun_take(struct process *p, uint32_t thread)
{
    struct begun **link = begun_find(p, thread), *b = *link;
    if (!b)
        return NULL;
    *link = b->next;
    b->next = NULL;
    return b;
}

static void begun_copy(struct begun *b, const struct trace_event *event)
{
    memcpy(b->argument, event->argument, sizeof b->argument);
    for (int i = 0; i < 6; i++) {
        struct trace_bytes in = event->input[i];
        if (in.data)
            b->input[i] = (struct trace_bytes){xmemdup(in.data, in.length), in.length};
    }
}

static void on_enter(struct flow *f, struct process *p, const struct trace_event *event, const struct flow_at *at)
{
    flow_begun_free(begun_take(p, event->thread)); /* a call that never came back: the thread was cancelled in it */
    if (!flow_call_handler(event->call))
        return;
    struct begun *b = xcalloc(1, sizeof *b);
    b->thread = event->thread;
    b->call = event->call;
    b->sequence = event->sequence;
    b->writes = f->writes;
    begun_copy(b, event);
    b->next = p->begun;
    p->begun = b;
    flow_send_begun(f, p, b, at);
}

static void on_call(struct flow *f, struct process *p, const struct trace_event *event, const struct flow_at *at)
{
    struct begun *b = *begun_find(p, event->thread);
    if (b && b->call == event->code)
        begun_take(p, event->thread);
    else
        b = NULL;
    flow_call_fn handler = flow_call_handler(event->code);
    if (handler && event->complete) {
        struct call c = {f, p, event, b, event->result, *at, event->argument, event->output, {{NULL, 0}}};
        for (int i = 0; i < 6; i++)
            c.input[i] = event->input[i].data || !b ? event->input[i] : b->input[i];
        handler(&c);
    } else if (handler && !b) {
        /* The process was killed in this call. A send wakes its receiver before it returns, so its bytes may arrive. */
        on_enter(f, p, event, at);
    }
    flow_begun_free(b);
}

static void on_named(struct flow *f, struct process *p, const struct trace_event *event, const struct flow_at *at)
{
    switch (event->code) {
    case TRACE_START: on_start(f, p, event); break;
    case TRACE_FORK: on_fork(f, p, event); break;
    case TRACE_VFORK_BEGIN: on_vfork_begin(p); break;
    case TRACE_VFORK_END: on_vfork_end(p); break;
    case TRACE_CONNECTION: flow_connection_event(f, p, event); break;
    case TRACE_ENTER: on_enter(f, p, event, at); break;
    case TRACE_END: /* the child of vfork ends in the parent's stream: its VFORK_END follows */
        if (!descriptors_is_vfork_child(f->descriptors, p->user))
            flow_process_free(f, p);
        break;
    default: break;
    }
}

bool flow_wants(int32_t code)
{
    return flow_call_handler(code) || descriptors_wants(code);
}

void flow_event(struct flow *f, const struct trace_event *event)
{
    if (!flow_wants(event->code))
        return;
    struct process *p = flow_process(f, event->process);
    p->user.thread = event->thread;
    f->at = flow_at(event);
    descriptors_see(f->descriptors, event);
    if (event->call >= 0 && event->input[1].data)
        flow_parcels_tell(f, p, event, FLOW_SENT);
    if (event->code >= 0)
        on_call(f, p, event, &f->at);
    else
        on_named(f, p, event, &f->at);
}

static void on_released(void *context, struct open_file *file)
{
    struct flow *f = context;
    struct description *d = (struct description *)file;
    if (d->end)
        flow_end_close(f, d->end, &f->at);
    flow_file_unref(f, d->file);
    free(d->addresses);
}

struct flow *flow_create(const struct flow_handler *handler)
{
    struct flow *f = xcalloc(1, sizeof *f);
    f->on = *handler;
    f->descriptors = descriptors_create(&(struct descriptors_reader){sizeof(struct description), f, on_released});
    return f;
}

void flow_destroy(struct flow *f)
{
    if (!f)
        return;
    f->at = (struct flow_at){.process = 0};
    while (f->processes.count)
        for (size_t i = 0; i < f->processes.capacity; i++)
            if (f->processes.slot[i].value)
                flow_process_free(f, f->processes.slot[i].value);
    descriptors_destroy(f->descriptors);
    map_fini(&f->processes);
    flow_connections_fini(f);
    map_fini(&f->files);
    flow_closed_fini(f);
    map_fini(&f->fifos);
    free(f);
}
