/* The timeline as a picture and as a numbered list. Time runs from left to right, with one lane per server. The picture
 * is plain SVG, so it needs no JavaScript. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "explain/stall.h"
#include "report/html.h"
#include "util/text.h"

#define LANES_MOST 16
#define TICKS_MOST 300 /* small marks for the incidents that have no row */
#define MARK_RADIUS 10
#define MARK_PITCH (2 * MARK_RADIUS + 1)
#define CHARACTER_WIDTH 8 /* of bold text, with some reserve */
#define CAPTION_HEIGHT 18 /* of a stall */
#define CAPTION_ROWS 2

/* The page has the chart in two sizes, and its style sheet shows the one that fits the window. */
struct chart_size {
    const char *class;
    const char *test_lane;
    int width, lane_height;
    unsigned name_columns, axis_steps;
    bool has_ticks; /* Ticks are read by pointing at them, which a phone cannot do. */
};

static const struct chart_size sizes[] = {
    {"chart", "test, clients", 1200, 44, 28, 12, true},
    {"chart compact", "test", 400, 30, 12, 5, false},
};

struct chart {
    FILE *out;
    const struct report_run *run;
    const struct incidents *all;
    const struct key_events *rows; /* NULL: the command did not fail */
    uint64_t begin, end;
    const char *lane[LANES_MOST + 1]; /* the servers' node names, and NULL for the lane of the test */
    size_t lanes;
    const struct chart_size *size;
    int left, right, top; /* of the lanes */
};

static double x_of(const struct chart *c, uint64_t time)
{
    const uint64_t bounded = time < c->end ? time : c->end;
    const double share = bounded > c->begin ? (double)(bounded - c->begin) / (double)(c->end - c->begin) : 0;
    return c->left + share * (c->right - c->left);
}

static int y_of(const struct chart *c, size_t lane)
{
    return c->top + (int)lane * c->size->lane_height + c->size->lane_height / 2;
}

static int bottom_of(const struct chart *c)
{
    return c->top + (int)c->lanes * c->size->lane_height;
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
    for (uint64_t n = 0, power = step; span / step > c->size->axis_steps; n++) {
        power *= n && n % 3 == 0 ? 10 : 1;
        step = power * factors[n % 3];
    }
    for (uint64_t time = 0; time <= span; time += step) {
        const double x = x_of(c, c->begin + time);
        fprintf(c->out, "<path class=\"gapline\" d=\"M%.1f %dV%d\"/>", x, c->top, bottom_of(c));
        fprintf(c->out, "<text class=\"time middle\" x=\"%.1f\" y=\"%d\">%g s</text>\n", x, bottom_of(c) + 16,
                (double)time / 1e9);
    }
}

/* The caption of a stall is only its kind, since its card has the cause. A caption that finds no free row is left to
 * the tooltip. */
static void put_stalls(const struct chart *c)
{
    char text[SENTENCE_MAX];
    struct {
        double from, to;
    } taken[CAPTION_ROWS] = {0};
    const struct stalls *stalls = c->run->verdict->stalls;
    for (size_t n = 0; stalls && n < stalls->count; n++) {
        const struct stall *s = &stalls->item[n];
        const uint64_t from = s->period.kind == STALL_LEADER_LOST ? s->period.to : s->period.from;
        const char *caption = stall_title(&(struct stall){.period = s->period});
        const double width = (double)strlen(caption) * CHARACTER_WIDTH;
        const double x = MIN(x_of(c, from) + 6, c->size->width - width);
        int row = 0;
        while (row < CAPTION_ROWS && x < taken[row].to && x + width > taken[row].from)
            row++;

        const int y = c->top - (row % CAPTION_ROWS + 1) * CAPTION_HEIGHT;
        open_band(c, "stalled", from, s->period.to, y, bottom_of(c) - y);
        close_with_title(c, "rect", from, sentence_text(&s->headline.says, text, sizeof text));
        if (row == CAPTION_ROWS)
            continue;
        taken[row].from = taken[row].to > 0 ? MIN(taken[row].from, x) : x;
        taken[row].to = MAX(taken[row].to, x + width);
        fprintf(c->out, "<text class=\"stalltext\" x=\"%.1f\" y=\"%d\">%s</text>\n", x, y + 14, caption);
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
            open_band(c, "life", since, is_last ? c->all->end : i->last.time, y_of(c, lane) - 4, 8);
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
            open_band(c, "faulted", from, i->until, y_of(c, lane) - 13, 26);
        else
            open_band(c, "syncing", from, i->longest.time, y_of(c, lane) - 4, 8);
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
            open_band(c, incident_is_external(i) ? "tick action" : "tick", i->at.time, i->at.time,
                      y_of(c, lane) + MARK_RADIUS + 2, 8);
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

static bool has_mark(const struct chart *c, const struct key_event *row, size_t lane)
{
    bool is_here = row->is_failure && !c->lane[lane];
    for (size_t n = 0; n < row->incidents; n++)
        is_here |= is_in_lane(c, row->incident[n], lane);
    return is_here;
}

/* Marks that would overlap keep their order. They move to the right, or to the left at the end of the lane. */
static void put_marks(const struct chart *c, size_t lane)
{
    size_t remaining = 0;
    for (size_t n = 0; n < c->rows->rows; n++)
        remaining += has_mark(c, &c->rows->row[n], lane);

    double x = 0;
    for (size_t n = 0; n < c->rows->rows; n++) {
        const struct key_event *row = &c->rows->row[n];
        if (!has_mark(c, row, lane))
            continue;
        remaining--;
        x = MAX(x_of(c, c->begin + row->time), x + MARK_PITCH);
        x = MIN(x, c->right - (double)remaining * MARK_PITCH);
        fprintf(c->out, "<g class=\"mark %s\"><circle cx=\"%.1f\" cy=\"%d\" r=\"%d\"/>", class_of(row), x,
                y_of(c, lane), MARK_RADIUS);
        fprintf(c->out, "<text x=\"%.1f\" y=\"%d\">%zu</text", x, y_of(c, lane) + 4, n + 1);
        close_with_title(c, "g", c->begin + row->time, row->text);
    }
}

static void put_rows(const struct chart *c)
{
    for (const struct key_event *row = c->rows->row; row < c->rows->row + c->rows->rows; row++) {
        if (row->is_failure)
            fprintf(c->out, "<path class=\"fault\" d=\"M%.1f %dV%d\"/>", x_of(c, c->begin + row->time), c->top,
                    bottom_of(c));
    }
    for (size_t lane = 0; lane < c->lanes; lane++)
        put_marks(c, lane);
}

static const char *name_of(const struct chart *c, size_t lane)
{
    return c->lane[lane] ? c->lane[lane] : c->size->test_lane;
}

static void put_lane(const struct chart *c, size_t lane)
{
    const char *name = name_of(c, lane);
    char *shown = text_visible(name, strlen(name), c->size->name_columns);
    fprintf(c->out, "<text class=\"strong end\" x=\"%d\" y=\"%d\">", c->left - MARK_RADIUS - 4, y_of(c, lane) + 4);
    html_put(c->out, shown);
    fprintf(c->out, "</text><path class=\"lane %s\" d=\"M%d %dH%d\"/>\n", c->lane[lane] ? "down" : "client", c->left,
            y_of(c, lane), c->right);
    free(shown);
    if (c->lane[lane])
        put_lives(c, lane);
    put_periods(c, lane);
}

static void put_chart(struct chart *c, const struct chart_size *size)
{
    const struct stalls *stalls = c->run->verdict->stalls;
    size_t columns = 0;
    c->size = size;
    for (size_t lane = 0; lane < c->lanes; lane++)
        columns = MAX(columns, strlen(name_of(c, lane)));
    c->left = (int)MIN(columns, size->name_columns) * CHARACTER_WIDTH + MARK_PITCH;
    c->right = size->width - MARK_PITCH;
    c->top = stalls ? (int)MIN(stalls->count, CAPTION_ROWS) * CAPTION_HEIGHT : 0;

    fprintf(c->out,
            "<svg class=\"%s\" viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"One lane per server, over time\">\n",
            size->class, size->width, bottom_of(c) + 24);
    put_stalls(c);
    put_axis(c);
    for (size_t lane = 0; lane < c->lanes; lane++)
        put_lane(c, lane);
    if (size->has_ticks)
        put_ticks(c);
    if (c->rows)
        put_rows(c);
    fputs("</svg>\n", c->out);
}

void report_moments(const struct report *r, size_t run, FILE *out)
{
    const struct account *a = r->run[run].verdict->account;
    if (!r->run[run].incidents || !a || !a->timeline.rows)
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
    if (c.lanes < 2)
        return;

    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
        put_chart(&c, &sizes[i]);
    fputs("<p class=\"hint\">A solid lane is a running server. Yellow is a fault or a pause, orange a slow sync."
          "<span class=\"pointing\"> Point at a small mark to read it.</span></p>\n",
          out);
}
