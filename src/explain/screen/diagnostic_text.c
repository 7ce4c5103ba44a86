/* Draws a diagnostic as text, and makes it fit a screen. */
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
#define NAME_COLUMNS 40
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
        [NOTE_HARM] = "",     [NOTE_PROOF] = "proved", [NOTE_RULE] = "rule", [NOTE_POSSIBLE] = "possible",
        [NOTE_HELP] = "help", [NOTE_DETAIL] = "note"};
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
    rows_print(c, d->title, strlen(level) + strlen(": "), "  ", TEXT_ROWS);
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
    char *place = xasprintf("%s:%u%s", p->name, p->frame.line, label);
    char *whole = xasprintf("%s:%u, in %s%s", p->name, p->frame.line, p->function, label);
    const bool has_room = *p->function && column + text_columns(whole) <= c->style.width;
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
    rows_print(c, note->text, column, margin, note_rows(c->d));
    fputc('\n', c->out);
}

static int number_width(uint64_t number)
{
    return snprintf(NULL, 0, "%" PRIu64, number);
}

static void logs_print(const struct canvas *c)
{
    const struct diagnostic_logs *logs = &c->d->logs;
    int name_width = (int)strlen("index");
    int cell = number_width(logs->first + logs->indexes - 1);
    for (const struct diagnostic_log *log = logs->log; log < logs->log + logs->nodes; log++) {
        name_width = (int)strlen(log->node) > name_width ? (int)strlen(log->node) : name_width;
        for (size_t i = 0; i < logs->indexes; i++)
            cell = number_width(log->term[i]) > cell ? number_width(log->term[i]) : cell;
    }

    fprintf(c->out, "    %-*s", name_width, "index");
    for (size_t i = 0; i < logs->indexes; i++)
        fprintf(c->out, "  %*" PRIu64, cell, logs->first + i);
    fprintf(c->out, "   %s(terms of the entries)%s\n", c->style.faint, c->style.plain);
    for (const struct diagnostic_log *log = logs->log; log < logs->log + logs->nodes; log++) {
        fputs("    ", c->out);
        text_plain(log->node, c->out);
        fprintf(c->out, "%*s", name_width - (int)strlen(log->node), "");
        for (size_t i = 0; i < logs->indexes; i++) {
            char term[TEXT_MAX] = ".";
            const bool is_marked = logs->first + i == logs->marked;
            if (log->term[i])
                text_number(log->term[i], term, sizeof term);
            fprintf(c->out, "  %s%*s%s", is_marked ? c->style.bad : "", cell, term, is_marked ? c->style.plain : "");
        }
        if (log->committed)
            fprintf(c->out, "   committed up to %" PRIu64, log->committed);
        fputc('\n', c->out);
    }
}

const char *diagnostic_facts_heading(const struct diagnostic *d)
{
    return d->fact->kind == FACT_WRITE ? "The write:" : "Last seen:";
}

char *diagnostic_fact_suffix(const struct diagnostic_fact *f)
{
    char times[TEXT_MAX + sizeof " ( times)"] = "", count[TEXT_MAX];
    if (f->count > 1)
        snprintf(times, sizeof times, " (%s times)", text_count(f->count, count, sizeof count));
    return xasprintf("%s%s%s", times, *f->mark ? "  <-- " : "", f->mark);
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
    fprintf(c->out, "%s\n", *f->mark ? c->style.plain : "");
    free(whole);
    free(suffix);
    free(text);
    free(name);
}

static void facts_print(const struct canvas *c)
{
    const struct diagnostic_fact *end = c->d->fact + c->d->facts;
    size_t width[2] = {0}; /* of the names of nodes, and of steps */
    for (const struct diagnostic_fact *f = c->d->fact; f < end; f++)
        width[f->kind == FACT_STEP] = MAX(width[f->kind == FACT_STEP], text_columns(f->name));
    for (const struct diagnostic_fact *f = c->d->fact; f < end; f++)
        fact_print(c, f, MIN(width[f->kind == FACT_STEP], MIN(NAME_COLUMNS, c->style.width / 2)));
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

    title_print(&c);
    for (size_t i = 0; i < d->places; i++) {
        fputs(i && !d->is_tight ? "\n" : "", out);
        place_print(&c, &d->place[i]);
    }
    fputs(d->notes ? "\n" : "", out);
    for (size_t i = 0; i < d->notes; i++) {
        const enum diagnostic_note_kind kind = d->note[i].kind;
        note_print(&c, &d->note[i], (kind == NOTE_EVIDENCE || kind == NOTE_PROOF) && i && d->note[i - 1].kind == kind);
        const bool is_last_harm = kind == NOTE_HARM && (i + 1 == d->notes || d->note[i + 1].kind != kind);
        if (is_last_harm && d->logs.nodes)
            logs_print(&c);
    }
    if (d->facts)
        fprintf(out, "%s\n", diagnostic_facts_heading(d));
    facts_print(&c);
    fputs(d->commands ? "\n" : "", out);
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

/* ---- making it fit: each of these removes one thing, and returns false if there is none ---- */

/* Removes the last note of a kind, unless only `kept` of them are left. */
static bool note_drop(struct diagnostic *d, enum diagnostic_note_kind kind, size_t kept)
{
    size_t count = 0;
    size_t last = 0;
    for (size_t i = 0; i < d->notes; i++) {
        count += d->note[i].kind == kind;
        last = d->note[i].kind == kind ? i : last;
    }
    if (count <= kept)
        return false;
    memmove(&d->note[last], &d->note[last + 1], (--d->notes - last) * sizeof *d->note);
    return true;
}

static bool context_place_drop(struct diagnostic *d)
{
    for (size_t i = d->places; i-- > 0;) {
        struct diagnostic_place *p = &d->place[i];
        if (!p->is_context)
            continue;
        if (p->is_test) {
            p->is_context = false;
            p->is_folded = true;
            p->lines = 0;
        } else {
            memmove(p, p + 1, (--d->places - i) * sizeof *p);
        }
        return true;
    }
    return false;
}

/* The line before the marked one is often its condition, so it goes last. */
static bool context_line_drop(struct diagnostic *d)
{
    for (size_t i = d->places; i-- > 0;) {
        struct diagnostic_place *p = &d->place[i];
        if (p->lines < 2)
            continue;
        if (p->line[p->lines - 1].number == p->frame.line)
            memmove(p->line, p->line + 1, (p->lines - 1) * sizeof *p->line);
        p->lines--;
        return true;
    }
    return false;
}

static size_t rows_count(const struct diagnostic *d)
{
    char *text = diagnostic_text(d);
    size_t rows = 0;
    for (const char *row = text; *row; row += strcspn(row, "\n") + 1)
        rows++;
    free(text);
    return rows;
}

/* A line before an `if` is no part of the condition that guards the marked line. */
static bool starts_before_condition(const struct diagnostic_place *p)
{
    if (p->lines < 2 || p->line[1].number >= p->frame.line)
        return false;
    const char *second = p->line[1].text + strspn(p->line[1].text, " ");
    return !strncmp(second, "if ", strlen("if "));
}

/* The callers of the first place, and then the line before its condition, give way to the logs if those then fit. */
static bool logs_make_room(struct diagnostic *d)
{
    if (!d->logs.nodes || !d->places)
        return false;
    struct diagnostic_place *p = d->place;
    const struct diagnostic_place whole = *p;
    if (p->only_names_callers)
        *p->label = '\0';
    if (rows_count(d) > DIAGNOSTIC_ROWS && starts_before_condition(p))
        memmove(p->line, p->line + 1, --p->lines * sizeof *p->line);
    if (rows_count(d) <= DIAGNOSTIC_ROWS)
        return true;
    *p = whole;
    return false;
}

static bool logs_drop(struct diagnostic *d)
{
    const bool had_logs = d->logs.nodes > 0;
    d->logs.nodes = 0;
    return had_logs;
}

static bool tighten(struct diagnostic *d)
{
    const bool was_loose = !d->is_tight;
    d->is_tight = true;
    return was_loose;
}

static bool last_place_drop(struct diagnostic *d, size_t kept)
{
    const bool has_more = d->places > kept;
    d->places -= has_more;
    return has_more;
}

/* The sections then have its source. */
static bool last_place_fold(struct diagnostic *d)
{
    for (size_t i = d->places; i-- > 1;) {
        if (d->place[i].is_folded)
            continue;
        d->place[i].is_folded = true;
        d->place[i].lines = 0;
        return true;
    }
    return false;
}

/* The command that shows a step goes with the last step. */
static bool fact_drop(struct diagnostic *d, enum diagnostic_need need)
{
    size_t i = 0;
    while (i < d->facts && d->fact[i].need != need)
        i++;
    if (i == d->facts)
        return false;

    const struct diagnostic_fact *last = &d->fact[d->facts - 1];
    const bool is_only_step = i == 0 && d->facts > 1 && d->fact[1].kind != FACT_STEP;
    if (is_only_step && last->need == need) /* `drd show` has all states at that step. */
        i = d->facts - 1;

    memmove(&d->fact[i], &d->fact[i + 1], (--d->facts - i) * sizeof *d->fact);
    if (!d->facts || d->fact->kind != FACT_STEP) {
        d->commands -= d->offers_step;
        d->offers_step = false;
    }
    return true;
}

/* Facts make way for the failure's own words, and for what DRD knows or suspects about its cause. */
static bool facts_shorten(struct diagnostic *d)
{
    if (!d->facts)
        return false;
    return fact_drop(d, NEED_SPARE) || note_drop(d, NOTE_DETAIL, 1) || context_place_drop(d) || logs_drop(d) ||
           note_drop(d, NOTE_RULE, 0) || (d->places > 1 && tighten(d)) || fact_drop(d, NEED_USEFUL) ||
           note_drop(d, NOTE_POSSIBLE, 2) || last_place_fold(d) || context_line_drop(d) ||
           fact_drop(d, NEED_IMPORTANT) || tighten(d) || note_drop(d, NOTE_DETAIL, 0) ||
           note_drop(d, NOTE_EVIDENCE, 3) || fact_drop(d, NEED_KEY);
}

static bool least_drop(struct diagnostic *d)
{
    return note_drop(d, NOTE_DETAIL, 1) || note_drop(d, NOTE_POSSIBLE, 2) || logs_make_room(d) || logs_drop(d) ||
           tighten(d) || context_place_drop(d) || note_drop(d, NOTE_EVIDENCE, 3) || note_drop(d, NOTE_HELP, 1) ||
           note_drop(d, NOTE_POSSIBLE, 1) || note_drop(d, NOTE_DETAIL, 0) || note_drop(d, NOTE_HARM, 2) ||
           note_drop(d, NOTE_EVIDENCE, 1) || last_place_drop(d, 3) || context_line_drop(d) ||
           note_drop(d, NOTE_RULE, 0) || note_drop(d, NOTE_POSSIBLE, 0) || last_place_drop(d, 1) ||
           note_drop(d, NOTE_HELP, 0) || note_drop(d, NOTE_PROOF, 2) || note_drop(d, NOTE_HARM, 1);
}

void diagnostic_fit(struct diagnostic *d)
{
    while (rows_count(d) > DIAGNOSTIC_ROWS && (facts_shorten(d) || least_drop(d)))
        continue;
}
