#include "explain/places.h"

#include <stdlib.h>

#include "explain/conclusion.h"
#include "explain/decision.h"
#include "explain/diagnostic.h"
#include "explain/fold.h"
#include "source/syntax.h"
#include "util/text.h"

#define GUTTER 11 /* columns before the text, as under a heading */
#define WRAP_INDENT 4

/* Returns the excerpt of the cause, or NULL. */
static struct excerpt *cause_want(struct verdict *v)
{
    if (!v->frames)
        return NULL;

    const struct excerpt_visit at_event = {.process = decision_witness(v)->process, .event = v->acting};
    const struct excerpt_visit visit = v->visit.process ? v->visit : at_event;
    struct excerpt *x = excerpts_want(&v->excerpts, EXCERPT_CAUSE, &v->frame[verdict_frame_first(v)], &visit);
    v->excerpt = x;
    return x;
}

/* Whether the caller is to be shown depends on the lines of the cause. It is read with them, to save a replay. */
static struct excerpt *cause_caller_want(struct verdict *v, const struct excerpt *cause)
{
    const struct replay_frame *caller = cause ? decision_caller(v) : NULL;
    return caller ? excerpts_want(&v->excerpts, EXCERPT_CAUSE, caller, &cause->visit) : NULL;
}

/* A function such as becomeFollower writes without a condition. Then its caller has made the decision. */
static void cause_caller_settle(struct excerpt *cause, struct excerpt *caller)
{
    bool has_condition = false;
    for (size_t i = 0; i < cause->lines; i++)
        has_condition |= syntax_is_condition(cause->line[i].text);
    caller->is_wanted = !has_condition && caller->lines;
    if (caller->is_wanted) {
        cause->caller = caller->place;
        cause->called_by = caller;
    }
}

static void hangs_want(struct verdict *v)
{
    for (size_t i = 0; v->hangs && i < v->hangs->lines; i++) {
        struct hang_line *line = &v->hangs->line[i];
        if (line->place)
            line->excerpt = excerpts_want(&v->excerpts, line->role, line->place, &line->visit);
    }
}

/* Only the replay finds the caller of a failure. Returns whether its lines are missing. */
static bool callers_want(struct excerpts *all)
{
    bool is_missing = false;
    for (size_t i = 0; i < all->count; i++) {
        struct excerpt *x = all->item[i];
        if (!x->is_wanted || !x->lines || x->role != EXCERPT_FAILURE)
            continue;
        x->called_by = excerpts_want(all, EXCERPT_CALLER, &x->caller, NULL);
        is_missing |= x->called_by && !x->called_by->lines;
    }
    return is_missing;
}

static bool shows_line(const struct excerpt *x, const struct replay_frame *place)
{
    if (!x || strcmp(text_base_name(x->place.file), text_base_name(place->file)) != 0)
        return false;
    for (size_t i = 0; i < x->lines; i++)
        if (x->line[i].number == place->line)
            return true;
    return false;
}

/* A line that only gives context is shown once. */
static void repeats_drop(struct account *a)
{
    for (size_t i = 0; a && i < a->lines; i++) {
        const struct excerpt *x = a->line[i].excerpt;
        for (size_t k = 0; x && (x->role == EXCERPT_CALLER || x->role == EXCERPT_WAIT) && k < i; k++) {
            const struct excerpt *earlier = a->line[k].excerpt;
            if (earlier && (shows_line(earlier, &x->place) || shows_line(earlier->called_by, &x->place)))
                a->line[i].excerpt = NULL;
        }
    }
}

void places_conclude(struct verdict *v, const struct conclusion_run *run, bool may_read)
{
    struct excerpt *cause = cause_want(v);
    struct excerpt *caller = cause_caller_want(v, cause);
    hangs_want(v);
    if (may_read)
        excerpts_complete(&v->excerpts, run->store, run->process, run->processes);
    if (caller)
        cause_caller_settle(cause, caller);
    if (callers_want(&v->excerpts) && may_read)
        excerpts_complete(&v->excerpts, run->store, run->process, run->processes);
    repeats_drop(v->account);
}

/* ---- words ---- */

/* Starts a row below a source line. */
static void gutter_print(size_t gutter, FILE *out)
{
    fprintf(out, "\n%*s| ", (int)gutter - 2, "");
}

/* Values that do not fit beside their line go below it, as many in a row as fit. */
static void values_print(const struct excerpt_line *line, size_t gutter, size_t column,
                         const struct verdict_style *style, FILE *out)
{
    const size_t width = style->width ? style->width : DIAGNOSTIC_COLUMNS;
    char all[EXCERPT_VALUES_TEXT];
    const bool is_beside = column + text_columns(excerpt_values_text(line, all)) + strlen("   []") <= width;
    for (size_t i = 0; i < line->values; i++) {
        char plain[sizeof *line->value + 4];
        snprintf(plain, sizeof plain, "%s = %s", line->value[i].name, line->value[i].text);
        char *text = text_visible(plain, strlen(plain), style->width ? width - gutter - strlen("  []") : 0);
        const bool fits = is_beside || (i && column + text_columns(text) + strlen(", ]") <= width);
        if (fits && i) {
            fputs(", ", out);
        } else if (fits) {
            fprintf(out, "   %s[", style->faint);
        } else {
            fprintf(out, "%s%s", i ? "]" : "", i ? style->plain : "");
            gutter_print(gutter, out);
            fprintf(out, "  %s[", style->faint);
            column = gutter + 1;
        }
        fputs(text, out);
        column += text_columns(text) + 2;
        free(text);
    }
    if (line->values)
        fprintf(out, "]%s", style->plain);
}

/* A long line wraps, since the bug may be at its end. Returns the column at which it ends. */
static size_t code_print(const char *code, size_t gutter, size_t width, FILE *out)
{
    char *text = text_visible(code, strlen(code), 0);
    size_t column = gutter;
    for (char *row = text;; column = gutter + WRAP_INDENT) {
        const size_t length = width ? fold_row(row, width - column) : strlen(row);
        fwrite(row, 1, length, out);
        if (!row[length]) {
            column += text_columns(row);
            break;
        }
        row += length + strspn(row + length, " ");
        gutter_print(gutter, out);
        fprintf(out, "%*s", WRAP_INDENT, "");
    }
    free(text);
    return column;
}

void place_print_lines(const struct excerpt_line *lines, size_t count, unsigned marked, size_t gutter,
                       const struct verdict_style *style, FILE *out)
{
    for (const struct excerpt_line *line = lines; line < lines + count; line++) {
        char number[24];
        snprintf(number, sizeof number, "%s%u", line->number == marked ? "> " : "", line->number);
        fprintf(out, "%*s | ", (int)gutter - 3, number);
        values_print(line, gutter, code_print(line->text, gutter, style->width, out), style, out);
        fputc('\n', out);
    }
}

/* The first screen has the line, but perhaps with the values of another thread or visit. */
static void other_values_print(const struct excerpt *x, const struct verdict_style *style, FILE *out)
{
    const struct excerpt_line *shown = diagnostic_line(style->diagnostic, &x->place);
    for (const struct excerpt_line *line = x->line; line < x->line + x->lines; line++) {
        char values[2][EXCERPT_VALUES_TEXT];
        if (line->number != shown->number || !line->values)
            continue;
        if (!strcmp(excerpt_values_text(line, values[0]), excerpt_values_text(shown, values[1])))
            continue;
        fprintf(out, "%*s|", GUTTER - 2, "");
        values_print(line, GUTTER, GUTTER - 1, style, out);
        fputc('\n', out);
    }
}

void place_print_excerpt(const struct excerpt *x, const struct verdict_style *style, FILE *out)
{
    if (!x)
        return;
    if (diagnostic_line(style->diagnostic, &x->place))
        other_values_print(x, style, out);
    else
        place_print_lines(x->line, x->lines, x->lines > 1 ? x->place.line : 0, GUTTER, style, out);
    if (!x->called_by)
        return;

    verdict_label(SECTION_CONTINUED, style, out);
    fputs("called by ", out);
    text_plain(verdict_function_name(&x->caller).text, out);
    fputs("  ", out);
    text_plain(text_base_name(x->caller.file), out);
    fprintf(out, ":%u\n", x->caller.line);
    place_print_excerpt(x->called_by, style, out);
}

void places_print_note(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    for (size_t i = 0; i < v->excerpts.count; i++) {
        const struct excerpt *x = v->excerpts.item[i];
        if (x->is_wanted && x->lines && x->is_from_checkout) {
            verdict_label(SECTION_NOTE, style, out);
            fputs("The source lines are from this checkout. The run may be of another version.\n", out);
            return;
        }
    }
}
