#include "explain/explain.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "explain/clues.h"
#include "explain/data_words.h"
#include "autopsy/report.h"
#include "explain/diagnosis.h"
#include "explain/diagnostic.h"
#include "explain/failed_tests.h"
#include "explain/inside.h"
#include "explain/places.h"
#include "explain/reproduce.h"
#include "explain/stale_lead.h"
#include "explain/states.h"
#include "util/alloc.h"
#include "util/text.h"

#define LABEL "%-11s"
#define TERMS_SHOWN 8
#define ALSO_SHOWN 6
#define GRID_NODES 8
#define CELL 20

void verdict_label(enum section section, const struct verdict_style *style, FILE *out)
{
    fprintf(out, "%s" LABEL "%s", style->strong, section_heading(section), style->plain);
}

/* ---- The events that show it ---- */

static void print_event(const struct verdict *v, const struct raft_side *side, const struct raft_witness *w, FILE *out)
{
    char event[RAFT_NODE_NAME + 32], entry[256];
    verdict_event(v, w, event, sizeof event);
    fprintf(out, "%-12s ", event);
    if (side->variant) {
        verdict_entry(side->variant, entry, sizeof entry);
        fprintf(out, "%s: ", entry);
    }
    fprintf(out, "%s%s\n", verdict_how(w), raft_witness_seen(w) ? "" : " (inferred)");
}

static void print_events(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    enum section section = SECTION_EVENTS;
    for (size_t i = 0; i < v->finding->sides; i++) {
        const struct raft_side *side = &v->finding->side[i];
        for (size_t w = 0; w < side->witnesses; w++, section = SECTION_CONTINUED) {
            verdict_label(section, style, out);
            print_event(v, side, &side->witness[w], out);
        }
    }
}

/* ---- Who led which term ---- */

static void print_votes(const struct verdict *v, const struct raft_term *t, const struct raft_leader *leader, FILE *out)
{
    const char *id = leader->id[0] ? leader->id : v->model->node[leader->witness.node].id, *separator = "   votes of ";
    for (size_t i = 0; i < t->votes; i++) {
        const struct raft_vote *vote = &t->vote[i];
        char event[RAFT_NODE_NAME + 32];
        if (!raft_vote_elected(t, vote, leader, id))
            continue;
        verdict_event(v, &vote->witness, event, sizeof event);
        fprintf(out, "%s%s (%s)", separator, v->model->node[vote->witness.node].name, event);
        separator = ", ";
    }
}

static void print_leader(const struct verdict *v, const struct raft_term *t, const struct raft_leader *leader, FILE *out)
{
    char event[RAFT_NODE_NAME + 32];
    verdict_event(v, &leader->witness, event, sizeof event);
    fprintf(out, "term %-4" PRIu64 " %-6s since %s", t->term,
            leader->id[0] ? leader->id : v->model->node[leader->witness.node].name, event);
    if (leader->id[0])
        fprintf(out, " (heard there, not recorded)");
    print_votes(v, t, leader, out);
    fputc('\n', out);
}

/* The last terms that had a leader before the violation was complete. */
static void print_leaders(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    const struct raft_cluster *c = &v->model->cluster[v->finding->cluster];
    enum section section = SECTION_LEADERS;
    size_t end = c->terms, first, shown = 0;
    while (end && (!c->term[end - 1].leaders || c->term[end - 1].leader[0].witness.order > v->finding->order))
        end--;
    for (first = end; first && shown < TERMS_SHOWN; first--)
        shown += c->term[first - 1].leaders > 0;
    for (; first < end; first++) {
        for (size_t i = 0; i < c->term[first].leaders; i++, section = SECTION_CONTINUED) {
            verdict_label(section, style, out);
            print_leader(v, &c->term[first], &c->term[first].leader[i], out);
        }
    }
}

/* ---- The logs side by side ---- */

static void cell_text(const struct raft_cell *cell, char *out, size_t size)
{
    char text[64];
    if (!cell->variant) {
        snprintf(out, size, "%s", cell->compacted ? "(snapshot)" : ".");
        return;
    }
    const struct raft_variant *e = cell->variant;
    if (e->text[0] && e->type != 'm')
        text_quote(e->text, strnlen(e->text, 9), text, sizeof text);
    else
        snprintf(text, sizeof text, "%s", e->type == 'n' ? "no-op" : e->type == 'm' ? "members" : "");
    snprintf(out, size, "%" PRIu64 " %.11s%s", e->term, text, cell->applied ? " a" : cell->committed ? " c" : "");
}

static bool grid_has_row(const struct raft_finding *f, size_t row)
{
    for (size_t i = 0; i < f->grid_columns; i++) {
        const struct raft_cell *cell = &f->grid[i * RAFT_GRID_ROWS + row];
        if (cell->variant || cell->compacted)
            return true;
    }
    return false;
}

/* The nodes of the grid, by name. */
static size_t grid_order(const struct verdict *v, size_t order[GRID_NODES])
{
    const struct raft_node *node = v->model->node;
    size_t count = 0;
    for (size_t i = 0; i < v->finding->grid_columns && count < GRID_NODES; i++) {
        if (node[i].cluster != v->finding->cluster || !verdict_member(v, i))
            continue;
        size_t place = count++;
        for (; place && strcmp(node[order[place - 1]].name, node[i].name) > 0; place--)
            order[place] = order[place - 1];
        order[place] = i;
    }
    return count;
}

static void print_grid_row(const struct verdict *v, size_t row, const struct verdict_style *style, FILE *out)
{
    const struct raft_finding *f = v->finding;
    size_t order[GRID_NODES], columns = grid_order(v, order);
    bool here = f->grid_first + row == f->index;
    verdict_label(SECTION_CONTINUED, style, out);
    fprintf(out, "%s%c %6" PRIu64 "  ", here ? style->bad : "", here ? '>' : ' ', f->grid_first + row);
    for (size_t i = 0; i < columns; i++) {
        char text[64];
        cell_text(&f->grid[order[i] * RAFT_GRID_ROWS + row], text, sizeof text);
        fprintf(out, "%-*s", i + 1 < columns ? CELL : 0, text);
    }
    fprintf(out, "%s\n", here ? style->plain : "");
}

static void print_grid(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    const struct raft_finding *f = v->finding;
    size_t order[GRID_NODES], columns = f->grid ? grid_order(v, order) : 0;
    if (!columns)
        return;
    verdict_label(SECTION_LOGS, style, out);
    fprintf(out, "   index  ");
    for (size_t i = 0; i < columns; i++) {
        /* Long names differ at their ends, as addresses do. */
        const char *name = v->model->node[order[i]].name;
        const bool is_long = strlen(name) >= CELL;
        fprintf(out, "%s%-*s", is_long ? "..." : "", i + 1 < columns ? CELL - 3 * is_long : 0,
                is_long ? name + strlen(name) - (CELL - 4) : name);
    }
    fputc('\n', out);
    for (size_t row = 0; row < RAFT_GRID_ROWS; row++) {
        if (grid_has_row(f, row))
            print_grid_row(v, row, style, out);
    }
    verdict_label(SECTION_CONTINUED, style, out);
    fprintf(out, "%sterm and entry; c committed, a applied, . absent or unknown%s\n", style->faint,
            style->plain);
}

/* ---- The rest ---- */

static void print_also(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    enum section section = SECTION_ALSO;
    size_t shown = 0;
    for (size_t i = 0; i < v->model->findings && shown < ALSO_SHOWN; i++) {
        if (&v->model->finding[i] == v->finding)
            continue;
        verdict_label(section, style, out);
        verdict_headline(v, &v->model->finding[i], out);
        fputc('\n', out);
        section = SECTION_CONTINUED;
        shown++;
    }
    if (v->model->findings > shown + 1) {
        verdict_label(section, style, out);
        fprintf(out, "and more (drd explain --json)\n");
    }
}

static bool has_raft(const struct verdict *v)
{
    return v->model->nodes || v->is_unread || v->has_library || *v->raft_seen.problem || v->model->shared.nobodys;
}

static void print_gaps(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    /* Without any Raft, the first gap only says so. */
    const size_t first = !has_raft(v);
    for (size_t i = first; i < v->gaps; i++) {
        verdict_label(i > first ? SECTION_CONTINUED : SECTION_NOT_SEEN, style, out);
        text_plain(v->gap[i].text, out);
        fputc('\n', out);
    }
}

static void print_reproduce(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    struct raft_witness at, *w = &at;
    char event[RAFT_NODE_NAME + 32];
    if (!verdict_stop(v, w))
        return;
    verdict_event(v, w, event, sizeof event);
    verdict_label(SECTION_REPRODUCE, style, out);
    if (style->redacted) {
        fputs("from the original run: a redacted run cannot be replayed\n", out);
    } else {
        const struct store_process *p = store_process_find(v->process, v->processes, w->process); /* It may hold several nodes. */
        const char *const words[] = {run, p ? p->node : v->model->node[w->node].name, event};
        static const char *const before[] = {"drd replay ", " --node ", " --until "};
        for (size_t i = 0; i < 3; i++) {
            fputs(before[i], out);
            text_shell(words[i], out);
        }
        fputs(" --gdb\n", out);
        if (style->obstacle && *style->obstacle) {
            verdict_label(SECTION_CONTINUED, style, out);
            fputs("cannot replay here: ", out);
            text_plain(style->obstacle, out);
            fputs(style->never_here ? "\n" : ". Or pack the run where it was recorded (drd pack)\n", out);
        }
    }
}

static void print_fingerprint(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    struct verdict_fingerprint f;
    if (!verdict_fingerprint(v, &f))
        return;
    verdict_label(SECTION_SAME_BUG, style, out);
    fprintf(out, "fingerprint %d:%s\n", f.algorithm, f.value);
}

/* A node that was not recorded comes first: whatever is said below is said without it. */
static void print_missing_nodes(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    char text[512];
    for (size_t i = 0; i < v->missing.count; i++) {
        if (!*v->missing.item[i].node || v->missing.item[i].reason == SPOOL_REASON_UNHANDLED)
            continue;
        missing_text(&v->missing.item[i], text, sizeof text);
        verdict_label(SECTION_MISSING, style, out);
        fprintf(out, "%s%s%s\n", style->warn, text, style->plain);
    }
}

/* The account's sections from this line on are details, which follow the timeline. */
static size_t account_details(const struct account *a)
{
    for (size_t i = 0; i < a->lines; i++) {
        if (a->line[i].section == SECTION_ASKED || a->line[i].section == SECTION_PASSING)
            return i;
    }
    return a->lines;
}

static void print_account(const struct account *a, size_t first, size_t end, const struct verdict_style *style, FILE *out)
{
    for (size_t i = first; i < end; i++) {
        const struct account_line *l = &a->line[i];
        if (!*l->text) {
            place_print_excerpt(l->excerpt, style, out);
            continue;
        }
        verdict_label(l->section, style, out);
        fputs(i ? "" : style->bad, out);
        text_plain(l->text, out);
        fputs(i ? "" : style->plain, out);
        if (l->event[0]) {
            fprintf(out, "  %s", style->faint);
            text_plain(l->event, out);
            fputs(style->plain, out);
        }
        fputc('\n', out);
        place_print_excerpt(l->excerpt, style, out);
    }
}

static void print_replay(enum section section, const char *event, const char *run, const struct verdict_style *style, FILE *out)
{
    if (!*event || style->redacted)
        return;
    verdict_label(section, style, out);
    fputs("drd replay ", out);
    text_shell(run, out);
    fputs(" --until ", out);
    text_shell(event, out);
    fputs(" --gdb\n", out);
}

const char *verdict_doubt(const struct verdict *v)
{
    return v->finding && v->status == VERDICT_UNKNOWN ? "all these nodes are one cluster" : NULL;
}

const char *verdict_summary(const struct verdict *v)
{
    if (v->unchecked)
        return "unknown: the workload checked nothing";
    if (states_are_verdict(v))
        return "the nodes hold different data, although their logs are equal";
    if (v->status == VERDICT_UNKNOWN && !v->model->nodes && v->states && v->states->report->indexes)
        return "unknown: no difference was found in the data, and Raft itself was not checked";
    if (v->status == VERDICT_NONE)
        return "none found: no property of Raft was violated in what was checked";
    if (v->is_unread)
        return "unknown: DRD could not read the messages between the nodes";
    if (v->model->nodes)
        return "unknown: no violation was found, but Raft was not fully checked";
    if (v->has_library || *v->raft_seen.problem)
        return account_has_passed(v->account) ? "passed, and nothing was checked: no Raft node could be read"
                                              : "unknown: no Raft node could be read, so no Raft property was checked";
    return account_has_passed(v->account) ? "passed, and nothing was checked: no Raft in this run"
                                          : "unknown: no Raft in this run, so no Raft property was checked";
}

/* The run has a stall or a clue, and no sign that Raft's safety is at stake. */
static bool is_safety_aside(const struct verdict *v, const struct verdict_style *style)
{
    const bool has_other_subject = clues_show_trouble(v->clues) || (v->stalls && !v->stalls->is_brief);
    return style->is_short && has_other_subject && !(v->states && v->states->is_asked) &&
           !v->finding && !v->model->breaks;
}

static void print_verdict(const struct verdict *v, const char *color, const struct verdict_style *style, FILE *out)
{
    verdict_label(SECTION_VERDICT, style, out);
    const bool has_more = is_safety_aside(v, style) && (v->model->nodes || v->gaps > 1);
    fprintf(out, "%s%s%s%s\n", color, verdict_summary(v), *color ? style->plain : "", has_more ? " (-v for details)" : "");
}

static void print_violation(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    verdict_label(SECTION_VERDICT, style, out);
    fputs(style->bad, out);
    if (verdict_doubt(v))
        fprintf(out, "unknown; if %s: ", verdict_doubt(v));
    verdict_headline(v, v->finding, out);
    fprintf(out, "%s%s\n", v->finding->seen ? "" : " (inferred)", style->plain);
    char entry[KEY_ENTRY_WORDS];
    if (data_entry_words(v, entry)) {
        verdict_label(SECTION_CONTINUED, style, out);
        text_plain(entry, out);
        fputs(".\n", out);
    }
    verdict_cause_print(v, style, out);
    verdict_source_print(v, style, out);
    print_reproduce(v, run, style, out);

    proof_print(v, run, style, out);
    verdict_chain_print(v, style, out);
    if (v->account && v->account->failed && account_is_telling(v->account) && !v->promise) {
        const size_t details = account_details(v->account);
        print_account(v->account, 0, details, style, out);
        if (!v->cause.rule_break) /* Without a cause, the faults and restarts are the best hint. */
            key_events_print(&v->account->timeline, style->strong, style->plain, out);
        print_account(v->account, details, v->account->lines, style, out);
    }
    stalls_print(v->stalls, v->clues, style, out);
    clues_print(v->clues, v->stalls, style, out);
    print_events(v, style, out);
    print_leaders(v, style, out);
    print_grid(v, style, out);
    print_also(v, style, out);
    verdict_breaks_print(v, style, out);
}

/* The rule is then the finding, whether or not the test failed. */
static bool is_rule_under_faults(const struct verdict *v)
{
    return v->inside && v->inside->is_rule_finding;
}

/* A node broke a rule, and no property was violated. */
static void print_rule(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    if (v->model->breaks) {
        verdict_cause_print(v, style, out);
        verdict_source_print(v, style, out);
        if (!v->account || !v->account->failed || is_rule_under_faults(v)) /* A failed command has its own REPRODUCE. */
            print_reproduce(v, run, style, out);
        verdict_chain_print(v, style, out);
    }
    proof_print(v, run, style, out);
    verdict_breaks_print(v, style, out);
}

/* A cause that reruns have confirmed takes the place of those that were only inferred from the run. */
static bool has_tested_cause(const struct account *a)
{
    return a->diagnosis && diagnosis_has_cause(a->diagnosis);
}

/* The lines of FAILED and of its SOURCE end before this one. */
static size_t account_failure_end(const struct account *a)
{
    size_t end = 1;
    while (end < a->lines && (!a->line[end].section || a->line[end].section == SECTION_SOURCE))
        end++;
    return end;
}

static void print_failure(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    const size_t details = account_details(v->account);
    const size_t failure_end = account_failure_end(v->account);
    print_account(v->account, 0, failure_end, style, out);
    if (!has_tested_cause(v->account))
        stalls_print(v->stalls, v->clues, style, out);
    hangs_print(v->hangs, SECTION_DEADLOCK, style, out);
    print_account(v->account, failure_end, details, style, out);
    if (!has_tested_cause(v->account))
        clues_print(v->clues, v->stalls, style, out);
    print_replay(SECTION_REPRODUCE, reproduce_event(v), run, style, out);
    states_print(v, run, style, out);
    stale_lead_print(v, style, out);
    if (has_tested_cause(v->account)) {
        stalls_print(stalls_failure(v->stalls) || !style->is_short ? v->stalls : NULL, NULL, style, out);
        clues_print(v->clues, NULL, style, out);
    }
    hangs_print(v->hangs, SECTION_WAITING, style, out);

    print_rule(v, run, style, out);
    key_events_print(&v->account->timeline, style->strong, style->plain, out);
    print_account(v->account, details, v->account->lines, style, out);
    if (has_raft(v))
        print_verdict(v, "", style, out);
}

/* The promise is the failure, and the violation follows it. */
static void print_promise_and_violation(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    print_account(v->account, 0, account_details(v->account), style, out);
    key_events_print(&v->account->timeline, style->strong, style->plain, out);
    print_violation(v, run, style, out);
}

static void print_difference(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    states_print(v, run, style, out);
    if (v->account && v->account->failed)
        print_account(v->account, 0, account_details(v->account), style, out);
    clues_print_said(v->clues, style, out);
}

static void print_pass(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    const char *color = v->model->nodes || v->is_unread ? style->warn : "";
    const bool is_stuck = v->stalls && !v->stalls->is_brief;
    stalls_print(is_stuck ? v->stalls : NULL, v->clues, style, out);
    hangs_print(v->hangs, SECTION_DEADLOCK, style, out);
    clues_print(v->clues, v->stalls, style, out);
    hangs_print(v->hangs, SECTION_WAITING, style, out);
    print_verdict(v, v->status == VERDICT_NONE ? style->good : color, style, out);
    stalls_print(is_stuck ? NULL : v->stalls, NULL, style, out);
    print_rule(v, run, style, out);
}

/* FAILED has room for only a few tests. */
static void print_missing_message(const struct account *a, const struct failure_item *item, const struct verdict_style *style,
                                  FILE *out)
{
    char text[1100];
    account_item(item, text, sizeof text);
    for (size_t i = 0; a && i < a->lines; i++) {
        if (text_is(a->line[i].text, text))
            return;
    }
    verdict_label(SECTION_CONTINUED, style, out);
    text_plain(text, out);
    fputc('\n', out);
}

static void print_other_tests(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    for (size_t i = 0; i < v->others; i++) {
        const struct failed_test *t = &v->other[i];
        if (t->difference)
            continue;
        const bool is_test = t->item && *t->item->test && !t->violation;
        char *text = failed_test_text(t);
        verdict_label(t->violation || t->step ? SECTION_OTHER_BUG : SECTION_OTHER_TEST, style, out);
        text_plain(is_test ? t->item->test : text, out);
        free(text);
        if (is_test && t->item->line) {
            fputs(" at ", out);
            text_plain(text_base_name(t->item->file), out);
            fprintf(out, ":%u", t->item->line);
        }
        fprintf(out, ": fingerprint %d:%s\n", t->fingerprint.algorithm, t->fingerprint.value);
        print_replay(SECTION_CONTINUED, t->event, run, style, out);
        if (t->item && *t->item->test)
            print_missing_message(v->account, t->item, style, out);
    }
}

static void print_all(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    if (v->autopsy) {
        autopsy_report_print(v->autopsy, style->is_short, style->strong, style->plain, out);
        return;
    }

    print_missing_nodes(v, style, out);
    if (v->finding && v->promise && v->account)
        print_promise_and_violation(v, run, style, out);
    else if (v->finding)
        print_violation(v, run, style, out);
    else if (states_are_verdict(v))
        print_difference(v, run, style, out);
    else if (is_rule_under_faults(v))
        print_rule(v, run, style, out);
    else if (v->account && v->account->failed)
        print_failure(v, run, style, out);
    else
        print_pass(v, run, style, out);
    inside_print(v, style, out);

    if (!is_safety_aside(v, style)) {
        verdict_checked_print(v, style, out);
        states_checked_print(v, style, out);
        print_gaps(v, style, out);
    }
    const bool has_violation = v->finding || states_are_verdict(v) || is_rule_under_faults(v);
    if (has_violation || v->promise || v->others || (v->hangs && v->hangs->names_failure))
        print_fingerprint(v, style, out);
    print_other_tests(v, run, style, out);
    places_print_note(v, style, out);
    if (*v->cut_short) {
        verdict_label(SECTION_NOTE, style, out);
        fprintf(out, "%s.\n", v->cut_short);
    }
}

/* Without its RULE above it, the chain of an unrelated rule would seem to explain the failure. */
static void print_brief(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    const struct raft_break *b = v->cause.rule_break;
    const bool has_chain = v->cause.steps && b && b->class == style->diagnostic->class;
    if (has_chain)
        verdict_chain_print(v, style, out);
    proof_print(v, run, style, out);
    fprintf(out, "%s%sFor all sections, add -v.%s\n", has_chain || v->proof ? "\n" : "", style->faint, style->plain);
}

static void print_sections(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    const bool asks_for_states = v->states && v->states->is_asked; /* The answer may be that nothing differs, and why. */
    if (style->is_brief && style->diagnostic && !asks_for_states)
        print_brief(v, run, style, out);
    else
        print_all(v, run, style, out);
}

void verdict_print(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    char *text = NULL;
    size_t length;
    if (style->diagnostic) {
        diagnostic_print(style->diagnostic, style, out);
        fputc('\n', out);
    }
    if (!style->width) {
        print_sections(v, run, style, out);
        return;
    }
    FILE *whole = xopen_memstream(&text, &length);
    print_sections(v, run, style, whole);
    fclose(whole);
    verdict_fold(text, style->width, out);
    free(text);
}
