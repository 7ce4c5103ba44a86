#include "page/axis.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "page/html.h"
#include "util/text.h"

#define NAME_CHARACTER 8 /* px of bold text, with some reserve */
#define LABEL_CHARACTER 7
#define SPAN_LEAST 3
#define WINDOW_LEAST 1000

const struct axis_size axis_sizes[AXIS_SIZES] = {
    {"chart", 1200, 28, 10, false},
    {"chart compact", 400, 13, 4, true},
};

static uint64_t since_begin(const struct axis *a, uint64_t time)
{
    return time > a->begin ? time - a->begin : 0;
}

static bool is_outside(const struct axis *a, uint64_t from, uint64_t to)
{
    return MAX(to, a->begin) < a->from || from > a->to;
}

void axis_window(struct axis *a, uint64_t from, uint64_t to)
{
    from = MAX(from, a->begin);
    to = MAX(to, from + WINDOW_LEAST);
    a->end = MAX(a->end, to);

    const uint64_t margin = (to - from) / 8;
    a->from = from - MIN(margin, from - a->begin);
    a->to = MIN(to + margin, a->end);
}

double axis_x(const struct axis *a, uint64_t time)
{
    const uint64_t bounded = MAX(a->from, MIN(time, a->to));
    return a->left + (double)(bounded - a->from) / (double)(a->to - a->from) * (a->right - a->left);
}

/* 1, 2 or 5 times a power of ten. */
static uint64_t step_of(const struct axis *a)
{
    static const unsigned factors[] = {1, 2, 5};
    for (uint64_t power = 1;; power *= 10) {
        for (size_t i = 0; i < 3; i++) {
            if ((a->to - a->from) / (power * factors[i]) < a->size->steps)
                return power * factors[i];
        }
    }
}

static void put_scale(const struct axis *a)
{
    const uint64_t step = step_of(a);
    int decimals = 0;
    for (uint64_t unit = 1000000000; unit > step; unit /= 10)
        decimals++;

    fputs("<g class=\"scale\">", a->out);
    for (uint64_t time = (since_begin(a, a->from) + step - 1) / step * step; a->begin + time <= a->to; time += step) {
        const double x = axis_x(a, a->begin + time);
        fprintf(a->out, "<path class=\"gapline\" d=\"M%.1f %dV%d\"/>", x, a->top, a->bottom);
        fprintf(a->out, "<text class=\"time middle\" x=\"%.1f\" y=\"%d\">%.*f s</text>\n", x, a->bottom + 16, decimals,
                (double)time / 1e9);
    }
    fputs("</g>\n", a->out);
}

void axis_open(struct axis *a, size_t columns, const char *description)
{
    a->left = (int)MIN(columns, a->size->name_columns) * NAME_CHARACTER + AXIS_MARK_PITCH;
    a->right = a->size->width - 32; /* room for half of the last time */
    fprintf(a->out, "<svg class=\"%s\" viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%s\"", a->size->class,
            a->size->width, a->bottom + 24, description);
    fprintf(a->out, " data-frame=\"%d %d %d %d %u\" data-window=\"%" PRIu64 " %" PRIu64 " %" PRIu64 "\">\n", a->left,
            a->right, a->top, a->bottom, a->size->steps, since_begin(a, a->from), since_begin(a, a->to),
            since_begin(a, a->end));
    put_scale(a);
}

void axis_close(const struct axis *a)
{
    fputs("</svg>\n", a->out);
}

void axis_name(const struct axis *a, int y, const char *name)
{
    /* The nodes of one process differ only after the slash. */
    const char *slash = strchr(name, '/');
    if (slash && strlen(name) > a->size->name_columns)
        name = slash + 1;

    char *shown = text_visible(name, strlen(name), a->size->name_columns);
    fprintf(a->out, "<text class=\"strong end\" x=\"%d\" y=\"%d\">", a->left - AXIS_MARK_RADIUS - 4, y + 4);
    html_put(a->out, shown);
    fputs("</text>\n", a->out);
    free(shown);
}

static void open_element(const struct axis *a, const char *tag, const char *class, uint64_t from, uint64_t to,
                         bool is_hidden)
{
    fprintf(a->out, "<%s class=\"%s\"%s data-time=\"%" PRIu64 " %" PRIu64 "\"", tag, class,
            is_hidden ? " display=\"none\"" : "", since_begin(a, from), since_begin(a, MIN(to, a->end)));
}

static void put_title(const struct axis *a, uint64_t time, const char *title)
{
    fputs("<title>", a->out);
    html_printf(a->out, "%.3f s: %s", (double)since_begin(a, time) / 1e9, title);
    fputs("</title>", a->out);
}

void axis_span(const struct axis *a, const char *class, uint64_t from, uint64_t to, int y, int height,
               const char *title)
{
    open_element(a, "rect", class, from, to, is_outside(a, from, to));
    fprintf(a->out, " x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\">", axis_x(a, from), y,
            MAX(axis_x(a, to) - axis_x(a, from), SPAN_LEAST), height);
    if (title)
        put_title(a, from, title);
    fputs("</rect>\n", a->out);
}

void axis_label(const struct axis *a, const char *class, uint64_t from, uint64_t to, int y, const char *text,
                bool is_important)
{
    char clean[256];
    html_clean(text, clean, sizeof clean);
    const int width = (int)text_columns(clean) * (is_important ? NAME_CHARACTER : LABEL_CHARACTER);
    const bool has_room = is_important || axis_x(a, to) - axis_x(a, from) >= width;
    const double x = MAX(0, MIN(axis_x(a, from), a->size->width - width));

    open_element(a, "text", class, from, to, !has_room || is_outside(a, from, to));
    fprintf(a->out, "%s data-width=\"%d\" x=\"%.1f\" y=\"%d\">", is_important ? " data-important=\"\"" : "", width, x,
            y);
    html_put(a->out, clean);
    fputs("</text>\n", a->out);
}

void axis_marks(const struct axis *a, int y, const struct axis_mark *mark, size_t count)
{
    size_t remaining = 0;
    for (size_t i = 0; i < count; i++)
        remaining += !is_outside(a, mark[i].time, mark[i].time);

    double x = 0;
    fputs("<g class=\"lane-signs\">\n", a->out);
    for (const struct axis_mark *m = mark; m < mark + count; m++) {
        const bool is_hidden = is_outside(a, m->time, m->time);
        if (!is_hidden) {
            remaining--;
            x = MAX(axis_x(a, m->time), x + AXIS_MARK_PITCH);
            x = MIN(x, a->right - (double)remaining * AXIS_MARK_PITCH);
        }
        open_element(a, "g", m->class, m->time, m->time, is_hidden);
        fprintf(a->out, " transform=\"translate(%.1f)\"><circle cy=\"%d\" r=\"%d\"/><text y=\"%d\">%s</text>", x, y,
                AXIS_MARK_RADIUS, y + 4, m->sign);
        put_title(a, m->time, m->title);
        fputs("</g>\n", a->out);
    }
    fputs("</g>\n", a->out);
}
