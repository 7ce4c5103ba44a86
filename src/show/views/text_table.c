#include "views/text_table.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "doc/fold.h"
#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"

#define GAP 2
#define LAST_LEAST 26 /* columns that a long last cell gets */

struct text_table_cell {
    char *text;
    bool is_number;
};

struct text_table {
    size_t columns, most;
    size_t screen; /* its width; 0: any */
    FILE *out;
    bool color;
    size_t *width;
    struct text_table_cell *cell; /* that wait until the widths are known; after that, of the row at hand */
    size_t cells, capacity;
    size_t rows; /* printed, with the headings */
    bool is_measured;
};

struct text_table *text_table_create(size_t columns, size_t most, bool color, FILE *out)
{
    struct text_table *t = xmalloc(sizeof *t);
    *t = (struct text_table){.columns = columns, .most = most, .color = color, .out = out};
    t->width = xcalloc(columns, sizeof *t->width);
    return t;
}

void text_table_fit(struct text_table *t, size_t width)
{
    t->screen = width;
}

/* Moves from the position `at` to `start`, and prints the text. Returns the new position. */
static size_t cell_print(const struct text_table *t, const char *text, size_t start, size_t at)
{
    while (*text) {
        char *row = xstrndup(text, t->screen > start ? fold_row(text, t->screen - start) : strlen(text));
        if (at && at + GAP > start && t->screen) {
            fputc('\n', t->out);
            at = 0;
        }
        const size_t blanks = MAX(start, at ? at + GAP : 0) - at;
        fprintf(t->out, "%*s%s", (int)blanks, "", row);
        at += blanks + text_columns(row);
        text += strlen(row);
        text += strspn(text, " ");
        free(row);
    }
    return at;
}

static void row_print(struct text_table *t, struct text_table_cell *row)
{
    bool is_heading = t->rows++ == 0;
    if (is_heading)
        fputs(term_code(t->color, TERM_STRONG), t->out);
    for (size_t i = 0, start = 0, at = 0; i < t->columns; start += t->width[i++] + GAP) {
        const size_t spare = t->width[i] - MIN(t->width[i], text_columns(row[i].text));
        at = cell_print(t, row[i].text, row[i].is_number ? start + spare : start, at);
        free(row[i].text);
    }
    if (is_heading)
        fputs(term_code(t->color, TERM_PLAIN), t->out);
    putc('\n', t->out);
}

/* A heading stands as its column does: the rows below it tell. */
static void headings_align(struct text_table *t)
{
    for (size_t i = 0; i < t->columns && t->cells > t->columns; i++)
        for (size_t at = i + t->columns; at < t->cells; at += t->columns)
            if (*t->cell[at].text) {
                t->cell[i].is_number = t->cell[at].is_number;
                break;
            }
}

/* Narrows the widest column of text to its next longest cell. False: the table fits, or it cannot be narrowed. */
static bool column_narrow(struct text_table *t)
{
    const size_t last = t->columns - 1;
    size_t needed = MIN(t->width[last], LAST_LEAST), widest = last, next = 0;
    for (size_t i = 0; i < last; i++) {
        const bool can_narrow = !t->cell[i].is_number && t->width[i] > text_columns(t->cell[i].text);
        if (can_narrow && (widest == last || t->width[i] > t->width[widest]))
            widest = i;
        needed += t->width[i] + GAP;
    }
    if (needed <= t->screen || widest == last)
        return false;

    for (size_t at = widest; at < t->cells; at += t->columns) {
        const size_t width = text_columns(t->cell[at].text);
        next = width < t->width[widest] ? MAX(next, width) : next;
    }
    t->width[widest] = next;
    return true;
}

static void rows_print(struct text_table *t)
{
    if (!t->is_measured)
        headings_align(t);
    while (!t->is_measured && t->screen && column_narrow(t)) {
    }
    t->is_measured = true;
    for (size_t i = 0; i + t->columns <= t->cells; i += t->columns)
        row_print(t, &t->cell[i]);
    t->cells = 0;
}

void text_table_put_bytes(struct text_table *t, const char *text, size_t length, bool is_number)
{
    char *shown = text_visible(text, length, t->most);
    size_t column = t->cells % t->columns, width = text_columns(shown);
    if (!t->is_measured && width > t->width[column])
        t->width[column] = width;
    ARRAY_GROW(t->cell, t->cells + 1, t->capacity);
    t->cell[t->cells++] = (struct text_table_cell){shown, is_number};
    size_t wanted = t->is_measured ? t->columns : (TEXT_TABLE_LOOKED_AT + 1) * t->columns;
    if (t->cells == wanted)
        rows_print(t);
}

void text_table_put(struct text_table *t, const char *text, bool is_number)
{
    text_table_put_bytes(t, text, strlen(text), is_number);
}

size_t text_table_finish(struct text_table *t)
{
    rows_print(t);
    size_t rows = t->rows ? t->rows - 1 : 0;
    free(t->cell);
    free(t->width);
    free(t);
    return rows;
}
