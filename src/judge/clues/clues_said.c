/* SAID: the digest of the nodes' logs. Its best rows come first. */
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "clues/clue_search.h"
#include "log/compare.h"
#include "log/digest.h"
#include "promise/lost_entry.h"
#include "stall/stall.h"
#include "stall/span.h"
#include "util/alloc.h"
#include "util/units.h"

#define LEADS_MOST 3
#define OWNERS_MOST 2
#define LASTING (4 * SECOND) /* Shorter trouble may be an ordinary election. */

static bool is_node(const struct clue_search *s, const char *name)
{
    for (size_t i = 0; i < s->nodes; i++) {
        if (!strcmp(s->node[i]->process->node, name))
            return true;
    }
    return false;
}

static bool works_after(const struct clue_search *s, const char *name, uint64_t time)
{
    const struct raft_progress *progress = &s->conclusion->progress;
    for (const struct progress_cluster *c = progress->cluster; c < progress->cluster + progress->clusters; c++) {
        for (const struct progress_member *m = c->member; m < c->member + c->members; m++) {
            const bool commits_later = c->commit_time > time && !m->behind_since && m->held;
            if (commits_later && raft_node_has_name(s->conclusion->model, (size_t)m->node, name))
                return true;
        }
    }
    return false;
}

/* A request of one node that another refused, and that it did not grant later as far as is known. */
static bool add_refusal(const struct clue_search *s)
{
    const struct incident *last = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_HTTP_ERROR, NULL));) {
        const bool is_between_nodes = i->other && is_node(s, i->other->node) && is_node(s, i->process->node);
        if (is_between_nodes && !works_after(s, i->other->node, i->last.time))
            last = i;
    }
    if (!last || clue_is_in_stall(s, last, last->text))
        return false;
    reasons_add(&s->out->section[CLUE_SAID], (struct reason){.kind = REASON_HTTP_ERROR,
                                                             .at = last->at,
                                                             .node = last->process->node,
                                                             .peer = last->other->node,
                                                             .count = last->count,
                                                             .status = (uint64_t)last->status,
                                                             .text = last->text});
    return true;
}

static bool has_line(const struct reasons *all, const struct reason *q)
{
    for (const struct reason *r = all->item; r < all->item + all->count; r++) {
        if (r->kind == REASON_SAID && r->at.process == q->at.process && r->at.sequence == q->at.sequence)
            return true;
    }
    return false;
}

/* FAILED quotes the line with which a node gave up. A stall's cause and a slow request quote lines too. */
static bool is_quoted(const struct clue_search *s, const struct reason *q)
{
    const struct verdict *v = &s->conclusion->verdict;
    const struct account *a = v->account;
    if (a->item && a->item->process == q->at.process && a->item->event == q->at.sequence)
        return true;
    if (a->quoted && !strcmp(q->text, a->quoted->text))
        return true;
    if (v->stalls && v->stalls->count && has_line(&v->stalls->item[0].cause, q))
        return true;
    return has_line(&s->out->section[CLUE_SLOW], q) || clue_is_in_stall(s, NULL, q->text);
}

static void add_owners(const struct clue_search *s, const struct reason *q, struct reasons *said)
{
    const struct store_process *writer = store_process_find(said->process, said->processes, q->at.process);
    const struct incident *named[OWNERS_MOST];
    char address[FLOW_ADDRESS_MAX];
    size_t count = 0;
    for (const char *rest = q->text; count < OWNERS_MOST && clue_next_address(&rest, address);) {
        const struct incident *owner = clue_address_owner(s, writer, address);
        if (!owner || owner->until <= q->at.time || incident_is_of(owner, writer->node) || (count && named[0] == owner))
            continue;
        named[count++] = owner;
        reasons_add(
            said,
            (struct reason){.kind = REASON_OWNED_BY, .text = address, .node = owner->process->node, .continues = true});
    }
}

static enum clue_section section_of(const struct log_row *row)
{
    return row->kind == LOG_ROW_USUAL ? CLUE_WARNINGS : CLUE_SAID;
}

/* False: another section quotes the line. */
static bool row_report(const struct clue_search *s, struct log_row *row, size_t longest)
{
    struct reasons *out = &s->out->section[section_of(row)];
    const struct complaints *all = s->nodes ? s->incidents->complaints : s->incidents->warnings;
    const struct complaint_place *at = &row->line->at;
    char text[COMPLAINT_TEXT];
    log_compare_quote(all, row->complaint, row->line->raw, text, longest);
    struct reason quote = {.kind = REASON_SAID,
                           .at = {at->process, at->sequence, at->time, 0},
                           .nodes = reasons_names(out, row->node, row->nodes),
                           .text = text,
                           .count = row->count > 1 ? row->count : 0,
                           .from = at->time};
    if (is_quoted(s, &quote))
        return false;

    if (row->nodes > 1 && log_compare_nodes_differ(all, row->complaint, row->line->raw))
        quote.peer = store_process_find(out->process, out->processes, row->complaint->source)->node;
    reasons_add(out, quote);
    add_owners(s, &quote, out);
    return true;
}

/* A symptom is a lead only if it lasts, and if nothing else is known. */
static struct log_row *lead_find(const struct log_digest *d, enum log_row_kind worst, bool may_be_symptom)
{
    struct log_row *best = NULL;
    for (struct log_row *row = d->row; row < d->row + d->count; row++) {
        const bool is_telling = may_be_symptom || !row->complaint->words.is_symptom;
        const bool may_lead = row->is_shown && row->kind <= worst && is_telling;
        if (may_lead && (!best || row->rank < best->rank))
            best = row;
    }
    return best;
}

/* Moves the best rows from the digest to SAID, until that has `most` leads. */
static void leads_move(const struct clue_search *s, struct log_digest *d, size_t most, enum log_row_kind worst,
                       bool may_be_symptom)
{
    for (struct log_row *row; s->out->leads < most && (row = lead_find(d, worst, may_be_symptom));) {
        s->out->leads += row_report(s, row, COMPLAINT_TEXT);
        d->count--;
        memmove(row, row + 1, (size_t)(d->row + d->count - row) * sizeof *row);
    }
}

/* A fault or a crash causes many warnings that pass. Beside a known cause, only one that lasts stands out. */
static void leads_report(const struct clue_search *s, struct log_digest *d)
{
    const struct verdict *v = &s->conclusion->verdict;
    const bool has_cause = v->cause.rule_break || clue_linked_stall(s) || v->account->quoted ||
                           s->conclusion->crashed || lost_entry_is_gone(v->promise);
    const enum log_row_kind strong = v->finding ? LOG_ROW_WARNING : LOG_ROW_ERROR;
    leads_move(s, d, LEADS_MOST, has_cause ? LOG_ROW_LASTING : strong, false);
    if (!v->finding && add_refusal(s))
        s->out->leads++;
    if (has_cause || stuck_process(v)) /* The first screen has the lines of that node instead. */
        return;

    leads_move(s, d, LEADS_MOST - 1, LOG_ROW_WARNING, false);
    leads_move(s, d, 1, LOG_ROW_LASTING, true);
    leads_move(s, d, s->out->leads + 1, LOG_ROW_RARE, false);
}

static uint64_t onset_find(const struct clue_search *s, const struct log_digest *d)
{
    for (const struct log_row *row = d->row; row < d->row + d->count; row++) {
        const struct complaint *c = row->complaint;
        const bool lasts = row->kind == LOG_ROW_LASTING && (s->has_no_test || complaint_lasts(c, s->incidents->end));
        if (lasts && c->level >= PROBLEM_WARNING && c->last.time >= row->line->at.time + LASTING)
            return row->line->at.time;
    }
    return 0;
}

/* A test program that listens is a source of log lines too. */
static struct log_digest nodes_digest(const struct clue_search *s)
{
    const struct complaints *all = s->incidents->complaints;
    struct complaints of_nodes = *all;
    of_nodes.source = xcalloc(all->sources + 1, sizeof *all->source);
    of_nodes.sources = 0;
    for (size_t i = 0; i < all->sources; i++) {
        if (is_node(s, all->source[i].node))
            of_nodes.source[of_nodes.sources++] = all->source[i];
    }
    const struct log_digest d = log_digest_make(&of_nodes, NULL, 0, s->incidents->end - 1);
    free(of_nodes.source);
    return d;
}

/* A test provokes warnings on purpose, and so did the tests before it. So only those count that last to its failure. */
void clues_add_test_said(const struct clue_search *s)
{
    const struct verdict *v = &s->conclusion->verdict;
    const uint32_t number = v->account->item ? v->account->item->process : s->conclusion->failure.command.process;
    const struct store_process *p = store_process_find(v->process, v->processes, number);
    if (!p || !v->account->failed || !s->incidents->warnings)
        return;

    struct complaints of_test = *s->incidents->warnings;
    of_test.source = &(struct complaint_source){.number = number, .node = p->node, .start = p->start};
    of_test.sources = 1;
    struct log_digest d = log_digest_make(&of_test, NULL, 0, s->incidents->end - 1);
    leads_move(s, &d, LEADS_MOST, LOG_ROW_LASTING, false);
    free(d.row);
}

void clues_add_said(struct clue_search *s)
{
    if (!s->incidents->complaints)
        return;

    struct log_digest d = nodes_digest(s);
    s->onset = onset_find(s, &d);
    leads_report(s, &d);
    if (lost_entry_is_gone(s->conclusion->verdict.promise)) /* The other lines are about the workload's faults. */
        d.count = 0;
    for (struct log_row *row = d.row; row < d.row + d.count; row++) {
        if (row->is_shown)
            row_report(s, row, LOG_DIGEST_QUOTE);
    }
    for (struct log_row *row = d.row; row < d.row + d.count; row++) {
        if (!row->is_shown && row->complaint->level >= PROBLEM_WARNING && row_report(s, row, LOG_DIGEST_QUOTE))
            s->out->hidden[section_of(row)]++;
    }
    s->out->templates_left_out = d.left_out;
    free(d.row);
}
