/* Draws a diagnostic as text. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "doc/draw.h"
#include "doc/fold.h"
#include "screen/diagnostic.h"
#include "util/alloc.h"
#include "util/text.h"

#define TEXT_ROWS 3       /* of a title, a label or a note; the sections have the whole text */
#define TEXT_ROWS_TIGHT 2 /* of a label or a note */
#define TEXT_ROWS_ALL DIAGNOSTIC_TEXT
#define NAME_COLUMNS 40
#define CELL_NAME_COLUMNS 24
#define CONTINUED 2 /* columns before the later rows of a note without a prefix */

/* One drawing. */
struct canvas {
    const struct diagnostic *d;
    struct verdict_style style; /* its width is set */
    size_t gutter;              /* the column of the source code */
    FILE *out;
};

const char *diagnostic_level(const struct diagnostic *d)
{
    return d->is_warning ? "warning" : "error";
}

const char *diagnostic_prefix(const struct diagnostic *d, enum diagnostic_note_kind kind)
{
    static const char *const prefixes[NOTE_KINDS] = {
        [NOTE_HARM] = "",      [NOTE_UNSEEN] = "",           [NOTE_PROOF] = "proved",
        [NOTE_RULE] = "rule",  [NOTE_POSSIBLE] = "possible", [NOTE_HELP] = "help",
        [NOTE_ENDED] = "also", [NOTE_ASIDE] = "also",        [NOTE_DETAIL] = "note",
        [NOTE_NEXT] = "next"};
    if (kind != NOTE_EVIDENCE)
        return prefixes[kind];
    return claim_evidence_id(d->evidence == CLAIM_PROVED ? CLAIM_PROVED : CLAIM_SEEN);
}

/* Prints text from `column` on. `margin` begins each later row. */
static void rows_print(const struct canvas *c, const char *text, size_t column, const char *margin, size_t rows)
{
    char *visible = text_visible(text, strlen(text), 0);
    const char *row = visible;
    for (size_t length; --rows && row[length = fold_row(row, c->style.width - column)]; column = strlen(margin)) {
        fprintf(c->out, "%.*s\n%s", (int)length, row, margin);
        row += length + strspn(row + length, " ");
    }
    char *last = text_visible(row, strlen(row), c->style.width - column);
    fputs(last, c->out);
    free(last);
    free(visible);
}

/* Whether the title, or else the first note, is the sentence of a violation with a table of logs. That sentence is
 * never cut, because it may end with the part in which two commands differ. */
static bool tells_result(const struct diagnostic *d, bool is_title)
{
    return d->logs.rows && is_title == (d->evidence == CLAIM_POSSIBLE || d->is_possible);
}

static size_t note_rows(const struct diagnostic *d)
{
    return d->is_tight ? TEXT_ROWS_TIGHT : TEXT_ROWS;
}

static void title_print(const struct canvas *c)
{
    const struct diagnostic *d = c->d;
    char level[32];
    if (d->class)
        snprintf(level, sizeof level, "%s[%s]", diagnostic_level(d), raft_classes[d->class].id);
    else
        text_copy(diagnostic_level(d), level, sizeof level);
    fprintf(c->out, "%s%s%s%s: ", d->is_warning ? c->style.warn : c->style.bad, level, c->style.plain, c->style.strong);
    const bool is_whole = tells_result(d, true) || d->is_possible;
    rows_print(c, d->title, strlen(level) + strlen(": "), "  ", is_whole ? TEXT_ROWS_ALL : TEXT_ROWS);
    fprintf(c->out, "%s\n", c->style.plain);
}

static void label_print(const struct canvas *c, const struct diagnostic_place *p, bool points)
{
    char margin[32];
    snprintf(margin, sizeof margin, "%*s|   ", (int)c->gutter - 2, "");
    fprintf(c->out, "%*s| %s%c ", (int)c->gutter - 2, "", c->style.strong, points ? '^' : '=');
    rows_print(c, p->label, strlen(margin), margin, note_rows(c->d));
    fprintf(c->out, "%s\n", c->style.plain);
}

static void header_print(const struct canvas *c, const struct diagnostic_place *p)
{
    const size_t column = c->gutter + 1;
    char *label = p->is_folded && *p->label ? xasprintf(" (%s)", p->label) : xstrdup("");
    char *whole = xasprintf("%s:%u, in %s%s", p->name, p->frame.line, p->function, label);
    const bool has_room = *p->function && column + text_columns(whole) <= c->style.width;
    const bool prefers_function = *p->function && *c->d->since; /* The facts of a stall say what happened there. */
    char *place = prefers_function ? xasprintf("%s:%u, in %s", p->name, p->frame.line, p->function)
                                   : xasprintf("%s:%u%s", p->name, p->frame.line, label);
    fprintf(c->out, "%*s--> ", (int)c->gutter - 3, "");
    rows_print(c, has_room ? whole : place, column, "", 1);
    fputc('\n', c->out);
    free(whole);
    free(place);
    free(label);
}

static void place_print(const struct canvas *c, const struct diagnostic_place *p)
{
    header_print(c, p);
    size_t through = 0; /* the lines up to the marked one, which the label follows */
    while (through < p->lines && p->line[through].number <= p->frame.line)
        through++;
    const unsigned marked = p->lines > 1 ? p->frame.line : 0;
    place_print_lines(p->line, through, marked, c->gutter, &c->style, c->out);
    if (*p->label && !p->is_folded)
        label_print(c, p, through > 0);
    place_print_lines(p->line + through, p->lines - through, marked, c->gutter, &c->style, c->out);
}

static void note_print(const struct canvas *c, const struct diagnostic_note *note, bool continues)
{
    const char *prefix = diagnostic_prefix(c->d, note->kind);
    const size_t column = *prefix ? strlen(prefix) + strlen(": ") : 0;
    char margin[32];
    snprintf(margin, sizeof margin, "%*s", (int)(column ? column : CONTINUED), "");
    if (column && continues)
        fputs(margin, c->out);
    else if (column)
        fprintf(c->out, "%s%s:%s ", c->style.strong, prefix, c->style.plain);
    size_t rows = note->kind == NOTE_ASIDE ? 1 : note_rows(c->d);
    if (note == c->d->note && tells_result(c->d, false))
        rows = TEXT_ROWS_ALL;
    rows_print(c, note->text, column, margin, rows);
    fputc('\n', c->out);
}

static int number_width(uint64_t number)
{
    return snprintf(NULL, 0, "%" PRIu64, number);
}

static void logs_print(const struct canvas *c, size_t width)
{
    struct logs_pen pen = {width, c->out, c->style.bad, .plain = c->style.plain, .moment = c->d->logs.moment};
    logs_table_draw(&pen, &c->d->logs);
    logs_legend_draw(&pen);
}

static bool is_of_stall(const struct diagnostic *d, const struct diagnostic_fact *f)
{
    return *d->since && (f->kind == FACT_PROGRESS || f->kind == FACT_WAIT);
}

/* Returns whether it has printed a count. */
static bool left_out_put(size_t count, const char *noun, bool follows_another, FILE *out)
{
    if (count)
        fprintf(out, "%s %zu %s%s", follows_another ? " and" : ", without", count, noun, text_plural(count));
    return count > 0;
}

char *diagnostic_fact_heading(const struct diagnostic *d, const struct diagnostic_fact *f)
{
    const bool is_stall = is_of_stall(d, f);
    if (f > d->fact && is_stall == is_of_stall(d, f - 1))
        return NULL;
    if (f->kind == FACT_WRITE || f->kind == FACT_OPERATION)
        return xstrdup(f->kind == FACT_WRITE ? "The write:" : "The clients:");

    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fputs(is_stall ? d->since : "Last seen", out);
    if (*d->group && !is_stall)
        fprintf(out, " in group %s", d->group);
    if (d->has_inferred_end && f->kind == FACT_STATE)
        fputs(" (~ inferred)", out);

    bool lacks = !is_stall && left_out_put(d->left_out[FACT_STATE], "node", false, out);
    if (is_stall || !*d->since)
        lacks |= left_out_put(d->left_out[FACT_PROGRESS], "pair", lacks, out);
    if (is_stall)
        lacks |= left_out_put(d->left_out[FACT_WAIT], "wait", lacks, out);
    fputs(lacks && !is_stall ? " (see drd log):" : ":", out);
    fclose(out);
    return text;
}

char *diagnostic_fact_suffix(const struct diagnostic_fact *f)
{
    char times[TEXT_MAX + sizeof " ( times)"] = "", count[TEXT_MAX];
    if (f->count > 1)
        snprintf(times, sizeof times, " (%s times)", text_count(f->count, count, sizeof count));
    return xasprintf("%s%s%s", times, *f->mark ? "  <-- " : "", f->mark);
}

/* The bytes of a place that fit these columns, without cutting a frame. The first frame is always taken. */
static size_t frames_fit(const char *place, size_t columns)
{
    const size_t room = fold_row(place, columns);
    const char *end = strstr(place, ", from ");
    if (!place[room] || !end)
        return strlen(place);
    for (const char *next = end; next && (size_t)(next - place) < room; next = strstr(next + 1, ", from "))
        end = next;
    return (size_t)(end - place);
}

/* The place ends the row if it fits there. Otherwise it gets up to this many rows, and loses its outer callers. */
static void fact_place_print(const struct canvas *c, const char *place, size_t used, size_t column, size_t rows)
{
    char *visible = text_visible(place, strlen(place), 0);
    const bool is_short = used + strlen("  ") + text_columns(visible) <= c->style.width;
    if (is_short)
        fprintf(c->out, "  %s", visible);
    for (const char *rest = visible; !is_short && rows-- && *rest; rest += strspn(rest, ", ")) {
        const size_t length = frames_fit(rest, c->style.width - column);
        char *row = text_visible(rest, length, c->style.width - column);
        fprintf(c->out, "\n%*s%s", (int)column, "", row);
        free(row);
        rest += length;
    }
    free(visible);
}

/* A long text is cut before its suffix, which matters more. */
static void fact_print(const struct canvas *c, const struct diagnostic_fact *f, size_t name_width)
{
    char margin[NAME_COLUMNS + sizeof "    "];
    const size_t column = (size_t)snprintf(margin, sizeof margin, "%*s", (int)name_width + 4, "");
    char *name = text_visible(f->name, strlen(f->name), name_width);
    char *text = text_visible(f->text, strlen(f->text), 2 * (c->style.width - column) - strlen(f->mark));
    char *suffix = diagnostic_fact_suffix(f);
    char *whole = xasprintf("%s%s%s", f->kind == FACT_LINE ? "| " : "", text, suffix);
    fprintf(c->out, "%s%c %s%*s", *f->mark ? c->style.strong : "", *f->mark ? '>' : ' ', name,
            (int)(name_width + 2 - text_columns(name)), "");
    rows_print(c, whole, column, margin, TEXT_ROWS);
    if (*f->place)
        fact_place_print(c, f->place, column + text_columns(whole), column + CONTINUED,
                         f->kind == FACT_WAIT && f->need == NEED_LAST ? 2 : 1);
    fprintf(c->out, "%s\n", *f->mark ? c->style.plain : "");
    free(whole);
    free(suffix);
    free(text);
    free(name);
}

/* Row 0 has the names of the columns. The result is to be freed. */
static char *cell_text(const struct diagnostic *d, size_t row, enum node_column column)
{
    const char *text = row ? d->fact[row - 1].cell[column] : node_column_names[column];
    const bool is_name = column == COLUMN_NODE || column == COLUMN_VOTE;
    return text_visible(text, strlen(text), is_name ? CELL_NAME_COLUMNS : 0);
}

static void table_row_print(const struct canvas *c, size_t row, const size_t width[NODE_COLUMNS])
{
    char *line = NULL;
    size_t size;
    FILE *out = xopen_memstream(&line, &size);
    for (enum node_column column = 0; column < NODE_COLUMNS; column++) {
        char *text = cell_text(c->d, row, column);
        const size_t padding = column + 1 < NODE_COLUMNS ? width[column] - text_columns(text) : 0;
        fprintf(out, "  %s%*s", text, (int)padding, "");
        free(text);
    }
    fclose(out);
    rows_print(c, line, 0, "      ", TEXT_ROWS_TIGHT);
    fputc('\n', c->out);
    free(line);
}

static void table_print(const struct canvas *c, size_t nodes)
{
    size_t width[NODE_COLUMNS] = {0};
    for (size_t row = 0; row <= nodes; row++) {
        for (enum node_column column = 0; column < NODE_COLUMNS; column++) {
            char *text = cell_text(c->d, row, column);
            width[column] = MAX(width[column], text_columns(text));
            free(text);
        }
    }
    for (size_t row = 0; row <= nodes; row++)
        table_row_print(c, row, width);
}

static void facts_print(const struct canvas *c)
{
    const size_t nodes = diagnostic_fact_count(c->d, FACT_STATE);
    const struct diagnostic_fact *end = c->d->fact + c->d->facts;
    size_t width[FACT_KINDS] = {0}; /* of the names */
    for (const struct diagnostic_fact *f = c->d->fact; f < end; f++)
        width[f->kind] = MAX(width[f->kind], text_columns(f->name));
    width[FACT_PROGRESS] = width[FACT_WAIT] = MAX(width[FACT_PROGRESS], width[FACT_WAIT]);

    for (const struct diagnostic_fact *f = c->d->fact; f < end; f++) {
        char *heading = diagnostic_fact_heading(c->d, f);
        if (heading) {
            rows_print(c, heading, 0, "", 1);
            fputc('\n', c->out);
        }
        free(heading);
        if (f->kind != FACT_STATE)
            fact_print(c, f, MIN(width[f->kind], MIN(NAME_COLUMNS, c->style.width / 2)));
        else if (f == c->d->fact)
            table_print(c, nodes);
    }
}

/* A command is never wrapped, since it is copied. */
static void commands_print(const struct canvas *c)
{
    const struct diagnostic_command *first = c->d->command;
    const struct diagnostic_command *end = first + c->d->commands;
    size_t column = 0;
    for (const struct diagnostic_command *command = first; command < end; command++)
        column = strlen(command->label) > column ? strlen(command->label) : column;
    column += strlen(":  ");

    for (const struct diagnostic_command *command = first; command < end; command++) {
        const int used = fprintf(c->out, "%s:", command->label);
        if (column + text_columns(command->text) <= c->style.width)
            fprintf(c->out, "%*s", (int)column - used, "");
        else
            fputs("\n  ", c->out);
        fprintf(c->out, "%s%s%s\n", c->style.strong, command->text, c->style.plain);
    }
}

static size_t gutter_of(const struct diagnostic *d)
{
    unsigned last = 0;
    for (const struct diagnostic_place *p = d->place; p < d->place + d->places; p++) {
        const unsigned number = p->lines ? p->line[p->lines - 1].number : 0;
        last = number > last ? number : last;
    }
    return strlen("> ") + (size_t)number_width(last) + strlen(" | ");
}

void diagnostic_print(const struct diagnostic *d, const struct verdict_style *style, FILE *out)
{
    struct canvas c = {d, *style, gutter_of(d), out};
    if (!c.style.width)
        c.style.width = DIAGNOSTIC_COLUMNS;

    const size_t table_width = style->width ?: fold_table_width();
    title_print(&c);
    for (size_t i = 0; i < d->places; i++) {
        fputs(i && !d->is_tight ? "\n" : "", out);
        place_print(&c, &d->place[i]);
    }
    fputs(d->notes ? "\n" : "", out);
    if (d->logs.columns && tells_result(d, true))
        logs_print(&c, table_width);
    for (size_t i = 0; i < d->notes; i++) {
        const enum diagnostic_note_kind kind = d->note[i].kind;
        note_print(&c, &d->note[i], (kind == NOTE_EVIDENCE || kind == NOTE_PROOF) && i && d->note[i - 1].kind == kind);
        if (!i && d->logs.columns && tells_result(d, false))
            logs_print(&c, table_width);
    }
    if (d->facts)
        facts_print(&c);
    fputs(d->commands ? "\n" : "", out);
    commands_print(&c);
}

void diagnostic_print_addition(const struct diagnostic *d, const struct verdict_style *style, FILE *out)
{
    struct canvas c = {d, *style, gutter_of(d), out};
    if (!c.style.width)
        c.style.width = DIAGNOSTIC_COLUMNS;

    for (size_t i = 0; i < d->notes; i++)
        note_print(&c, &d->note[i], false);
    commands_print(&c);
}

char *diagnostic_text(const struct diagnostic *d)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    diagnostic_print(d, &(struct verdict_style){"", "", "", "", "", "", .width = DIAGNOSTIC_COLUMNS}, out);
    fclose(out);
    return text;
}
