/* The pass over a run. */
#include <stdlib.h>
#include <sys/param.h>

#include "log/complaints.h"
#include "incident/collector.h"
#include "store/live.h"
#include "store/redact.h"
#include "util/alloc.h"

static void see_event(struct collector *c, const struct trace_event *event)
{
    const struct store_process *p = collector_process(c, event->process);
    c->event = event;
    if (event->code == TRACE_FAULT && event->field[1] < 0) {
        faults_see(c, event);
        return;
    }
    if (!p)
        return;

    lives_see(c, p, event);
    disk_see(c, p, event);
    blocked_see(c, p, event);
    output_see(c, p, event);
    network_see(c, p, event);
    files_see(c, p, event);
    exits_see(c, p, event);
    flow_event(c->flow, event);
    if (event->sequence + 1 < p->events)
        return;
    output_end(c, p);
    exits_see_end(c, p);
}

/* Sets *end to the time at which the reading stopped. */
static bool read_events(struct collector *c, struct store *s, const struct flow_at *until, uint64_t *end)
{
    struct trace_event event;
    struct timeline *t = timeline_open(s, NULL);
    int more = t ? 0 : -1;
    while (t && (more = timeline_next(t, &event, NULL)) == 1) {
        if (event.time > *end)
            *end = event.time;
        const struct flow_at at = flow_at(&event);
        if (at.process)
            exchanges_see_event(&c->exchanges, &at);
        if (until && event.process == until->process && event.sequence >= until->sequence)
            break;
        see_event(c, &event);
    }
    if (!more)
        exchanges_see_event(&c->exchanges, &(struct flow_at){.time = *end});
    timeline_close(t);
    c->event = NULL;
    return more >= 0;
}

/* If the failure is a server's own error message, the reading has stopped just before it. */
static void read_last_words(struct collector *c, struct store *s, const struct flow_at *until, uint64_t end)
{
    const struct store_process *p = collector_process(c, until->process);
    if (!p || p->status <= 0 || p->end > end + INCIDENT_LAST_WORDS)
        return;

    struct trace_event event;
    struct stream *st = stream_open(s, p->number, NULL);
    const bool is_found = st && stream_seek(st, until->sequence, NULL) == 1;
    c->is_past_end = true;
    while (is_found && stream_next(st, &event, NULL) == 1) {
        c->event = &event;
        exits_see(c, p, &event);
        output_see(c, p, &event);
    }
    c->event = NULL;
    stream_close(st);
    output_end(c, p);
    c->is_past_end = false;
    collector_state(c, p)->ends_late = true;
    exits_see_end(c, p);
}

static void finish(struct collector *c, struct store *s, bool may_have_teardown, struct incidents *all)
{
    for (size_t i = 0; i < c->processes; i++)
        output_end(c, &c->process[i]);
    blocked_finish(c, s, all->end);
    flow_destroy(c->flow);
    exchanges_fini(&c->exchanges);

    all->has_teardown = may_have_teardown && teardown_is_confirmed(c, all->end);
    if (all->has_teardown)
        all->end = c->teardown.begin;
    all->sync = c->longest_sync;
    lives_finish(c, all->end);
    host_table_read(&all->hosts, s);
    network_finish(c, &all->hosts);
    settings_finish(c, all);
    output_finish(c, all);
    files_finish(c);
    exits_finish(c, all);
    records_finish(c, all);

    for (size_t i = 0; i < c->processes; i++)
        free(c->state[i].thread);
    free(c->state);
    free(c->life);
    free(c->unaddressed);
    map_fini(&c->by_pid);
}

struct incidents *incidents_read(const struct run *run, const struct flow_at *until, bool may_have_teardown,
                                 struct exchange_listener *listener)
{
    struct incidents *all = xcalloc(1, sizeof *all);
    if (!store_has(run->store, STORE_STREAMS)) {
        all->end = INCIDENT_NEVER;
        return all;
    }

    struct collector *c = xcalloc(1, sizeof *c);
    struct flow_handler handler = {.context = c, .parcel = blocked_see_parcel};
    network_attach(&handler);
    files_attach(&handler);
    c->last_lines = &all->last_lines;
    c->warnings = all->warnings = xcalloc(1, sizeof *all->warnings);
    c->complaints = all->complaints = xcalloc(1, sizeof *all->complaints);
    c->exchanges.listener = listener;
    c->stops_early = until != NULL;
    c->process = run->process;
    c->processes = run->processes;
    c->flow = flow_create(&handler);
    lives_init(c);

    const bool good = read_events(c, run->store, until, &all->end);
    /* A hung server has no events, but a snapshot of a live run shows it until the cut. */
    const bool reaches_cut = !until && store_fact(run->store, LIVE_COPY_FACT, NULL, 0);
    for (size_t i = 0; reaches_cut && i < run->processes; i++)
        all->end = MAX(all->end, run->process[i].end);
    if (good && until)
        read_last_words(c, run->store, until, all->end);
    finish(c, run->store, may_have_teardown, all);
    free(c);
    if (good)
        return all;
    incidents_free(all);
    return NULL;
}

void incidents_free(struct incidents *all)
{
    if (!all)
        return;
    free(all->exit);
    for (size_t i = 0; i < all->servers; i++)
        incident_settings_free(all->server[i].setting, all->server[i].settings);
    free(all->server);
    output_free(all);
    free(all->item);
    free(all);
}
