#include "cli/text_table.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"

struct text_table_cell {
    char *text;
    bool is_number;
};

struct text_table {
    size_t columns, most;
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

static void cell_print(const struct text_table *t, const struct text_table_cell *cell, size_t column)
{
    size_t length = text_columns(cell->text);
    size_t blanks = t->width[column] > length ? t->width[column] - length : 0;
    bool is_last = column + 1 == t->columns;
    if (column)
        fputs("  ", t->out);
    if (cell->is_number)
        fprintf(t->out, "%*s", (int)blanks, "");
    fputs(cell->text, t->out);
    if (!cell->is_number && !is_last)
        fprintf(t->out, "%*s", (int)blanks, "");
}

static void row_print(struct text_table *t, struct text_table_cell *row)
{
    bool is_heading = t->rows++ == 0;
    if (is_heading)
        fputs(term_code(t->color, TERM_STRONG), t->out);
    for (size_t i = 0; i < t->columns; i++) {
        cell_print(t, &row[i], i);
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

static void rows_print(struct text_table *t)
{
    if (!t->is_measured)
        headings_align(t);
    t->is_measured = true;
    for (size_t i = 0; i + t->columns <= t->cells; i += t->columns)
        row_print(t, &t->cell[i]);
    t->cells = 0;
}

void text_table_put(struct text_table *t, const char *text, size_t length, bool is_number)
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

size_t text_table_finish(struct text_table *t)
{
    rows_print(t);
    size_t rows = t->rows ? t->rows - 1 : 0;
    free(t->cell);
    free(t->width);
    free(t);
    return rows;
}
