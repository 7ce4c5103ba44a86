/* A document for a terminal or a log. Each heading stands in a column before the rows of its section. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "doc/draw.h"
#include "doc/fold.h"
#include "util/alloc.h"
#include "util/text.h"

#define STEP 17 /* columns of a step before its text: its number and its event */

static const char *color_of(const struct doc_row *row, const struct verdict_style *style)
{
    switch (row->style) {
    case DOC_FAINT: return style->faint;
    case DOC_BAD:
    case DOC_GRID_MARKED: return style->bad;
    case DOC_WARN: return style->warn;
    case DOC_GOOD: return style->good;
    default: return "";
    }
}

static void colored_print(const char *text, const char *color, const struct verdict_style *style, FILE *out)
{
    fputs(color, out);
    text_plain(text, out);
    fputs(*color ? style->plain : "", out);
}

static void heading_print(enum section section, const struct verdict_style *style, FILE *out)
{
    fprintf(out, "%s%-*s%s", style->strong, DOC_HEADING, section_heading(section), style->plain);
}

/* ---- steps beside lanes ---- */

/* The length of the piece of `text` that fits into so many columns, broken at a blank if there is one. */
static size_t piece_length(const char *text, size_t width)
{
    size_t length = strlen(text), last = 0;
    if (length <= width)
        return length;
    for (size_t i = 0; i <= width; i++)
        last = text[i] == ' ' ? i : last;
    return last ? last : width;
}

static void heads_print(const struct verdict_style *style, FILE *out)
{
    assert(style->lanes->heads > 0); /* The first head has the heading. */
    for (size_t i = 0; i < style->lanes->heads; i++) {
        heading_print(i ? SECTION_CONTINUED : SECTION_CHAIN, style, out);
        style->lanes->head(style->lanes->context, i, out);
        fputc('\n', out);
    }
}

/* Each line of the text stands beside its piece of the drawing. */
static void step_print(const struct doc_row *row, size_t step, const struct verdict_style *style, FILE *out)
{
    const struct doc_lanes *lanes = style->lanes;
    const size_t width = lanes->width > STEP ? lanes->width - STEP : 1;
    if (!step)
        heads_print(style, out);

    const char *text = row->text + strspn(row->text, " ");
    for (bool goes_on = false; *text; goes_on = true) {
        heading_print(SECTION_CONTINUED, style, out);
        lanes->step(lanes->context, step, goes_on, out);
        if (goes_on)
            fprintf(out, "%*s", STEP, "");
        else
            text_plain(row->lead, out);

        char *piece = xstrndup(text, piece_length(text, width));
        text_plain(piece, out);
        fputc('\n', out);
        text += strlen(piece);
        text += strspn(text, " ");
        free(piece);
    }
}

/* ---- rows ---- */

static void line_print(const struct doc_row *row, enum section section, const struct verdict_style *style, FILE *out)
{
    const bool has_time_in_margin = section == SECTION_TIMELINE && row->lead;
    if (!has_time_in_margin)
        heading_print(row->section, style, out);
    else if (row->section)
        fprintf(out, "%s%s%s\n", style->strong, section_heading(section), style->plain);

    fprintf(out, "%*s", (int)row->indent, "");
    if (row->lead)
        text_plain(row->lead, out);
    colored_print(row->text, color_of(row, style), style, out);
    if (*row->event) {
        fputs("  ", out);
        colored_print(row->event, style->faint, style, out);
    }
    fputc('\n', out);
}

/* `first` is the first row of its section, and `number` counts from there. */
static void row_print(const struct doc_row *row, const struct doc_row *first, size_t number,
                      const struct verdict_style *style, FILE *out)
{
    char *text = NULL;
    size_t length;
    FILE *whole = xopen_memstream(&text, &length);
    if (first->section == SECTION_CHAIN && style->lanes)
        step_print(row, number, style, whole);
    else if (*row->text)
        line_print(row, first->section, style, whole);
    place_print_excerpt(row, style, whole);
    fclose(whole);

    /* The blanks of an error message or a stack make no table. */
    const bool has_cells = first->section != SECTION_FAILED && first->section != SECTION_SOURCE;
    if (style->width && !doc_row_is_literal(row))
        fold_lines(text, style->width, has_cells, out);
    else
        fputs(text, out);
    free(text);
}

/* ---- sections ---- */

static void section_print(const struct doc *d, size_t first, bool has_heading, const struct verdict_style *style,
                          FILE *out)
{
    const size_t end = doc_section_end(d, first);
    for (size_t i = first; i < end; i++) {
        struct doc_row row = d->row[i];
        if (row.style == DOC_EXTRA)
            continue;
        assert(d->row[first].style != DOC_EXTRA); /* The section would lack its heading. */
        if (!has_heading)
            row.section = SECTION_CONTINUED;
        row_print(&row, &d->row[first], i - first, style, out);
    }
}

static bool begins_events(const struct doc_row *row)
{
    return row->style != DOC_EXTRA && text_is(section_heading(row->section), section_heading(SECTION_EVENTS));
}

/* The timeline comes last, because its times stand in the column of the heading. */
static void events_print(const struct doc *d, const struct verdict_style *style, FILE *out)
{
    bool is_first = true;
    for (size_t i = 0; i < d->rows; i++) {
        if (!begins_events(&d->row[i]) || d->row[i].section == SECTION_TIMELINE)
            continue;
        section_print(d, i, is_first, style, out);
        is_first = false;
    }
    for (size_t i = 0; i < d->rows; i++) {
        if (begins_events(&d->row[i]) && d->row[i].section == SECTION_TIMELINE)
            section_print(d, i, is_first, style, out);
    }
}

/* Several sections list events. They stand under one heading, in the place of the last of them. */
void doc_text(const struct doc *d, const struct verdict_style *style, FILE *out)
{
    size_t last_events = d->rows;
    for (size_t i = 0; i < d->rows; i++) {
        if (begins_events(&d->row[i]))
            last_events = i;
    }
    for (size_t i = 0; i < d->rows; i = doc_section_end(d, i)) {
        if (i == last_events)
            events_print(d, style, out);
        else if (!begins_events(&d->row[i]))
            section_print(d, i, true, style, out);
    }
}
