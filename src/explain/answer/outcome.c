#include "answer/outcome.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "account/account.h"
#include "answer/answer.h"
#include "checks/checked.h"
#include "checks/test_checks.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "sections/tests.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"

#define NODES_NAMED 5
#define GAPS_SHOWN 3 /* of one kind */
#define LIST_ITEMS 12

/* ---- rows and lists ---- */

__attribute__((format(printf, 4, 5))) static void row_add(struct outcome *o, enum outcome_tone tone, const char *label,
                                                          const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    *ARRAY_ADD(o->row, o->rows) = (struct outcome_row){tone, label, xvasprintf(format, arguments)};
    va_end(arguments);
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

bool outcome_is_unchecked(const struct verdict *v)
{
    return claims_cause_kind(&v->claims) == CLAIM_UNCHECKED || v->outcome == RUN_UNCHECKED;
}

static void title_add(struct outcome *o)
{
    const struct verdict *v = o->verdict;
    const bool has_passed = account_has_passed(v->account);
    if (outcome_is_unchecked(v))
        row_add(o, OUTCOME_WARNS, "unchecked", "%s", verdict_unchecked(v));
    else if (has_passed && v->tests && v->tests->red_units)
        row_add(o, OUTCOME_WARNS, "warning", "the command exited with 0, but not all of its tests passed");
    else if (has_passed && v->status == VERDICT_NONE && checked_saw_no_log(v))
        row_add(o, OUTCOME_WARNS, "passed", "no property of Raft was violated, but DRD saw no node's log");
    else if (has_passed && v->status == VERDICT_NONE)
        row_add(o, OUTCOME_GOOD, "passed", "no property of Raft was violated in what DRD checked");
    else if (has_passed && !verdict_has_raft(v))
        row_add(o, OUTCOME_PLAIN, "passed", "DRD found no Raft in this run, so it checked no property of Raft");
    else
        row_add(o, OUTCOME_WARNS, "unknown", "%s, but DRD could not check %s",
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

static void compared_add(struct outcome *o)
{
    const struct verdict *v = o->verdict;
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
        row_add(o, OUTCOME_PLAIN, "compared", "%s", text);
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

static void unchecked_add(struct outcome *o)
{
    const struct verdict *v = o->verdict;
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
        row_add(o, OUTCOME_PLAIN, "not checked", "%s", text);
    free(text);
}

/* ---- the other gaps ---- */

static bool is_said_elsewhere(const struct verdict *v, const struct gap *gap)
{
    if (outcome_is_unchecked(v) && gap->reason == verdict_unchecked(v))
        return true;
    return gap->kind == GAP_NO_RAFT || gap->kind == GAP_PARTS || gap->kind == GAP_GUESSED || gap_name(v, gap->kind);
}

static void other_gaps_add(struct outcome *o)
{
    const struct verdict *v = o->verdict;
    const struct gaps *all = &v->record.gaps;
    size_t of_kind = 0, hidden = 0;
    for (const struct gap *gap = all->item; gap < all->item + all->count; gap++) {
        of_kind = gap > all->item && gap[-1].kind == gap->kind ? of_kind + 1 : 1;
        if (is_said_elsewhere(v, gap))
            continue;
        if (gap->kind >= GAP_LINE_WARNING)
            row_add(o, OUTCOME_WARNS, "warning", "%s", gap->text);
        else if (of_kind > GAPS_SHOWN)
            hidden++;
        else
            row_add(o, OUTCOME_PLAIN, "not seen", "%s", gap->text);
    }
    if (hidden)
        row_add(o, OUTCOME_PLAIN, "not seen", "%zu more of these kinds", hidden);

    struct doc missing = {0};
    missing_sections(&missing, v);
    for (size_t i = 0; i < missing.rows; i++)
        row_add(o, OUTCOME_WARNS, "warning", "%s", missing.row[i].text);
    doc_fini(&missing);
}

static void tests_add(struct outcome *o)
{
    if (!test_checks_are_several(o->verdict->tests))
        return;
    char *summary = tests_summary(o->verdict->tests);
    row_add(o, OUTCOME_PLAIN, "tests", "%s", summary);
    free(summary);
}

void outcome_init(struct outcome *o, const struct verdict *v)
{
    assert(v->outcome != RUN_FAILED);
    *o = (struct outcome){.verdict = v};
    title_add(o);
    compared_add(o);
    unchecked_add(o);
    other_gaps_add(o);
    tests_add(o);
}

void outcome_fini(struct outcome *o)
{
    for (size_t i = 0; i < o->rows; i++)
        free(o->row[i].text);
    free(o->row);
}
