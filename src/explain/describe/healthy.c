/* A run in which nothing failed, and the VERDICT of any run without a violation. */
#include "account/account.h"
#include "checks/checked.h"
#include "clues/clues.h"
#include "conclude/states.h"
#include "describe/beside.h"
#include "describe/describe.h"
#include "sections/raft.h"
#include "stall/stall.h"
#include "util/text.h"

static bool has_cluster(const struct verdict *v)
{
    return v->model->nodes || verdict_gap(v, GAP_UNREAD_NODES);
}

static bool is_unjudged(const struct verdict *v)
{
    return v->outcome == RUN_UNCHECKED || verdict_is_unplanned(v);
}

static const char *none_text(const struct verdict *v)
{
    if (checked_saw_no_log(v))
        return "none found: no property of Raft was violated in what was checked, but DRD saw no node's log";
    if (checked_logs(v, LOG_INFERRED))
        return "none found: no property of Raft was violated in what was checked, but some logs were only inferred";
    if (verdict_gap(v, GAP_COMMANDS))
        return "none found: no property of Raft was violated in what was checked, but DRD compared no commands";
    return "none found: no property of Raft was violated in what was checked";
}

static const char *verdict_text(const struct verdict *v)
{
    if (is_unjudged(v))
        return "unknown: the run was not judged";
    if (v->status == VERDICT_UNKNOWN && !v->model->nodes && v->states && v->states->report->indexes)
        return "unknown: no difference was found in the data, and Raft itself was not checked";
    if (v->status == VERDICT_NONE)
        return none_text(v);
    if (verdict_gap(v, GAP_UNREAD_NODES))
        return "unknown: DRD could not read the messages between the nodes";
    if (v->model->nodes)
        return "unknown: no violation was found, but Raft was not fully checked";
    if (verdict_gap(v, GAP_LIBRARY) || verdict_problem(v))
        return account_has_passed(v->account) ? "passed, and nothing was checked: no Raft node could be read"
                                              : "unknown: no Raft node could be read, so no Raft property was checked";
    return account_has_passed(v->account) ? "passed, and nothing was checked: no Raft in this run"
                                          : "unknown: no Raft in this run, so no Raft property was checked";
}

bool safety_is_aside(const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const bool has_other_subject = clues_show_trouble(v->clues) || (v->stalls && !v->stalls->is_brief);
    const bool is_at_stake = v->model->findings || v->model->breaks || (v->states && v->states->is_asked);
    return x->is_short && has_other_subject && !is_at_stake;
}

void verdict_section(struct doc *d, const struct explanation *x, enum doc_style style)
{
    const struct verdict *v = x->verdict;
    if (v->possible) {
        possible_sections(d, v);
        return;
    }

    const bool has_details = v->model->nodes || v->record.gaps.count > 1;
    doc_section(d, SECTION_VERDICT);
    doc_say(d, style, NULL, "%s%s", verdict_text(v), has_details && safety_is_aside(x) ? " (-v for details)" : "");
}

static enum doc_style passed_style(const struct verdict *v)
{
    if (v->status == VERDICT_NONE)
        return DOC_GOOD;
    return has_cluster(v) || is_unjudged(v) ? DOC_WARN : DOC_PLAIN;
}

void passed_sections(struct doc *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const bool is_stuck = v->stalls && !v->stalls->is_brief;
    if (is_stuck)
        stall_sections(d, v, v->clues);
    doc_copy(d, &x->blocked, 0, x->blocked.rows);
    clue_sections(d, x, true);
    doc_copy(d, &x->waiting, 0, x->waiting.rows);
    verdict_section(d, x, passed_style(v));
    if (!is_stuck)
        stall_sections(d, v, NULL);
    broken_rule_sections(d, x);
}

bool verdict_passed_without_raft(const struct verdict *v)
{
    return account_has_passed(v->account) && !is_unjudged(v) && !has_cluster(v);
}

static void healthy_title(const struct verdict *v, char out[DIAGNOSTIC_TEXT])
{
    if (verdict_passed_without_raft(v))
        snprintf(out, DIAGNOSTIC_TEXT, "Passed, and nothing was checked: no Raft %s",
                 verdict_gap(v, GAP_LIBRARY) || verdict_problem(v) ? "node could be read" : "in this run");
    else if (v->status == VERDICT_NONE && checked_saw_no_log(v))
        text_copy("No violation was found, but DRD saw no node's log", out, DIAGNOSTIC_TEXT);
    else if (v->status == VERDICT_NONE && verdict_gap(v, GAP_COMMANDS))
        text_copy("No violation was found, but DRD compared no commands", out, DIAGNOSTIC_TEXT);
    else if (v->status == VERDICT_NONE)
        text_copy("No property of Raft was violated", out, DIAGNOSTIC_TEXT);
    else
        text_copy("No violation was found, but Raft was not fully checked", out, DIAGNOSTIC_TEXT);
}

static const char *healthy_word(const struct conclusion *c)
{
    const struct verdict *v = &c->verdict;
    if (is_unjudged(v))
        return "unknown";
    if (v->status == VERDICT_NONE)
        return "none found";
    return has_cluster(v) || c->failure.command.end == FAILURE_END_UNKNOWN ? "unknown" : "passed";
}

static void healthy_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    (void)run;
    out->word = healthy_word(c);
    text_copy("healthy", out->title, sizeof out->title);
}

const struct describer healthy_describer = {
    .summary = healthy_summary,
    .title = healthy_title,
};
