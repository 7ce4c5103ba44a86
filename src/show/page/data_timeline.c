/* The items of the timeline: faults, stalls, the operator's actions, clients' operations and numbered marks. The script
 * takes leaders and lives from the nodes' states. */
#include <stdlib.h>
#include <sys/param.h>

#include "account/account.h"
#include "describe/beside.h"
#include "page/html.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define TICKS_MOST 300    /* the latest incidents that the test did not cause */
#define ACTIONS_MOST 1000 /* the latest */

struct timeline {
    const struct report_run *run;
    const struct scene *scene;
    struct json_writer *json;
    uint64_t from, to; /* of the window in which it opens */
};

struct item {
    const char *kind; /* its class in web/panes.css */
    uint64_t from, to;
    const char *text;
    int lane;
    const char *track; /* Not NULL: it is in this further lane. */
    const char *label; /* may be NULL */
    uint64_t serial;   /* 0: a click goes to its time */
    bool is_in_window;
};

static void put_item(struct timeline *t, const struct item *item)
{
    const struct run_view *run = t->scene->run;
    const uint64_t to = MAX(item->from, MIN(item->to, run->end));
    struct json_writer *j = t->json;
    jw_object(j);
    jw_put_string(j, "kind", item->kind);
    jw_put_uint(j, "from", run_view_since(run, item->from));
    jw_put_uint(j, "to", run_view_since(run, to));
    jw_put_uint(j, "serial", item->serial);
    data_put_text(j, "text", item->text);
    if (item->track)
        data_put_text(j, "track", item->track);
    else
        jw_put_int(j, "lane", item->lane);
    if (item->label)
        data_put_text(j, "label", item->label);
    jw_end(j);

    if (item->is_in_window) {
        t->from = MIN(t->from, item->from);
        t->to = MAX(t->to, to);
    }
}

/* ---- stalls and faults ---- */

/* Raft groups share the names of their nodes, and only one group has lanes. */
static bool is_drawn(const struct scene *s, const struct stall *stall)
{
    if (stall->evidence == CLAIM_POSSIBLE && account_has_failed(s->verdict->account)) /* It has no link. */
        return false;
    for (const struct scene_lane *l = s->lane; l < s->lane + s->lanes; l++) {
        if (l->node >= 0 && s->verdict->model->node[l->node].cluster == stall->period.cluster)
            return true;
    }
    return !scene_has_raft(s);
}

static void put_stalls(struct timeline *t)
{
    const struct stalls *stalls = t->run->verdict->stalls;
    char text[SENTENCE_MAX];
    for (size_t i = 0; stalls && i < stalls->count; i++) {
        const struct stall *s = &stalls->item[i];
        const uint64_t from = s->period.kind == STALL_LEADER_LOST ? s->period.to : s->period.from;
        if (!is_drawn(t->scene, s))
            continue;
        put_item(t, &(struct item){"stall", from, s->period.to, reasons_first_line(&s->headline, text, sizeof text),
                                   .track = "stalls", .label = stall_title(&(struct stall){.period = s->period}),
                                   .is_in_window = true});
    }
}

static void put_in_lanes(struct timeline *t, const struct incident *i, struct item item)
{
    const struct scene *s = t->scene;
    char text[INCIDENT_WORDS];
    incident_words(i, text, sizeof text);
    item.text = text;
    item.lane = i->process ? scene_process_lane(s, i->process->number) : SCENE_TEST;

    bool names_lane = false;
    for (int lane = 0; !i->process && lane < (int)s->lanes; lane++) {
        if (!incident_is_of(i, s->lane[lane].host))
            continue;
        item.lane = lane;
        names_lane = true;
        put_item(t, &item);
    }
    if (!names_lane)
        put_item(t, &item);
}

static bool has_tick(const struct incident *i)
{
    switch (i->kind) {
    case INCIDENT_LOG_LINE: return i->severity >= INCIDENT_WARNING;
    case INCIDENT_START:
    case INCIDENT_LISTEN:
    case INCIDENT_CONNECTED:
    case INCIDENT_PROGRAM: return false;
    default: return true;
    }
}

static void put_incidents(struct timeline *t, const struct incidents *all)
{
    size_t ticks = 0;
    for (size_t n = all ? all->count : 0; n-- > 0;) {
        const struct incident *i = &all->item[n];
        const bool lasts = (i->kind == INCIDENT_FAULT && i->until > i->at.time) || i->kind == INCIDENT_PAUSE;
        if (lasts && !incident_is_down(i))
            put_in_lanes(t, i, (struct item){"fault", i->at.time, .to = i->until});
        else if (i->kind == INCIDENT_SLOW_SYNC)
            put_in_lanes(t, i, (struct item){"sync", i->longest.time - i->duration, .to = i->longest.time});
        else if (incident_is_external(i))
            put_in_lanes(t, i, (struct item){"strike", .from = i->at.time});
        else if (has_tick(i) && ticks++ < TICKS_MOST)
            put_in_lanes(t, i, (struct item){"tick", .from = i->at.time});
    }
}

static void put_holds(struct timeline *t, const struct account *a)
{
    for (size_t i = 0; i < a->holds.lasts; i++) {
        const struct run_hold *h = &a->holds.last[i];
        char length[TEXT_MAX];
        char *text = xasprintf("DRD delays a thread at %s for %s", h->place, text_duration(h->ns, length, TEXT_MAX));
        put_item(t, &(struct item){"fault", h->time, h->time + h->ns, text,
                                   .lane = scene_process_lane(t->scene, h->hold.process)});
        free(text);
    }
}

/* ---- the operator and the clients ---- */

static const struct workload_event *action_result(const struct workload_log *log, const struct workload_event *action)
{
    for (const struct workload_event *e = action + 1; e < log->event + log->events; e++) {
        if (text_is(e->line.name, action->line.name))
            return e->line.verb == WORKLOAD_DONE || e->line.verb == WORKLOAD_FAILED ? e : NULL;
    }
    return NULL;
}

static uint64_t line_serial(const struct scene *s, const struct workload_event *e)
{
    for (const struct scene_row *row = s->row; row < s->row + s->rows; row++) {
        if (row->at.process == e->process && row->at.sequence == e->sequence)
            return row->serial;
    }
    return 0;
}

/* DRD's client for services also reports its writes as actions. */
static bool is_of_operator(const struct timeline *t, const struct workload_event *e)
{
    const struct verdict *v = t->run->verdict;
    for (size_t i = 0; v->account && i < v->account->actions.count; i++) {
        if (v->account->actions.item[i].time == run_view_since(t->scene->run, e->time))
            return true;
    }
    return !v->is_service;
}

static void put_actions(struct timeline *t, const struct workload_log *log)
{
    size_t count = 0;
    for (size_t i = log->events; i-- > 0 && count < ACTIONS_MOST;) {
        const struct workload_event *action = &log->event[i];
        if (action->line.verb != WORKLOAD_ACTION || !is_of_operator(t, action))
            continue;
        count++;

        const struct workload_event *result = action_result(log, action);
        const bool has_failed = result && result->line.verb == WORKLOAD_FAILED;
        char *text = xasprintf("%s %s%s", action->line.name, action->line.node, has_failed ? " (failed)" : "");
        put_item(t, &(struct item){"action", action->time, result ? result->time : 0, text, .track = "operator",
                                   .label = text, .serial = line_serial(t->scene, action)});
        free(text);
    }
}

static const char *operation_kind(enum pin_role role, bool is_done, bool is_read)
{
    if (role == PIN_IMPOSSIBLE)
        return "operation impossible";
    if (role == PIN_MISSED)
        return "operation missed";
    if (!is_done)
        return "operation open";
    return is_read ? "operation read" : "operation write";
}

static const struct pin *operation_pin(const struct pins *all, const struct scene_row *row)
{
    for (size_t i = 0; row->is_pinned && i < all->count; i++) {
        if (all->item[i].op && all->item[i].serial == row->serial)
            return &all->item[i];
    }
    return NULL;
}

static void put_bars(struct timeline *t)
{
    const struct scene *s = t->scene;
    for (const struct scene_row *row = s->row; row < s->row + s->rows; row++) {
        const struct scene_bar *bar = row->bar;
        if (!bar)
            continue;
        const struct pin *pin = operation_pin(s->pins, row);
        put_item(t, &(struct item){operation_kind(pin ? pin->role : PIN_DETAIL, bar->is_done, bar->is_read), bar->from,
                                   bar->to, pin ? pin->text : row->text, .track = bar->client, .serial = row->serial,
                                   .is_in_window = pin != NULL});
    }
}

static void put_served(struct timeline *t)
{
    static const enum pin_role role_of_side[] = {PIN_DETAIL, PIN_MISSED, PIN_IMPOSSIBLE};
    const struct scene *s = t->scene;
    for (size_t i = 0; i < s->clients.count; i++) {
        const struct scene_operation *op = &s->clients.item[i];
        const struct scene_row *row = scene_step_row(s, op->step);
        char *text = scene_operation_words(s, op);
        char *track = xasprintf("asking %s", s->lane[op->lane].name);
        put_item(t, &(struct item){operation_kind(role_of_side[op->side], op->is_done, op->request.kind == CLIENT_GET),
                                   op->from, op->to, text, .track = track, .serial = row ? row->serial : 0,
                                   .is_in_window = op->side != 0});
        free(text);
        free(track);
    }
}

/* ---- marks ---- */

static void put_marks(struct timeline *t)
{
    const struct scene *s = t->scene;
    for (size_t i = 0; i < s->pins->count; i++) {
        const struct pin *pin = &s->pins->item[i];
        char number[TEXT_MAX];
        if (!pin->number || !pin->serial)
            continue;

        const struct scene_row *row = &s->row[COUNT_BEFORE(n, s->rows, s->row[n].serial < pin->serial)];
        snprintf(number, sizeof number, "%u", pin->number);
        put_item(t, &(struct item){"mark", row->at.time, .text = pin->text, .lane = row->lane, .label = number,
                                   .serial = row->serial, .is_in_window = true});
    }
}

static void put_failed_tests(struct timeline *t, const struct account *a)
{
    for (size_t i = 0; a->failed && a->failure && i < a->failure->items; i++) {
        const struct failure_item *item = &a->failure->item[i];
        const bool is_other = item != a->item && *item->test;
        char text[SENTENCE_MAX];
        uint64_t time;
        if (!is_other || !stream_time(t->run->store, item->process, item->event, &time, NULL))
            continue;
        account_item(item, text, sizeof text);
        put_item(t, &(struct item){"mark other", time, .text = text, .lane = SCENE_TEST, .label = "✗"});
    }
}

/* When the first node or the test program started. The time before that is the build. */
static uint64_t test_begin(const struct scene *s)
{
    const struct account *a = s->verdict->account;
    const struct store_process *failed = a && a->item ? run_view_process(s->run, a->item->process) : NULL;
    if (s->states)
        return s->state[0].time;
    return failed ? failed->start : s->run->begin;
}

void data_put_timeline(const struct report_run *run, struct json_writer *j)
{
    const struct scene *s = &run->scene;
    const struct pin *subject = pins_subject(s->pins);
    const uint64_t moment = subject && subject->serial ? subject->at.time : s->run->end;
    struct timeline t = {run, s, j, moment, moment};
    jw_put_object(j, "timeline");
    jw_put_array(j, "items");
    put_stalls(&t);
    put_incidents(&t, run->incidents);
    put_actions(&t, run->workload);
    put_bars(&t);
    put_served(&t);
    put_marks(&t);
    if (run->verdict->account) {
        put_holds(&t, run->verdict->account);
        put_failed_tests(&t, run->verdict->account);
    }
    jw_end(j);

    jw_put_uint(j, "from", run_view_since(s->run, t.from < t.to ? t.from : MIN(test_begin(s), t.to)));
    jw_put_uint(j, "to", run_view_since(s->run, t.to));
    jw_put_uint(j, "end", run_view_since(s->run, MAX(s->run->end, t.to)));
    jw_end(j);
}
