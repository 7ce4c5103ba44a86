/* Draws a table of logs. If it is too wide, commands and lists of nodes are shortened. Terms, signs and the names of
 * steps are never shortened, so a table with very many columns may exceed its width. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "steps/logs_table.h"
#include "util/alloc.h"
#include "util/text.h"

#define GAP 2
#define INDEX_WIDTH 8
#define CELL_WIDTH_MOST 34 /* Two such columns fill a line. */
#define NAME_LEAST 10      /* "...1:45177" still has its port. */
#define MORE "..."
#define STOPPED " (stopped)"

/* ---- cells; each text is to be freed ---- */

static char *command_text(const struct logs_cell *cell, size_t width)
{
    char text[4 * sizeof cell->text + 8] = "";
    if (cell->type == 'n' || cell->type == 'm')
        text_copy(cell->type == 'n' ? "no-op" : "members", text, sizeof text);
    else if (*cell->text)
        text_quote(cell->text, strlen(cell->text), text, sizeof text);
    const bool has_room = width > strlen(MORE) || text_columns(text) <= width;
    return text_visible(text, has_room ? strlen(text) : 0, width);
}

static char *cell_text(const struct logs_cell *cell, size_t width)
{
    if (!cell->term)
        return xstrdup(cell->signs & LOGS_COMPACTED ? "(snapshot)" : ".");

    char term[TEXT_MAX], signs[TEXT_MAX];
    snprintf(term, sizeof term, "%s%" PRIu64, cell->signs & LOGS_INFERRED ? "~" : "", cell->term);
    snprintf(signs, sizeof signs, "%s%s%s", cell->signs & LOGS_COMMITTED ? " c" : "",
             cell->signs & LOGS_APPLIED ? " a" : "", cell->signs & LOGS_CONTESTED ? " !" : "");
    char *command = command_text(cell, width - MIN(width, strlen(term) + 1 + strlen(signs)));
    char *text = xasprintf("%s%s%s%s", term, *command ? " " : "", command, signs);
    free(command);
    return text;
}

/* "A n1 n2 +3" */
static char *title_of_names(const struct logs_column *column, const char *names)
{
    size_t listed = 1;
    for (const char *at = names; *at; at++)
        listed += *at == ' ';
    char more[TEXT_MAX] = "";
    if (listed < column->nodes)
        snprintf(more, sizeof more, " +%zu", column->nodes - listed);
    const char run[] = {column->run, ' ', '\0'};
    return xasprintf("%s%s%s%s", run, names, more, column->is_stopped ? STOPPED : "");
}

/* Drops the last name. A single name loses its beginning, since long names differ at their ends, as addresses do. */
static bool names_shorten(char *names)
{
    char *blank = strrchr(names, ' ');
    if (blank) {
        *blank = '\0';
        return true;
    }
    if (strlen(names) <= NAME_LEAST)
        return false;

    const char *rest = names + strlen(MORE) + 1;
    while (*rest && !text_utf8((const unsigned char *)rest, strlen(rest)))
        rest++;
    memset(names, '.', strlen(MORE));
    memmove(names + strlen(MORE), rest, strlen(rest) + 1);
    return true;
}

static char *title_text(const struct logs_column *column, size_t width)
{
    char *names = text_visible(column->names, strlen(column->names), 0);
    char *title = title_of_names(column, names);
    while (text_columns(title) > width && names_shorten(names)) {
        free(title);
        title = title_of_names(column, names);
    }
    free(names);
    return title;
}

static char *step_cell_text(const struct logs_column *column)
{
    return text_visible(column->step, strlen(column->step), 0);
}

/* ---- widths ---- */

/* Frees the text. */
static void width_extend(size_t *width, char *text)
{
    *width = MAX(*width, text_columns(text));
    free(text);
}

/* Returns the width of a line if the columns try to stay within `limit`. */
static size_t widths_set(struct logs_pen *pen, const struct logs_table *t, size_t limit)
{
    size_t total = pen->index_width;
    for (size_t i = 0; i < t->columns; i++) {
        size_t *width = &pen->column_width[i];
        *width = t->rows ? 0 : limit;
        width_extend(width, title_text(&t->column[i], limit));
        width_extend(width, step_cell_text(&t->column[i]));
        for (size_t row = 0; row < t->rows; row++)
            width_extend(width, cell_text(&t->column[i].cell[row], limit));
        total += GAP + *width;
    }
    return total;
}

static void widths_choose(struct logs_pen *pen, const struct logs_table *t)
{
    const int label = snprintf(NULL, 0, "> %" PRIu64, t->first + t->rows);
    pen->index_width = (size_t)MAX(label, INDEX_WIDTH);
    size_t limit = CELL_WIDTH_MOST;
    while (widths_set(pen, t, limit) > pen->width && limit > 1)
        limit--;
}

/* ---- lines ---- */

static void line_put(const struct logs_pen *pen, enum logs_line kind, const char *line)
{
    if (pen->put)
        pen->put(pen->context, kind, line);
    else if (kind == LOGS_MARKED_ROW && pen->bad)
        fprintf(pen->out, "%s%s%s\n", pen->bad, line, pen->plain);
    else
        fprintf(pen->out, "%s\n", line);
}

/* Frees the texts. */
static void cells_put(const struct logs_pen *pen, enum logs_line kind, const char *label, char *text[LOGS_COLUMNS])
{
    char *line = NULL;
    size_t size;
    FILE *out = xopen_memstream(&line, &size);
    if (kind == LOGS_HEAD && pen->heading)
        fprintf(out, "%-*s", (int)pen->index_width, pen->heading);
    else
        fprintf(out, "%c%*s", kind == LOGS_MARKED_ROW ? '>' : ' ', (int)pen->index_width - 1, label);
    for (size_t i = 0; i < pen->columns; i++) {
        const size_t width = pen->column_width[i];
        fprintf(out, "%*s%s%*s", GAP, "", text[i], (int)(width - MIN(width, text_columns(text[i]))), "");
        free(text[i]);
    }
    fclose(out);

    while (size && line[size - 1] == ' ')
        line[--size] = '\0';
    line_put(pen, kind, line);
    free(line);
}

void logs_row_draw(struct logs_pen *pen, uint64_t index, bool is_marked, const struct logs_cell cell[])
{
    char label[TEXT_MAX], *text[LOGS_COLUMNS] = {0};
    for (size_t i = 0; i < pen->columns; i++) {
        text[i] = cell_text(&cell[i], pen->column_width[i]);
        pen->signs |= cell[i].term || cell[i].signs ? cell[i].signs : LOGS_ABSENT;
    }
    text_number(index, label, sizeof label);
    cells_put(pen, is_marked ? LOGS_MARKED_ROW : LOGS_ROW, label, text);
}

static void rows_draw(struct logs_pen *pen, const struct logs_table *t)
{
    for (size_t row = 0; row < t->rows; row++) {
        struct logs_cell cell[LOGS_COLUMNS] = {0};
        const bool is_marked = t->first + row == t->marked;
        bool is_known = false;
        for (size_t i = 0; i < t->columns; i++) {
            cell[i] = t->column[i].cell[row];
            is_known |= cell[i].term || cell[i].signs;
        }
        if (is_known || is_marked)
            logs_row_draw(pen, t->first + row, is_marked, cell);
    }
}

void logs_table_draw(struct logs_pen *pen, const struct logs_table *t)
{
    assert(t->columns <= LOGS_COLUMNS && t->rows <= LOGS_ROWS);
    pen->columns = t->columns;
    pen->omitted += t->omitted;
    widths_choose(pen, t);

    char *text[LOGS_COLUMNS] = {0};
    bool has_steps = false;
    for (size_t i = 0; i < t->columns; i++) {
        text[i] = title_text(&t->column[i], pen->column_width[i]);
        pen->signs |= strchr(text[i], '~') ? LOGS_INFERRED : 0;
        has_steps |= *t->column[i].step != '\0';
    }
    cells_put(pen, LOGS_HEAD, "index", text);
    rows_draw(pen, t);
    if (!has_steps)
        return;

    for (size_t i = 0; i < t->columns; i++)
        text[i] = step_cell_text(&t->column[i]);
    cells_put(pen, LOGS_ROW, "step", text);
}

void logs_legend_draw(struct logs_pen *pen)
{
    static const struct {
        enum logs_sign sign;
        const char *words;
    } meanings[] = {
        {LOGS_COMMITTED, "c committed"},
        {LOGS_APPLIED, "a applied"},
        {LOGS_ABSENT, ". absent or unknown"},
        {LOGS_INFERRED, "~ inferred"},
        {LOGS_CONTESTED, "! same term but different commands"},
    };
    char line[STEP_TEXT_SIZE] = "   term and command";
    const char *joint = "; ";
    for (size_t i = 0; i < sizeof meanings / sizeof *meanings; i++) {
        if (!(pen->signs & meanings[i].sign))
            continue;
        size_t used = strlen(line);
        if (used + strlen(joint) + strlen(meanings[i].words) > pen->width) {
            line_put(pen, LOGS_LEGEND, line);
            used = 0;
            joint = "   ";
        }
        snprintf(line + used, sizeof line - used, "%s%s", joint, meanings[i].words);
        joint = ", ";
    }
    line_put(pen, LOGS_LEGEND, line);
    if (!pen->omitted)
        return;

    snprintf(line, sizeof line, "   %zu more log%s not shown: see drd diff RUN:NODE RUN:NODE", pen->omitted,
             pen->omitted == 1 ? " is" : "s are");
    line_put(pen, LOGS_LEGEND, line);
}
