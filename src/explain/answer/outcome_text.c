/* Draws the outcome of a run in which nothing failed on a terminal. No text is cut, since it may end with a remedy. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "answer/answer.h"
#include "answer/outcome.h"
#include "checks/test_checks.h"
#include "conclude/states.h"
#include "doc/fold.h"
#include "screen/parts.h"
#include "sections/tests.h"
#include "util/text.h"

#define LABEL_COLUMNS 14 /* "not checked:  " */

/* The text begins at `column`, and so do its later rows unless `column` is 0. */
static void row_print(const struct outcome_row *r, size_t column, const struct verdict_style *style, FILE *out)
{
    const char *const colors[] = {
        [OUTCOME_PLAIN] = style->strong, [OUTCOME_GOOD] = style->good, [OUTCOME_WARNS] = style->warn};
    char *visible = text_visible(r->text, strlen(r->text), 0);
    const size_t width = style->width ?: DIAGNOSTIC_COLUMNS, margin = column ?: strlen("  ");
    size_t used = column ?: strlen(r->label) + strlen(": ");
    assert(used > strlen(r->label));

    fprintf(out, "%s%s:%s%*s", colors[r->tone], r->label, style->plain, (int)(used - strlen(r->label) - 1), "");
    for (const char *row = visible; *row; used = margin) {
        const size_t length = fold_row(row, width > used ? width - used : 1);
        fprintf(out, "%*s%.*s\n", row == visible ? 0 : (int)margin, "", (int)length, row);
        row += length + strspn(row + length, " ");
    }
    free(visible);
}

static void tests_print(const struct verdict *v, FILE *out)
{
    struct doc table = {0};
    tests_table(&table, v, TESTS_SHOWN);
    for (size_t i = 0; i < table.rows; i++) {
        char *visible = text_visible(table.row[i].text, strlen(table.row[i].text), 0);
        fprintf(out, "  %s\n", visible);
        free(visible);
    }
    doc_fini(&table);
}

static void next_print(const struct explanation *x, const struct verdict_style *style, FILE *out)
{
    const struct verdict *v = x->verdict;
    struct diagnostic d = {0};
    char run[PATH_MAX];
    text_shell_word(x->run, run, sizeof run);
    if (*v->excerpts.doubt)
        diagnostic_note(&d, NOTE_DETAIL, "%s", v->excerpts.doubt);
    diagnostic_add_probes(&d, v, x->run, v->model->nodes);
    if (outcome_is_unchecked(v))
        diagnostic_add_asides(&d, v);
    else
        diagnostic_add_state_step(&d, v);
    diagnostic_print_addition(&d, style, out);

    d = (struct diagnostic){0};
    diagnostic_command(&d, "see the steps", "drd log %s", run);
    if (v->model->nodes)
        diagnostic_command(&d, "see all checks", "drd explain -v %s", run);
    fputc('\n', out);
    diagnostic_print_addition(&d, style, out);
}

bool outcome_is_short(const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const bool has_failure = v->outcome == RUN_FAILED || v->finding || x->account->failed;
    const bool has_own_report = v->autopsy || (v->states && v->states->is_asked);
    return !has_failure && !has_own_report;
}

void outcome_print(const struct explanation *x, bool is_below_warning, const struct verdict_style *style, FILE *out)
{
    struct outcome o;
    assert(outcome_is_short(x));
    outcome_init(&o, x->verdict);
    for (size_t i = 0; i < o.rows; i++)
        row_print(&o.row[i], i ? LABEL_COLUMNS : 0, style, out);
    outcome_fini(&o);

    if (test_checks_are_several(x->verdict->tests))
        tests_print(x->verdict, out);
    if (!is_below_warning)
        next_print(x, style, out);
}
