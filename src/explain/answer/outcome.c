/* What a terminal shows about a run in which nothing failed. All of it comes from the record of checks.
 *
 *     passed: no property of Raft was violated in what DRD checked
 *     compared:     leaders, votes, logs and 3 commits of n1, n2 and n3
 *     not checked:  state machines, clients' reads and writes, durability
 *
 * No text is cut, since it may end with a remedy. */
#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "answer/answer.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "doc/fold.h"
#include "screen/parts.h"
#include "sections/tests.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/checked.h"
#include "verdict/names.h"
#include "verdict/test_checks.h"

#define LABEL_COLUMNS 14 /* "not checked:  " */
#define NODES_NAMED 5
#define GAPS_SHOWN 3 /* of one kind */
#define LIST_ITEMS 12

struct page {
    const struct explanation *x;
    const struct verdict *v;
    const struct verdict_style *style;
    FILE *out;
};

/* ---- rows and lists ---- */

/* The text begins at `column`, and so do its later rows unless `column` is 0. */
__attribute__((format(printf, 5, 6))) static void row_print(const struct page *p, const char *color, const char *label,
                                                            size_t column, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text = xvasprintf(format, arguments);
    va_end(arguments);
    char *visible = text_visible(text, strlen(text), 0);
    const size_t width = p->style->width ?: DIAGNOSTIC_COLUMNS, margin = column ?: strlen("  ");
    size_t used = column ?: strlen(label) + strlen(": ");
    assert(used > strlen(label));

    fprintf(p->out, "%s%s:%s%*s", color, label, p->style->plain, (int)(used - strlen(label) - 1), "");
    for (const char *row = visible; *row; used = margin) {
        const size_t length = fold_row(row, width > used ? width - used : 1);
        fprintf(p->out, "%*s%.*s\n", row == visible ? 0 : (int)margin, "", (int)length, row);
        row += length + strspn(row + length, " ");
    }
    free(visible);
    free(text);
}

struct list {
    char *item[LIST_ITEMS];
    size_t count;
};

/* Takes the text. */
static void list_add(struct list *l, char *text)
{
    assert(l->count < LIST_ITEMS);
    l->item[l->count++] = text;
}

static void parts_add(struct list *l, unsigned parts)
{
    static const unsigned order[] = {SIGHT_ROLES, SIGHT_VOTES, SIGHT_LOG, SIGHT_COMMITS};
    char words[SIGHT_WORDS];
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        if (parts & order[i])
            list_add(l, xstrdup(sight_words(order[i], "", words)));
    }
}

/* Empties the list. `last` stands before its last item. The result is to be freed. */
static char *list_join(struct list *l, const char *joint, const char *last)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; i < l->count; i++) {
        if (i)
            fputs(i + 1 == l->count ? last : joint, out);
        fputs(l->item[i], out);
        free(l->item[i]);
    }
    fclose(out);
    l->count = 0;
    return text;
}

/* The members, or only those whose log is unknown: "n1 and n2", "7 nodes". The result is to be freed. */
static char *nodes_text(const struct verdict *v, bool only_without_log)
{
    struct list names = {0};
    size_t count = 0, *order = logs_node_order(v->model);
    for (const size_t *node = order; node < order + v->model->nodes; node++) {
        const bool is_wanted = !only_without_log || checked_log_sight(v, *node) == LOG_UNKNOWN;
        if (verdict_member(v, *node) && is_wanted && count++ < NODES_NAMED)
            list_add(&names, xstrdup(verdict_short_name(v, v->model->node[*node].name)));
    }
    free(order);
    char *text = list_join(&names, ", ", " and ");
    if (count <= NODES_NAMED)
        return text;
    free(text);
    return xasprintf("%zu nodes", count);
}

/* ---- the outcome ---- */

static bool has_compared_data(const struct verdict *v)
{
    return v->states && v->states->report->indexes;
}

static bool is_unchecked(const struct verdict *v)
{
    return claims_cause_kind(&v->claims) == CLAIM_UNCHECKED || v->outcome == RUN_UNCHECKED;
}

static void title_print(const struct page *p)
{
    const struct verdict *v = p->v;
    const char *warn = p->style->warn;
    const bool has_passed = account_has_passed(v->account);
    if (is_unchecked(v))
        row_print(p, warn, "unchecked", 0, "%s", verdict_unchecked(v));
    else if (has_passed && v->tests && v->tests->red_units)
        row_print(p, warn, "warning", 0, "the command exited with 0, but not all of its tests passed");
    else if (has_passed && v->status == VERDICT_NONE && checked_saw_no_log(v))
        row_print(p, warn, "passed", 0, "no property of Raft was violated, but DRD saw no node's log");
    else if (has_passed && v->status == VERDICT_NONE)
        row_print(p, p->style->good, "passed", 0, "no property of Raft was violated in what DRD checked");
    else if (has_passed && !verdict_has_raft(v))
        row_print(p, p->style->strong, "passed", 0, "DRD found no Raft in this run, so it checked no property of Raft");
    else
        row_print(p, warn, "unknown", 0, "%s, but DRD could not check %s",
                  has_passed ? "the command passed" : "nothing has failed", v->model->nodes ? "all of Raft" : "Raft");
}

/* ---- what was compared, and what was not ---- */

/* A part counts only in a cluster of several nodes, and a commit only if another node made it too. */
static unsigned parts_compared(const struct verdict *v)
{
    unsigned sight = 0;
    for (size_t i = 0; i < v->model->clusters && v->record.evidence.nodes; i++)
        sight |= checked_cluster_members(v, i) > 1 ? checked_cluster_sight(v, i) : 0;
    const struct raft_reach reach = checked_reach(v);
    const unsigned lacking = (checked_has_entries(v) ? 0 : SIGHT_LOG) | (reach.has_compared ? 0 : SIGHT_COMMITS);
    return PARTS_ALL & sight & raft_reach_parts(&reach) & ~lacking;
}

static void count_add(struct list *l, uint64_t count, const char *noun)
{
    char number[TEXT_MAX];
    if (count)
        list_add(l, xasprintf("%s %s%s", text_count(count, number, sizeof number), noun, text_plural(count)));
}

static void compared_print(const struct page *p)
{
    const struct verdict *v = p->v;
    const unsigned parts = parts_compared(v);
    struct list l = {0};
    parts_add(&l, parts & (SIGHT_ROLES | SIGHT_VOTES));
    if (parts & SIGHT_LOG)
        list_add(&l, xstrdup(checked_logs(v, LOG_SEEN) ? "logs" : "inferred logs"));
    count_add(&l, parts & SIGHT_COMMITS ? v->model->compared : 0, "commit");
    if (l.count) {
        size_t clusters;
        free(checked_clusters_sorted(v, &clusters));
        char *what = list_join(&l, ", ", " and ");
        char *nodes = clusters > 1 ? xasprintf("%zu separate clusters", clusters) : nodes_text(v, false);
        list_add(&l, xasprintf("%s of %s", what, nodes));
        free(nodes);
        free(what);
    }

    if (has_compared_data(v))
        list_add(&l, xasprintf("the data of %" PRIu64 " nodes", v->states->report->nodes));
    else if (parts && v->record.evidence.states)
        list_add(&l, xstrdup("digests of the state machines"));
    count_add(&l, v->history.operations, "client operation");
    char *text = list_join(&l, "; ", "; ");
    if (*text)
        row_print(p, p->style->strong, "compared", LABEL_COLUMNS, "%s", text);
    free(text);
}

/* The name of a gap that only lacks a kind of facts. NULL: its text says more. */
static const char *gap_name(const struct verdict *v, enum gap_kind kind)
{
    const bool has_checked_clients = v->history.operations || v->is_service;
    switch (kind) {
    case GAP_COMMANDS: return "commands";
    case GAP_STATES: return "state machines";
    case GAP_CLIENTS: return has_checked_clients ? NULL : "clients' reads and writes";
    case GAP_DISK: return "durability";
    default: return NULL;
    }
}

static void unchecked_print(const struct page *p)
{
    const struct verdict *v = p->v;
    const unsigned parts = parts_compared(v);
    struct list l = {0};
    parts_add(&l, v->model->nodes ? PARTS_ALL & ~parts : 0);
    if (parts & SIGHT_LOG && checked_logs(v, LOG_UNKNOWN)) {
        char *nodes = nodes_text(v, true);
        list_add(&l, xasprintf("the log%s of %s", text_plural(checked_logs(v, LOG_UNKNOWN)), nodes));
        free(nodes);
    }
    for (enum gap_kind kind = 0; kind < GAP_KINDS; kind++) {
        if (verdict_gap(v, kind) && gap_name(v, kind))
            list_add(&l, xstrdup(gap_name(v, kind)));
    }
    char *text = list_join(&l, ", ", ", ");
    if (*text)
        row_print(p, p->style->strong, "not checked", LABEL_COLUMNS, "%s", text);
    free(text);
}

/* ---- the other gaps ---- */

static bool is_said_elsewhere(const struct verdict *v, const struct gap *gap)
{
    if (is_unchecked(v) && gap->reason == verdict_unchecked(v))
        return true;
    return gap->kind == GAP_NO_RAFT || gap->kind == GAP_PARTS || gap->kind == GAP_GUESSED || gap_name(v, gap->kind);
}

static void gaps_print(const struct page *p)
{
    const struct verdict *v = p->v;
    const struct gaps *all = &v->record.gaps;
    size_t of_kind = 0, hidden = 0;
    for (const struct gap *gap = all->item; gap < all->item + all->count; gap++) {
        of_kind = gap > all->item && gap[-1].kind == gap->kind ? of_kind + 1 : 1;
        if (is_said_elsewhere(v, gap))
            continue;
        if (gap->kind >= GAP_LINE_WARNING)
            row_print(p, p->style->warn, "warning", LABEL_COLUMNS, "%s", gap->text);
        else if (of_kind > GAPS_SHOWN)
            hidden++;
        else
            row_print(p, p->style->strong, "not seen", LABEL_COLUMNS, "%s", gap->text);
    }
    if (hidden)
        row_print(p, p->style->strong, "not seen", LABEL_COLUMNS, "%zu more of these kinds", hidden);

    struct doc missing = {0};
    missing_sections(&missing, v);
    for (size_t i = 0; i < missing.rows; i++)
        row_print(p, p->style->warn, "warning", LABEL_COLUMNS, "%s", missing.row[i].text);
    doc_fini(&missing);
}

static void tests_print(const struct page *p)
{
    if (!test_checks_are_several(p->v->tests))
        return;
    char *summary = tests_summary(p->v->tests);
    row_print(p, p->style->strong, "tests", LABEL_COLUMNS, "%s", summary);
    free(summary);

    struct doc table = {0};
    tests_table(&table, p->v, TESTS_SHOWN);
    for (size_t i = 0; i < table.rows; i++) {
        char *visible = text_visible(table.row[i].text, strlen(table.row[i].text), 0);
        fprintf(p->out, "  %s\n", visible);
        free(visible);
    }
    doc_fini(&table);
}

/* ---- the next step ---- */

static void next_print(const struct page *p)
{
    const struct verdict *v = p->v;
    struct diagnostic d = {0};
    char run[PATH_MAX];
    text_shell_word(p->x->run, run, sizeof run);
    if (*v->excerpts.doubt)
        diagnostic_note(&d, NOTE_DETAIL, "%s", v->excerpts.doubt);
    diagnostic_add_probes(&d, v, p->x->run, v->model->nodes);
    if (is_unchecked(v))
        diagnostic_add_asides(&d, v);
    else
        diagnostic_add_state_step(&d, v);
    diagnostic_print_addition(&d, p->style, p->out);

    d = (struct diagnostic){0};
    diagnostic_command(&d, "see the steps", "drd log %s", run);
    if (v->model->nodes)
        diagnostic_command(&d, "see all checks", "drd explain -v %s", run);
    fputc('\n', p->out);
    diagnostic_print_addition(&d, p->style, p->out);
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
    const struct page p = {x, x->verdict, style, out};
    assert(outcome_is_short(x));
    title_print(&p);
    compared_print(&p);
    unchecked_print(&p);
    gaps_print(&p);
    tests_print(&p);
    if (!is_below_warning)
        next_print(&p);
}
