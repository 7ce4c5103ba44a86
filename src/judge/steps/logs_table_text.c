/* Draws a table of logs. If it is too wide, commands and lists of nodes are shortened. Terms, signs and the names of
 * steps are never shortened. If the columns still do not fit, the later ones continue below. */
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
#define CELL_WIDTH_MOST 34  /* Two such columns fill a line. */
#define CELL_WIDTH_SPLIT 22 /* if the columns continue below: three of them fill a line */
#define NAME_LEAST 10       /* "...1:45177" still has its port. */
#define MORE "..."
#define DIFFERENCE_SHOWN 6 /* characters from the first one that differs, if they fit */
#define CONTESTED_LEAST 8  /* "...a... */
#define COMMAND_SIZE (4 * sizeof(((struct logs_cell *)0)->text) + 8)

/* A cell is shortened with regard to the other cells of its row. */
struct row {
    struct logs_cell cell[LOGS_COLUMNS];
    size_t columns;
};

/* ---- cells; each text is to be freed ---- */

/* The position at which a command differs from the most similar other command of its row; 0 if there is none. */
static size_t difference_find(const struct logs_cell *cell, const struct row *row)
{
    size_t latest = 0;
    for (const struct logs_cell *other = row->cell; other < row->cell + row->columns; other++) {
        size_t at = 0;
        while (cell->text[at] && cell->text[at] == other->text[at])
            at++;
        if (cell->text[at] != other->text[at])
            latest = MAX(latest, at);
    }
    return latest;
}

/* Quotes a command from the position `from` on. */
static char *quoted_from(const char *command, size_t from)
{
    char quoted[COMMAND_SIZE];
    text_quote(command + from, strlen(command + from), quoted, sizeof quoted);
    return xasprintf("\"%s%s", from ? MORE : "", quoted + 1);
}

/* The columns that the command needs from `from` on, if it is cut after the position `last`. */
static size_t columns_needed(const char *command, size_t from, size_t last)
{
    char *kept = xstrndup(command, last + 1), *part = quoted_from(kept, from), *whole = quoted_from(command, from);
    const size_t columns = MIN(text_columns(part) - strlen("\"") + strlen(MORE), text_columns(whole));
    free(whole);
    free(part);
    free(kept);
    return columns;
}

/* A long command loses its end, and also its start if that makes room for the part that differs. */
static char *command_shorten(const char *command, size_t difference, size_t width)
{
    size_t from = 0;
    while (from < difference && columns_needed(command, from, difference + DIFFERENCE_SHOWN - 1) > width)
        from++;
    while (from && from < difference && command[from] == '.') /* A command may have lost its middle already. */
        from++;
    if (columns_needed(command, from, difference) > width)
        from = 0;
    const bool has_room = columns_needed(command, from, difference) <= width;
    char *quoted = quoted_from(command, from);
    char *text = text_visible(quoted, has_room ? strlen(quoted) : 0, width);
    free(quoted);
    return text;
}

/* Among three commands, the parts that differ may be equal by chance. */
static bool is_ambiguous(const char *text, const struct logs_cell *cell, const struct row *row, size_t width)
{
    bool has_twin = false;
    for (const struct logs_cell *other = row->cell; *text && other < row->cell + row->columns; other++) {
        char *shown = command_shorten(other->text, difference_find(other, row), width);
        has_twin |= text_is(shown, text) && !text_is(other->text, cell->text);
        free(shown);
    }
    return has_twin;
}

static char *command_text(const struct logs_cell *cell, const struct row *row, size_t width)
{
    const char *name = cell->type == 'n' ? "no-op" : "members";
    if (cell->signs & LOGS_CONTESTED && !(cell->signs & LOGS_DIGEST))
        width = MAX(width, CONTESTED_LEAST);
    if (cell->type == 'n' || cell->type == 'm')
        return text_visible(name, width > strlen(MORE) ? strlen(name) : 0, width);
    if (!*cell->text)
        return xstrdup("");

    char *text = command_shorten(cell->text, difference_find(cell, row), width);
    while (is_ambiguous(text, cell, row, width)) {
        assert(width < COMMAND_SIZE); /* Whole commands differ. */
        free(text);
        text = command_shorten(cell->text, difference_find(cell, row), ++width);
    }
    return text;
}

static char *cell_text(const struct row *row, size_t column, size_t width)
{
    const struct logs_cell *cell = &row->cell[column];
    if (!cell->term)
        return xstrdup(cell->signs & LOGS_COMPACTED ? "(snapshot)" : ".");

    char term[TEXT_MAX], digest[sizeof " #12345678"] = "", signs[2 * TEXT_MAX];
    snprintf(term, sizeof term, "%s%" PRIu64, cell->signs & LOGS_INFERRED ? "~" : "", cell->term);
    if (cell->signs & LOGS_DIGEST)
        snprintf(digest, sizeof digest, " #%08" PRIx32, (uint32_t)(cell->digest >> 32));
    snprintf(signs, sizeof signs, "%s%s%s%s", digest, cell->signs & LOGS_COMMITTED ? " c" : "",
             cell->signs & LOGS_APPLIED ? " a" : "", cell->signs & LOGS_CONTESTED ? " !" : "");
    char *command = command_text(cell, row, width - MIN(width, strlen(term) + 1 + strlen(signs)));
    char *text = xasprintf("%s%s%s%s", term, *command ? " " : "", command, signs);
    free(command);
    return text;
}

static struct row row_of(const struct logs_table *t, size_t number)
{
    struct row row = {.columns = t->columns};
    for (size_t i = 0; i < t->columns; i++)
        row.cell[i] = t->column[i].cell[number];
    return row;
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
    const char *stopped = column->is_stopped ? " (stopped)" : "";
    return xasprintf("%s%s%s%s", run, names, more, column->is_earlier ? " (earlier)" : stopped);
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
        for (size_t number = 0; number < t->rows; number++) {
            const struct row row = row_of(t, number);
            width_extend(width, cell_text(&row, i, limit));
        }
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
    if (t->rows && widths_set(pen, t, limit) > pen->width)
        widths_set(pen, t, CELL_WIDTH_SPLIT);
}

/* Selects the next columns that fit on a line. The caller of a table without rows can draw each row only once. */
static void columns_advance(struct logs_pen *pen, const struct logs_table *t)
{
    pen->first = pen->end;
    for (size_t used = pen->index_width; pen->end < t->columns; pen->end++) {
        used += GAP + pen->column_width[pen->end];
        if (t->rows && used > pen->width && pen->end > pen->first)
            return;
    }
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
    for (size_t i = pen->first; i < pen->end; i++) {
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
    struct row row = {.columns = pen->columns};
    memcpy(row.cell, cell, pen->columns * sizeof *cell);
    for (size_t i = pen->first; i < pen->end; i++) {
        text[i] = cell_text(&row, i, pen->column_width[i]);
        pen->signs |= cell[i].term || cell[i].signs ? cell[i].signs : LOGS_ABSENT;
    }
    text_number(index, label, sizeof label);
    cells_put(pen, is_marked ? LOGS_MARKED_ROW : LOGS_ROW, label, text);
}

static void rows_draw(struct logs_pen *pen, const struct logs_table *t)
{
    for (size_t number = 0; number < t->rows; number++) {
        const struct row row = row_of(t, number);
        const bool is_marked = t->first + number == t->marked;
        bool is_known = false;
        for (size_t i = 0; i < t->columns; i++)
            is_known |= row.cell[i].term || row.cell[i].signs;
        if (is_known || is_marked)
            logs_row_draw(pen, t->first + number, is_marked, row.cell);
    }
}

static void columns_draw(struct logs_pen *pen, const struct logs_table *t)
{
    char *text[LOGS_COLUMNS] = {0};
    bool has_steps = false;
    for (size_t i = pen->first; i < pen->end; i++) {
        text[i] = title_text(&t->column[i], pen->column_width[i]);
        pen->signs |= strchr(text[i], '~') ? LOGS_INFERRED : 0;
        has_steps |= *t->column[i].step != '\0';
    }
    cells_put(pen, LOGS_HEAD, "index", text);
    rows_draw(pen, t);
    if (!has_steps)
        return;

    for (size_t i = pen->first; i < pen->end; i++)
        text[i] = step_cell_text(&t->column[i]);
    cells_put(pen, LOGS_ROW, "step", text);
}

void logs_table_draw(struct logs_pen *pen, const struct logs_table *t)
{
    assert(t->columns <= LOGS_COLUMNS && t->rows <= LOGS_ROWS);
    pen->columns = t->columns;
    pen->omitted += t->omitted;
    pen->end = 0;
    widths_choose(pen, t);
    do {
        columns_advance(pen, t);
        columns_draw(pen, t);
    } while (pen->end < t->columns);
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
        {LOGS_DIGEST, "# digest of the whole command"},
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
    const size_t used = strlen(line);
    if (pen->moment && *pen->moment && used + strlen("; logs at ") + strlen(pen->moment) <= pen->width)
        snprintf(line + used, sizeof line - used, "; logs at %s", pen->moment);
    line_put(pen, LOGS_LEGEND, line);
    if (!pen->omitted)
        return;

    snprintf(line, sizeof line, "   %zu more log%s not shown: see drd diff RUN:NODE RUN:NODE", pen->omitted,
             pen->omitted == 1 ? " is" : "s are");
    line_put(pen, LOGS_LEGEND, line);
}
