/* The timeline as a chart and as a numbered list. The chart has one lane per server or Raft node, and one for the test.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/account.h"
#include "describe/beside.h"
#include "promise/loss.h"
#include "promise/promise.h"
#include "promise/requests.h"
#include "page/axis.h"
#include "page/html.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"

#define LANES_MOST 16
#define TICKS_MOST 300    /* small marks for the incidents that have no row */
#define LEADERS_MOST 200  /* the last terms of each lane */
#define CAPTION_HEIGHT 18 /* of a stall */
#define CAPTION_ROWS 2
#define MARKS_MOST (KEY_EVENTS_MOST + CHAIN_STEPS + FAILURE_ITEMS)

struct timeline_mark {
    struct axis_mark mark;
    uint32_t lanes; /* a bit for each */
    bool is_in_window;
    char title[SENTENCE_MAX];
};

struct chart {
    struct axis axis;
    const struct report_run *run;
    const struct incidents *all;
    const char *lane[LANES_MOST + 1]; /* the nodes' names, and NULL for the lane of the test */
    size_t lanes;
    int lane_height;
    struct timeline_mark mark[MARKS_MOST];
    size_t marks;
};

/* --- lanes --- */

static int y_of(const struct chart *c, size_t lane)
{
    return c->axis.top + (int)lane * c->lane_height + c->lane_height - AXIS_MARK_PITCH;
}

static bool is_in_lane(const struct chart *c, const struct incident *i, size_t lane)
{
    if (c->lane[lane])
        return incident_is_of(i, c->lane[lane]);
    for (size_t n = 0; n < lane; n++) {
        if (incident_is_of(i, c->lane[n]))
            return false;
    }
    return true;
}

/* The lane of the test if the node has none. */
static size_t lane_of(const struct chart *c, const char *node)
{
    size_t lane = 0;
    while (c->lane[lane] && (!node || strcmp(c->lane[lane], node) != 0))
        lane++;
    return lane;
}

static void lane_add(struct chart *c, const char *node)
{
    if (c->lanes < LANES_MOST && lane_of(c, node) == c->lanes)
        c->lane[c->lanes++] = node;
}

static void find_lanes(struct chart *c)
{
    const struct scene *s = &c->run->scene;
    for (size_t i = 0; i < s->lanes; i++) {
        if (s->lane[i].node >= 0)
            lane_add(c, s->lane[i].name);
    }
    for (const struct incident *i = c->all->item; i < c->all->item + c->all->count; i++) {
        if (i->kind == INCIDENT_START || i->kind == INCIDENT_LISTEN)
            lane_add(c, i->process->node);
    }
    qsort((void *)c->lane, c->lanes, sizeof *c->lane, text_version_order);
    c->lanes++;
}

static const struct store_process *process_of(const struct chart *c, uint32_t number)
{
    return store_process_find(c->run->scene.process, c->run->scene.processes, number);
}

/* --- marks --- */

static const char *class_of(const struct key_event *row)
{
    if (row->is_failure)
        return "failure";
    return incident_is_external(row->incident[0]) ? "action" : "symptom";
}

static struct timeline_mark *mark_add(struct chart *c, const char *class, size_t number, uint64_t time)
{
    struct timeline_mark *m = &c->mark[c->marks++];
    *m = (struct timeline_mark){.mark = {.class = class, .sign = "✗", .time = time}, .is_in_window = number > 0};
    if (number)
        snprintf(m->mark.sign, sizeof m->mark.sign, "%u", (unsigned)number % 100);
    return m;
}

static void mark_rows(struct chart *c, const struct key_events *rows)
{
    for (size_t n = 0; n < rows->rows; n++) {
        const struct key_event *row = &rows->row[n];
        const char *class = row->is_failure ? "mark failure" : "mark symptom";
        if (!row->is_failure && incident_is_external(row->incident[0]))
            class = "mark action";

        struct timeline_mark *m = mark_add(c, class, n + 1, c->axis.begin + row->time);
        text_copy(row->text, m->title, sizeof m->title);
        m->lanes = row->is_failure ? 1U << (c->lanes - 1) : 0;
        for (size_t i = 0; i < row->incidents; i++) {
            for (size_t lane = 0; lane < c->lanes; lane++)
                m->lanes |= is_in_lane(c, row->incident[i], lane) ? 1U << lane : 0;
        }
    }
}

static void mark_steps(struct chart *c)
{
    const struct verdict *v = c->run->verdict;
    const struct scene *s = &c->run->scene;
    for (size_t n = 0; n < v->cause.steps; n++) {
        const struct chain_step *step = &v->cause.step[n];
        const uint32_t event = scene_find_witness(s, &step->at);
        if (event == SCENE_NONE)
            continue;

        const struct raft_break *b = v->cause.rule_break;
        const bool is_cause = b && b->at.process == step->at.process && b->at.sequence == step->at.sequence &&
                              b->at.part == step->at.part;
        struct timeline_mark *m = mark_add(c, is_cause ? "mark failure" : "mark", n + 1, s->event[event].time);
        sentence_text(&step->says, m->title, sizeof m->title);
        m->lanes = 1U << lane_of(c, v->model->node[step->at.node].name);
    }
}

/* The failed tests that have no numbered row. */
static void mark_tests(struct chart *c, const struct account *a, bool has_rows)
{
    for (size_t n = 0; a->failure && n < a->failure->items && c->marks < MARKS_MOST; n++) {
        const struct failure_item *item = &a->failure->item[n];
        uint64_t time;
        const bool is_wanted = item == a->item ? !has_rows : *item->test != '\0';
        if (!is_wanted || !stream_time(c->run->store, item->process, item->event, &time, NULL))
            continue;

        struct timeline_mark *m = mark_add(c, item == a->item ? "mark failure" : "mark other", 0, time);
        account_item(item, m->title, sizeof m->title);
        m->lanes = 1U << (c->lanes - 1);
        m->is_in_window = item == a->item && !verdict_is_about_finding(c->run->verdict);
    }
}

static int by_time(const void *a, const void *b)
{
    const struct axis_mark *x = a;
    const struct axis_mark *y = b;
    if (x->time != y->time)
        return x->time < y->time ? -1 : 1;
    return strverscmp(x->sign, y->sign);
}

static void put_marks(const struct chart *c, size_t lane)
{
    struct axis_mark mark[MARKS_MOST];
    size_t count = 0;
    for (const struct timeline_mark *m = c->mark; m < c->mark + c->marks; m++) {
        if (!(m->lanes >> lane & 1))
            continue;
        mark[count] = m->mark;
        mark[count++].title = m->title;
    }
    qsort(mark, count, sizeof *mark, by_time);
    axis_marks(&c->axis, y_of(c, lane), mark, count);
}

/* --- the window --- */

/* Raft groups share the names of their nodes, and only one group has lanes. */
static bool is_in_chart(const struct chart *c, const struct stall *stall)
{
    const struct scene *s = &c->run->scene;
    const struct raft_model *m = c->run->verdict->model;
    if (stall->evidence == CLAIM_POSSIBLE && account_has_failed(c->run->verdict->account)) /* It has no link. */
        return false;
    if (!s->lanes || s->lane[0].node < 0)
        return true;

    const size_t drawn = m->node[s->lane[0].node].cluster;
    return drawn >= m->clusters || !m->cluster[drawn].named_group || stall->period.cluster == drawn;
}

static uint64_t stall_begin(const struct stall *s)
{
    return s->period.kind == STALL_LEADER_LOST ? s->period.to : s->period.from;
}

/* When the first server, the first Raft node or the test program started. What precedes that is the build. */
static uint64_t test_begin(const struct chart *c)
{
    const struct account *a = c->run->verdict->account;
    const struct scene *s = &c->run->scene;
    uint64_t begin = UINT64_MAX;
    for (size_t i = 0; i < c->all->servers; i++)
        begin = MIN(begin, c->all->server[i].start);
    for (size_t i = 0; i < s->events; i++)
        begin = s->event[i].lane < SCENE_LANES ? MIN(begin, s->event[i].time) : begin;

    const struct store_process *failed = a && a->item ? process_of(c, a->item->process) : NULL;
    if (begin == UINT64_MAX)
        return failed ? failed->start : c->axis.begin;
    return begin;
}

static void choose_window(struct chart *c)
{
    const struct stalls *stalls = c->run->verdict->stalls;
    uint64_t from = UINT64_MAX, to = 0;
    for (const struct timeline_mark *m = c->mark; m < c->mark + c->marks; m++) {
        c->axis.end = MAX(c->axis.end, m->mark.time);
        if (!m->is_in_window)
            continue;
        from = MIN(from, m->mark.time);
        to = MAX(to, m->mark.time);
    }
    for (size_t n = 0; stalls && n < stalls->count; n++) {
        if (!is_in_chart(c, &stalls->item[n]))
            continue;
        from = MIN(from, stall_begin(&stalls->item[n]));
        to = MAX(to, stalls->item[n].period.to);
    }

    const struct promise *promise = c->run->verdict->promise;
    if (promise && c->run->scene.harm.time)
        from = MIN(from, c->run->scene.harm.time);
    const struct operation *write = promise && promise->requests ? promise->requests->write.op : NULL;
    if (write)
        from = MIN(from, write->start ?: write->end);

    const uint64_t begin = test_begin(c);
    const bool is_moment = from >= to;
    to = to ? to : c->axis.end;
    from = is_moment ? begin : MAX(from, begin);
    axis_window(&c->axis, from < to ? from : c->axis.begin, to);
}

/* --- periods --- */

/* The caption of a stall is only its kind, since its card has the cause. */
static void put_stalls(const struct chart *c)
{
    char text[SENTENCE_MAX];
    const struct stalls *stalls = c->run->verdict->stalls;
    for (size_t n = 0; stalls && n < stalls->count; n++) {
        const struct stall *s = &stalls->item[n];
        if (!is_in_chart(c, s))
            continue;

        const int y = c->axis.top - (int)(n % CAPTION_ROWS + 1) * CAPTION_HEIGHT;
        axis_span(&c->axis, "stalled", stall_begin(s), s->period.to, y, c->axis.bottom - y,
                  reasons_first_line(&s->headline, text, sizeof text));
        axis_label(&c->axis, "stalltext", stall_begin(s), s->period.to, y + 14,
                   stall_title(&(struct stall){.period = s->period}), n < CAPTION_ROWS);
    }
}

/* The bars in which the server ran. A server without a name has no start record, and runs from its first listen.
 * Returns whether there are any. */
static bool put_lives(const struct chart *c, size_t lane)
{
    uint64_t since = 0;
    const struct store_process *running = NULL;
    for (const struct incident *i = c->all->item; i < c->all->item + c->all->count; i++) {
        if (!incident_is_of(i, c->lane[lane]))
            continue;
        if (running && incident_is_down(i)) {
            axis_span(&c->axis, "life", since, i->last.time, y_of(c, lane) - 4, 8, NULL);
            running = NULL;
        } else if (!running && (i->kind == INCIDENT_START || (i->kind == INCIDENT_LISTEN && !since))) {
            running = i->process;
            since = i->process->start;
        }
    }
    if (running)
        axis_span(&c->axis, "life", since, c->all->end, y_of(c, lane) - 4, 8, NULL);
    return since > 0;
}

static bool has_ended(const struct scene_event *e)
{
    return e->kind == SCENE_CRASH || e->kind == SCENE_END;
}

/* The term that the node leads after the event; 0 if it does not lead. */
static uint64_t term_led(const struct scene *s, const struct scene_event *e)
{
    const struct scene_state *state = e->state == SCENE_NONE ? NULL : &s->state[e->state];
    const bool is_running = !has_ended(e) && e->kind != SCENE_START;
    return state && is_running && state->role == SCENE_ROLE_LEADER ? state->term : 0;
}

static void put_leader(const struct chart *c, size_t lane, uint64_t term, uint64_t from, uint64_t to)
{
    char label[32], title[RAFT_NODE_NAME + 40];
    snprintf(label, sizeof label, "leads t%" PRIu64, term);
    snprintf(title, sizeof title, "%s becomes leader of term %" PRIu64, c->lane[lane], term);
    axis_span(&c->axis, "leads", from, to, y_of(c, lane) - 6, 12, title);
    axis_label(&c->axis, "leadtext", from, to, y_of(c, lane) - 13, label, false);
}

static size_t scene_lane_named(const struct scene *s, const char *name)
{
    size_t lane = 0;
    while (lane < s->lanes && strcmp(s->lane[lane].name, name) != 0)
        lane++;
    return lane;
}

static uint64_t lanes_end(const struct chart *c)
{
    return c->all->count ? c->all->end : c->axis.end;
}

/* A node inside a process has no incidents, so its events show when it ran. */
static void put_inner_lives(const struct chart *c, size_t lane)
{
    const struct scene *s = &c->run->scene;
    const size_t own = scene_lane_named(s, c->lane[lane]);
    uint64_t up_since = 0;
    for (const struct scene_event *e = s->event; e < s->event + s->events; e++) {
        const bool is_change = up_since ? has_ended(e) : !has_ended(e);
        if (e->lane != own || !is_change)
            continue;
        if (up_since)
            axis_span(&c->axis, "life", up_since, e->time, y_of(c, lane) - 4, 8, NULL);
        up_since = up_since ? 0 : MAX(e->time, 1);
    }
    if (up_since)
        axis_span(&c->axis, "life", up_since, lanes_end(c), y_of(c, lane) - 4, 8, NULL);
}

/* Goes backwards, because the last terms matter most. */
static void put_leaders(const struct chart *c, size_t lane)
{
    const struct scene *s = &c->run->scene;
    const size_t own = scene_lane_named(s, c->lane[lane]);
    uint64_t term = 0, led_since = 0;
    uint64_t until = lanes_end(c);
    size_t terms = 0;
    for (size_t i = s->events; i-- > 0 && terms < LEADERS_MOST;) {
        const struct scene_event *e = &s->event[i];
        if (e->lane != own)
            continue;
        const uint64_t led = term_led(s, e);
        if (led != term && led_since) {
            if (term)
                put_leader(c, lane, term, led_since, MAX(until, led_since));
            terms += term > 0;
            until = led_since;
        }
        term = led;
        led_since = MAX(e->time, 1);
    }
    if (term)
        put_leader(c, lane, term, led_since, MAX(until, led_since));
}

static void put_periods(const struct chart *c, size_t lane)
{
    char text[INCIDENT_WORDS];
    for (const struct incident *i = c->all->item; i < c->all->item + c->all->count; i++) {
        const bool lasts = (i->kind == INCIDENT_FAULT && i->until > i->at.time) || i->kind == INCIDENT_PAUSE;
        if (!is_in_lane(c, i, lane) || incident_is_down(i) || (!lasts && i->kind != INCIDENT_SLOW_SYNC))
            continue;
        incident_words(i, text, sizeof text);
        if (lasts)
            axis_span(&c->axis, "faulted", i->at.time, i->until, y_of(c, lane) - 10, 20, text);
        else
            axis_span(&c->axis, "syncing", i->longest.time - i->duration, i->longest.time, y_of(c, lane) - 4, 8, text);
    }
}

static void put_holds(const struct chart *c, size_t lane)
{
    const struct account *a = c->run->verdict->account;
    for (size_t i = 0; a && i < a->holds.lasts; i++) {
        const struct run_hold *h = &a->holds.last[i];
        const struct store_process *p = process_of(c, h->hold.process);
        char title[SCHEDULE_PLACE + TEXT_MAX + 40], length[TEXT_MAX];
        if (lane_of(c, p ? p->node : NULL) != lane)
            continue;
        snprintf(title, sizeof title, "DRD delays a thread at %s for %s", h->place,
                 text_duration(h->ns, length, sizeof length));
        axis_span(&c->axis, "faulted", h->time, h->time + h->ns, y_of(c, lane) - 10, 20, title);
    }
}

static bool has_tick(const struct incident *i)
{
    if (i->kind == INCIDENT_LOG_LINE)
        return i->severity >= INCIDENT_WARNING;
    if (i->kind == INCIDENT_START)
        return i->process->incarnation > 1;
    return i->kind != INCIDENT_LISTEN && i->kind != INCIDENT_CONNECTED && i->kind != INCIDENT_SLOW_SYNC;
}

/* The latest incidents, and all actions of the test. */
static void put_ticks(const struct chart *c)
{
    char text[INCIDENT_WORDS];
    size_t ticks = 0;
    for (size_t n = c->all->count; n-- > 0;) {
        const struct incident *i = &c->all->item[n];
        if (!has_tick(i) || (!incident_is_external(i) && ticks++ >= TICKS_MOST))
            continue;
        incident_words(i, text, sizeof text);
        for (size_t lane = 0; lane < c->lanes; lane++) {
            if (is_in_lane(c, i, lane))
                axis_span(&c->axis, incident_is_external(i) ? "tick action" : "tick", i->at.time, i->at.time,
                          y_of(c, lane) + AXIS_MARK_RADIUS + 2, 8, text);
        }
    }
}

/* --- the chart --- */

static const char *name_of(const struct chart *c, size_t lane)
{
    if (c->lane[lane])
        return c->lane[lane];
    return c->axis.size->is_compact ? "test" : "test, clients";
}

static void put_lane(const struct chart *c, size_t lane)
{
    axis_name(&c->axis, y_of(c, lane), name_of(c, lane));
    axis_span(&c->axis, "track", c->axis.begin, c->lane[lane] ? lanes_end(c) : c->axis.end, y_of(c, lane) - 1, 2, NULL);
    if (c->lane[lane]) {
        if (!put_lives(c, lane))
            put_inner_lives(c, lane);
        put_leaders(c, lane);
    }
    put_periods(c, lane);
    put_holds(c, lane);
}

static void put_chart(struct chart *c, const struct axis_size *size)
{
    const struct stalls *stalls = c->run->verdict->stalls;
    size_t columns = 0;
    c->axis.size = size;
    for (size_t lane = 0; lane < c->lanes; lane++)
        columns = MAX(columns, strlen(name_of(c, lane)));
    c->lane_height = size->is_compact && !c->run->scene.lanes ? 32 : 46;
    c->axis.top = stalls ? (int)MIN(stalls->count, CAPTION_ROWS) * CAPTION_HEIGHT : 0;
    c->axis.bottom = c->axis.top + (int)c->lanes * c->lane_height;

    axis_open(&c->axis, columns, "One lane per server, over time");
    put_stalls(c);
    for (size_t lane = 0; lane < c->lanes; lane++)
        put_lane(c, lane);
    if (!size->is_compact) /* Ticks are too small for a finger. */
        put_ticks(c);
    for (size_t lane = 0; lane < c->lanes; lane++)
        put_marks(c, lane);
    axis_close(&c->axis);
}

static void put_timeline(const struct report_run *run, FILE *out)
{
    static const struct incidents none;
    const struct account *a = run->verdict->account;
    struct chart *c = xcalloc(1, sizeof *c);
    c->run = run;
    c->all = run->incidents ? run->incidents : &none;
    c->axis = (struct axis){.out = out, .begin = run->scene.begin};
    c->axis.end = c->all->count ? c->all->end : c->axis.begin + run->duration;
    find_lanes(c);

    const bool has_rows = a && a->timeline.rows && !verdict_is_about_finding(run->verdict);
    if (verdict_is_about_finding(run->verdict))
        mark_steps(c);
    if (has_rows)
        mark_rows(c, &a->timeline);
    if (a && a->failed)
        mark_tests(c, a, has_rows);
    choose_window(c);

    const bool has_unexplained_holds = a && a->holds.lasts && !a->diagnosis;
    if (c->lanes > 1 || has_unexplained_holds) {
        fputs("<div class=\"axis\">\n", out);
        for (size_t i = 0; i < AXIS_SIZES; i++)
            put_chart(c, &axis_sizes[i]);
        fprintf(out,
                "</div>\n<p class=\"hint\">%sYellow is a fault, a pause or a delay, and orange a slow sync.%s</p>\n",
                run->scene.lanes ? "Blue is a node that acts as leader. " : "",
                verdict_is_about_finding(run->verdict) ? " The numbers are the steps of the chain." : "");
    }
    free(c);
}

void report_timeline(const struct report *r, size_t run, FILE *out)
{
    if (!verdict_is_about_finding(r->run[run].verdict) && !r->run[run].verdict->autopsy)
        put_timeline(&r->run[run], out);
}

void report_leaders(const struct report *r, size_t run, FILE *out)
{
    if (verdict_is_about_finding(r->run[run].verdict) && !r->run[run].verdict->autopsy)
        put_timeline(&r->run[run], out);
}

void report_moments(const struct report *r, size_t run, FILE *out)
{
    const struct account *a = r->run[run].verdict->account;
    if (!r->run[run].incidents || verdict_is_about_finding(r->run[run].verdict) || !a || !a->timeline.rows)
        return;

    const struct key_events *k = &a->timeline;
    fputs("<ol class=\"moments\">\n", out);
    for (size_t n = 0; n < k->rows; n++) {
        const struct key_event *row = &k->row[n];
        fprintf(out, "<li class=\"%s\"><span class=\"number\" aria-hidden=\"true\">%zu</span>", class_of(row), n + 1);
        fprintf(out, "<span class=\"when\">%.2f s</span><span>", (double)row->time / 1e9);
        html_put(out, row->text);
        fputs(" <code class=\"at-event\">", out);
        html_put(out, row->event);
        fputs("</code></span></li>\n", out);
    }
    fputs("</ol>\n", out);
}
