/* One pass over a recording, for the ends of its connections to other hosts. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "merge/state.h"
#include "util/alloc.h"
#include "util/digits.h"
#include "util/search.h"
#include "util/secret.h"
#include "util/text.h"

/* The times of events are those of the latest reading of the clock. So a send happened after the reading before it, and
 * a receive before the reading after it. The timeline's own times would not do: it delays events that it holds back. */
struct process_clock {
    uint64_t stamp, now;
    struct open_end **receiver; /* have received since the latest reading */
    size_t receivers;
};

/* An end that may still turn out to have its other end in this recording. */
struct open_end {
    struct merge_end *end; /* NULL: it has */
    unsigned references;   /* the connection, and a process_clock */
    bool awaits_time;
};

struct survey {
    struct recording *recording;
    struct process_clock *clock; /* in the order of the processes */
    struct process_clock *current;
};

static void end_free(struct merge_end *end)
{
    if (!end)
        return;
    traffic_fini(&end->traffic[FLOW_SENT]);
    traffic_fini(&end->traffic[FLOW_RECEIVED]);
    free(end);
}

static void open_end_release(struct open_end *open)
{
    if (!--open->references)
        free(open);
}

/* ---- time ---- */

/* `time` 0: the process never read the clock again. */
static void receivers_stamp(struct process_clock *clock, uint64_t time)
{
    for (size_t i = 0; i < clock->receivers; i++) {
        struct open_end *open = clock->receiver[i];
        if (open->end)
            traffic_stamp(&open->end->traffic[FLOW_RECEIVED], time);
        open->awaits_time = false;
        open_end_release(open);
    }
    clock->receivers = 0;
}

static uint64_t start_number(const struct trace_event *start, const char *key)
{
    struct unpack u;
    return trace_map_find(start->field_bytes[0], key, &u) && u.type == UNPACK_INT ? (uint64_t)u.value : 0;
}

static void clock_see(struct process_clock *clock, const struct trace_event *event)
{
    if (event->code == TRACE_START)
        clock->now = clock->stamp = start_number(event, "monotonic");
    else if (event->code == TRACE_TIME)
        clock->now = clock->stamp += (uint64_t)event->field[0];
    else if (event->code == TRACE_CLOCK && event->field[0] == CLOCK_MONOTONIC)
        clock->now = (uint64_t)event->field[1] * 1000000000u + (uint64_t)event->field[2];
    else
        return;
    receivers_stamp(clock, clock->now);
}

/* ---- connections ---- */

static bool address_take(const struct flow_address *from, uint8_t out[CONNECTION_ADDRESS])
{
    return connection_address((struct trace_bytes){from->bytes, from->length}, out);
}

static void on_opened(void *context, struct flow_connection *c, struct flow_end *opened)
{
    struct survey *s = context;
    struct open_end *open = c->user;
    if (open) {
        end_free(open->end);
        open->end = NULL;
    }
    if (c->paired)
        return;

    struct merge_end end = {.recording = s->recording,
                            .process = opened->opened.process,
                            .sequence = opened->opened.sequence,
                            .opened = s->current->now,
                            .is_client = opened->side == FLOW_CONNECTED};
    if (!address_take(&opened->local, end.is_client ? end.client : end.server) ||
        !address_take(&opened->peer, end.is_client ? end.server : end.client))
        return;
    open = xmalloc(sizeof *open);
    *open = (struct open_end){.end = xmemdup(&end, sizeof end), .references = 1};
    c->user = open;
}

static struct merge_end *end_of(const struct flow_end *end)
{
    const struct open_end *open = end->connection ? end->connection->user : NULL;
    return open ? open->end : NULL;
}

/* The other host may have the real value of a secret that is masked here. Returns how many bytes come before it. */
static size_t known_part(const uint8_t *data, size_t length)
{
    const uint8_t *masked = data ? memmem(data, length, SECRET_PREFIX, strlen(SECRET_PREFIX)) : NULL;
    if (masked)
        return (size_t)(masked - data);
    return data ? length : 0;
}

static void on_bytes(void *context, struct flow_end *from, enum flow_way way, const uint8_t *data, size_t length,
                     const struct flow_at *at)
{
    struct survey *s = context;
    struct merge_end *end = end_of(from);
    (void)at;
    if (!end)
        return;

    /* sendfile(2) is recorded when it returns, so the latest reading may be later than the send. */
    const uint64_t time = way == FLOW_SENT && data ? s->current->now : 0;
    const size_t known = known_part(data, length);
    traffic_add(&end->traffic[way], data, known, time);
    traffic_add(&end->traffic[way], NULL, length - known, time);

    struct open_end *open = from->connection->user;
    if (way == FLOW_RECEIVED && !open->awaits_time) {
        open->awaits_time = true;
        open->references++;
        *ARRAY_ADD(s->current->receiver, s->current->receivers) = open;
    }
}

static void on_unsent(void *context, struct flow_end *from, size_t length)
{
    struct merge_end *end = end_of(from);
    (void)context;
    if (end)
        traffic_take_back(&end->traffic[FLOW_SENT], length);
}

static void on_closed(void *context, struct flow_end *from, const struct flow_at *at)
{
    struct merge_end *end = end_of(from);
    (void)context;
    if (end)
        end->is_closed = at->process != 0;
}

static void on_freed(void *context, struct flow_connection *c)
{
    struct recording *r = ((struct survey *)context)->recording;
    struct open_end *open = c->user;
    if (!open)
        return;
    if (open->end) {
        traffic_finish(&open->end->traffic[FLOW_SENT]);
        traffic_finish(&open->end->traffic[FLOW_RECEIVED]);
        *ARRAY_ADD(r->ends, r->end_count) = open->end;
    }
    open_end_release(open);
}

/* ---- the recording ---- */

/* "objects" is an array of [path, base, build-id]. */
static void loader_note(struct recording *r, const struct trace_event *start)
{
    struct unpack all, one, path, id;
    if (!trace_map_find(start->field_bytes[0], "objects", &all) || all.type != UNPACK_ARRAY)
        return;

    const uint8_t *end = all.data + all.length;
    const uint8_t *p = unpack_next(all.data, end, &all);
    for (uint32_t i = 0; p && i < all.count; i++) {
        p = unpack_next(p, end, &one);
        p = p ? unpack_next(p, end, &path) : NULL;
        p = p ? unpack_skip(p, end) : NULL;
        p = p ? unpack_next(p, end, &id) : NULL;
        if (!p || path.type != UNPACK_STR || id.type != UNPACK_BIN)
            continue;
        if (id.length && text_bytes_end(path.data, path.length, "/drd_loader"))
            hex_write(id.data, MIN(id.length, (sizeof r->loader - 1) / 2), r->loader);
    }
}

static void start_see(struct recording *r, const struct trace_event *start)
{
    if (!r->wall_start)
        r->wall_start = (int64_t)(start_number(start, "realtime") - (start_number(start, "monotonic") - r->start));
    if (!*r->loader)
        loader_note(r, start);
}

static void event_see(struct survey *s, struct flow *flow, const struct trace_event *event)
{
    struct recording *r = s->recording;
    uint8_t address[CONNECTION_ADDRESS];
    s->current = &s->clock[store_process_find(r->process, r->processes, event->process) - r->process];
    clock_see(s->current, event);
    if (s->current->now > r->end)
        r->end = s->current->now;

    if (event->code == TRACE_START)
        start_see(r, event);
    if (event->code == TRACE_CONNECTION && event->field[CONNECTION_ROLE] == CONNECTION_LISTENING)
        r->listens |= connection_address(event->field_bytes[CONNECTION_LOCAL], address);
    flow_event(flow, event);
}

static int by_event(const void *left, const void *right)
{
    const struct merge_end *a = *(struct merge_end *const *)left;
    const struct merge_end *b = *(struct merge_end *const *)right;
    if (a->process != b->process)
        return a->process < b->process ? -1 : 1;
    return NUMBER_ORDER(a->sequence, b->sequence);
}

bool survey_read(struct merge *m, struct recording *r, struct store *store, struct drd_error *e)
{
    struct survey s = {.recording = r, .clock = xcalloc(r->processes, sizeof *s.clock)};
    const struct flow_handler handler = {.context = &s,
                                         .opened = on_opened,
                                         .bytes = on_bytes,
                                         .unsent = on_unsent,
                                         .closed = on_closed,
                                         .freed = on_freed};
    struct flow *flow = flow_create(&handler);
    struct timeline *timeline = timeline_open(store, e);
    struct trace_event event;
    int more = timeline ? 1 : -1;
    while (more > 0 && (more = timeline_next(timeline, &event, e)) > 0) {
        event_see(&s, flow, &event);
        more = merge_step(m, e) ? 1 : -1;
    }
    timeline_close(timeline);
    flow_destroy(flow);

    for (size_t i = 0; i < r->processes; i++) {
        receivers_stamp(&s.clock[i], 0);
        free(s.clock[i].receiver);
    }
    free(s.clock);
    if (r->end_count)
        qsort(r->ends, r->end_count, sizeof *r->ends, by_event);
    return more == 0;
}

void survey_fini(struct recording *r)
{
    for (size_t i = 0; i < r->end_count; i++)
        end_free(r->ends[i]);
    free(r->ends);
}
