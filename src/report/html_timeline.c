/* The timeline as a picture and as a numbered list. Time runs from left to right, with one lane per server. The picture
 * is plain SVG, so it needs no JavaScript. */
#include <stdlib.h>
#include <string.h>

#include "explain/stall.h"
#include "report/html.h"
#include "util/text.h"

#define LANES_MOST 16
#define TICKS_MOST 300 /* small marks for the incidents that have no row */
#define WIDTH 1200
#define LEFT 110
#define RIGHT (WIDTH - 40)
#define TOP 46
#define LANE_HEIGHT 44
#define MARK_RADIUS 10
#define NAME_COLUMNS 13

struct chart {
    FILE *out;
    const struct report_run *run;
    const struct incidents *all;
    const struct key_events *rows; /* NULL: the command did not fail */
    uint64_t begin, end;
    const char *lane[LANES_MOST + 1]; /* the servers' node names, and NULL for the lane of the test */
    size_t lanes;
    double last_mark[LANES_MOST + 1]; /* x */
};

static double x_of(const struct chart *c, uint64_t time)
{
    const uint64_t bounded = time < c->end ? time : c->end;
    const double share = bounded > c->begin ? (double)(bounded - c->begin) / (double)(c->end - c->begin) : 0;
    return LEFT + share * (RIGHT - LEFT);
}

static int y_of(size_t lane)
{
    return TOP + (int)lane * LANE_HEIGHT + LANE_HEIGHT / 2;
}

static int bottom_of(const struct chart *c)
{
    return TOP + (int)c->lanes * LANE_HEIGHT;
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

static int by_name(const void *a, const void *b)
{
    return strverscmp(*(const char *const *)a, *(const char *const *)b);
}

static void find_lanes(struct chart *c)
{
    for (const struct incident *i = c->all->item; i < c->all->item + c->all->count && c->lanes < LANES_MOST; i++) {
        bool is_new = i->kind == INCIDENT_START || i->kind == INCIDENT_LISTEN;
        for (size_t n = 0; n < c->lanes && is_new; n++)
            is_new = !incident_is_of(i, c->lane[n]);
        if (is_new)
            c->lane[c->lanes++] = i->process->node;
    }
    qsort((void *)c->lane, c->lanes, sizeof *c->lane, by_name);
    c->lane[c->lanes++] = NULL;
}

/* The tooltip of an element that is still open, and its closing tag. */
static void close_with_title(const struct chart *c, const char *tag, uint64_t time, const char *text)
{
    fputs("><title>", c->out);
    html_printf(c->out, "%.2f s: %s", (double)(time > c->begin ? time - c->begin : 0) / 1e9, text);
    fprintf(c->out, "</title></%s>\n", tag);
}

static void open_band(const struct chart *c, const char *class, uint64_t from, uint64_t to, int y, int height)
{
    const double width = x_of(c, to) - x_of(c, from);
    fprintf(c->out, "<rect class=\"%s\" x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" rx=\"3\"", class,
            x_of(c, from), y, width > 3 ? width : 3, height);
}

static void put_axis(const struct chart *c)
{
    static const unsigned factors[] = {1, 2, 5};
    const uint64_t span = c->end - c->begin;
    uint64_t step = 1000000;
    for (uint64_t n = 0, power = step; span / step > 12; n++) {
        power *= n && n % 3 == 0 ? 10 : 1;
        step = power * factors[n % 3];
    }
    for (uint64_t time = 0; time <= span; time += step) {
        const double x = x_of(c, c->begin + time);
        fprintf(c->out, "<path class=\"gapline\" d=\"M%.1f %dV%d\"/>", x, TOP, bottom_of(c));
        fprintf(c->out, "<text class=\"time middle\" x=\"%.1f\" y=\"%d\">%g s</text>\n", x, bottom_of(c) + 16,
                (double)time / 1e9);
    }
}

static void put_stalls(const struct chart *c)
{
    char text[SENTENCE_MAX];
    const struct stalls *stalls = c->run->verdict->stalls;
    for (size_t n = 0; stalls && n < stalls->count; n++) {
        const struct stall *s = &stalls->item[n];
        const uint64_t from = s->period.kind == STALL_LEADER_LOST ? s->period.to : s->period.from;
        const int y = TOP - 20 - (n % 2 ? 18 : 0);
        open_band(c, "stalled", from, s->period.to, y, bottom_of(c) - y);
        close_with_title(c, "rect", from, sentence_text(&s->headline.says, text, sizeof text));

        const bool is_late = x_of(c, from) > RIGHT - 300;
        fprintf(c->out, "<text class=\"stalltext%s\" x=\"%.1f\" y=\"%d\">", is_late ? " end" : "",
                x_of(c, from) + (is_late ? -6 : 6), y + 14);
        html_put(c->out, stall_title(s));
        fputs("</text>\n", c->out);
    }
}

/* The bars in which the server ran. A server without a name has no start record, and runs from its first listen. */
static void put_lives(const struct chart *c, size_t lane)
{
    uint64_t since = 0;
    const struct store_process *running = NULL;
    for (const struct incident *i = c->all->item; i <= c->all->item + c->all->count; i++) {
        const bool is_last = i == c->all->item + c->all->count;
        if (!is_last && !incident_is_of(i, c->lane[lane]))
            continue;
        if (running && (is_last || incident_is_down(i))) {
            open_band(c, "life", since, is_last ? c->all->end : i->last.time, y_of(lane) - 4, 8);
            fputs("/>\n", c->out);
            running = NULL;
        } else if (!is_last && !running && (i->kind == INCIDENT_START || (i->kind == INCIDENT_LISTEN && !since))) {
            running = i->process;
            since = i->process->start;
        }
    }
}

static void put_periods(const struct chart *c, size_t lane)
{
    char text[INCIDENT_WORDS];
    for (const struct incident *i = c->all->item; i < c->all->item + c->all->count; i++) {
        const bool lasts = (i->kind == INCIDENT_FAULT && i->until > i->at.time) || i->kind == INCIDENT_PAUSE;
        if (!is_in_lane(c, i, lane) || incident_is_down(i) || (!lasts && i->kind != INCIDENT_SLOW_SYNC))
            continue;
        const uint64_t from = lasts ? i->at.time : i->longest.time - i->duration;
        incident_words(i, text, sizeof text);
        if (lasts)
            open_band(c, "faulted", from, i->until, y_of(lane) - 13, 26);
        else
            open_band(c, "syncing", from, i->longest.time, y_of(lane) - 4, 8);
        close_with_title(c, "rect", from, text);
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
            if (!is_in_lane(c, i, lane))
                continue;
            open_band(c, incident_is_external(i) ? "tick action" : "tick", i->at.time, i->at.time, y_of(lane) + 7, 9);
            close_with_title(c, "rect", i->at.time, text);
        }
    }
}

static const char *class_of(const struct key_event *row)
{
    if (row->is_failure)
        return "failure";
    return incident_is_external(row->incident[0]) ? "action" : "symptom";
}

/* Marks that would overlap are moved to the right, so their order stays true. */
static void put_mark(struct chart *c, size_t number, size_t lane)
{
    const struct key_event *row = &c->rows->row[number];
    const double exact = x_of(c, c->begin + row->time), free = c->last_mark[lane] + 2 * MARK_RADIUS + 1;
    const double x = exact > free ? exact : free;
    c->last_mark[lane] = x;
    fprintf(c->out, "<g class=\"mark %s\"><circle cx=\"%.1f\" cy=\"%d\" r=\"%d\"/><text x=\"%.1f\" y=\"%d\">%zu</text",
            class_of(row), x, y_of(lane), MARK_RADIUS, x, y_of(lane) + 4, number + 1);
    close_with_title(c, "g", c->begin + row->time, row->text);
}

static void put_marks(struct chart *c)
{
    for (size_t number = 0; c->rows && number < c->rows->rows; number++) {
        const struct key_event *row = &c->rows->row[number];
        if (row->is_failure)
            fprintf(c->out, "<path class=\"fault\" d=\"M%.1f %dV%d\"/>", x_of(c, c->begin + row->time), TOP,
                    bottom_of(c));
        for (size_t lane = 0; lane < c->lanes; lane++) {
            bool is_here = row->is_failure && !c->lane[lane];
            for (size_t n = 0; n < row->incidents; n++)
                is_here |= is_in_lane(c, row->incident[n], lane);
            if (is_here)
                put_mark(c, number, lane);
        }
    }
}

static void put_lane(const struct chart *c, size_t lane)
{
    const char *name = c->lane[lane] ? c->lane[lane] : "test, clients";
    char *shown = text_visible(name, strlen(name), NAME_COLUMNS);
    fprintf(c->out, "<text class=\"strong end\" x=\"%d\" y=\"%d\">", LEFT - 16, y_of(lane) + 4);
    html_put(c->out, shown);
    fprintf(c->out, "</text><path class=\"lane %s\" d=\"M%d %dH%d\"/>\n", c->lane[lane] ? "down" : "client", LEFT,
            y_of(lane), RIGHT);
    free(shown);
    if (c->lane[lane])
        put_lives(c, lane);
    put_periods(c, lane);
}

/* Marks that were moved to the right may need more room. */
static int width_of(const struct chart *c)
{
    int late = 0;
    for (size_t n = 0; c->rows && n < c->rows->rows; n++)
        late += !c->rows->row[n].is_failure && x_of(c, c->begin + c->rows->row[n].time) > RIGHT - 4 * MARK_RADIUS;
    return WIDTH + (late > 1 ? (late - 1) * (2 * MARK_RADIUS + 1) : 0);
}

static void put_chart(struct chart *c)
{
    fprintf(c->out,
            "<div class=\"wide\" tabindex=\"0\" role=\"group\" aria-label=\"Timeline chart\"><svg class=\"chart\" "
            "viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"One lane per server, over time\">\n",
            width_of(c), bottom_of(c) + 24);
    put_stalls(c);
    put_axis(c);
    for (size_t lane = 0; lane < c->lanes; lane++)
        put_lane(c, lane);
    put_ticks(c);
    put_marks(c);
    fputs(
        "</svg></div>\n<p class=\"hint\">A solid lane is a running server. Yellow is a fault or a pause, orange a slow "
        "sync. Point at a small mark to read it.</p>\n",
        c->out);
}

static void put_list(const struct key_events *k, FILE *out)
{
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

void report_timeline(const struct report *r, size_t run, FILE *out)
{
    const struct report_run *one = &r->run[run];
    const struct account *a = one->verdict->account;
    struct chart c = {.out = out, .run = one, .all = one->incidents, .begin = one->scene.begin};
    if (!c.all || !c.all->count)
        return;

    c.rows = a && a->timeline.rows ? &a->timeline : NULL;
    c.end = c.rows ? c.begin + c.rows->row[c.rows->rows - 1].time : 0;
    if (c.end < c.all->end)
        c.end = c.all->end;
    if (c.end <= c.begin)
        c.end = c.begin + 1;
    find_lanes(&c);
    if (c.lanes > 1)
        put_chart(&c);
    if (c.rows)
        put_list(c.rows, out);
}
