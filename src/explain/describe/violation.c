/* A violated property of Raft. */
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "cause/cause.h"
#include "cause/safety.h"
#include "checks/test_checks.h"
#include "describe/beside.h"
#include "describe/describe.h"
#include "raft/stall.h"
#include "screen/parts.h"
#include "sections/account.h"
#include "sections/raft.h"
#include "util/text.h"
#include "verdict/data_words.h"
#include "verdict/grade_words.h"
#include "verdict/names.h"

/* ---- the first screen ---- */

/* The table is left out unless it shows the conflict. */
static void logs_describe(struct diagnostic *d, const struct verdict *v)
{
    finding_logs(&d->logs, v, 1, 0);
    if (!logs_table_has_conflict(&d->logs))
        d->logs = (struct logs_table){0};
}

static void recovery_describe(struct diagnostic *d, const struct verdict *v)
{
    const bool is_long = v->worked_until >= v->violated + STALL_LASTING;
    if (v->worked_until && (v->stalls || (is_long && v->cause.evidence == CLAIM_POSSIBLE)))
        diagnostic_note(d, NOTE_HARM, "After the violation at %.1f s, the cluster kept committing until %.1f s.",
                        (double)v->violated / 1e9, (double)v->worked_until / 1e9);
}

/* The title of a violation that was seen is its cause. That of a possible violation is the violation itself. */
static void title_describe(struct diagnostic *d, const struct verdict *v, const char *headline)
{
    const bool has_cause = v->cause.evidence != CLAIM_POSSIBLE;
    const bool is_seen = raft_finding_grade(v->model, v->finding) == GRADE_SEEN;
    if (has_cause) {
        break_describe(d, v, v->cause.evidence);
        if (is_seen) {
            diagnostic_note(d, NOTE_HARM, "Result: %s", headline);
            return;
        }
        diagnostic_note(d, NOTE_HARM, "Cause: %s", d->title);
    } else {
        decision_describe(d, v);
    }

    diagnostic_title(d, v->cause.evidence, "%s", headline);
    if (!is_seen)
        diagnostic_make_possible(d, v);
    else
        diagnostic_note(d, NOTE_HARM, "DRD found no cause: %s.",
                        v->finding->is_from_start ? "it happened before the recording began"
                                                  : "it saw no broken rule that leads to this");
}

static void violation_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct verdict linked = verdict_without_unlinked_rule(verdict_violation(x->verdict));
    const struct verdict *v = &linked;
    char *headline = verdict_short_headline(v, v->finding);
    title_describe(d, v, headline);
    char entry[KEY_ENTRY_WORDS];
    struct verdict renamed = *v;
    renamed.has_short_names = true;
    if (data_entry_words(&renamed, entry))
        diagnostic_note(d, v->cause.evidence == CLAIM_POSSIBLE ? NOTE_HARM : NOTE_EVIDENCE, "%s.", entry);
    recovery_describe(d, v);
    diagnostic_add_outage(d, v);
    logs_describe(d, v);
    diagnostic_finish_raft(d, v);
    free(headline);
}

void violation_aside(struct diagnostic *d, const struct verdict *v)
{
    const char *name = raft_property_names[v->finding->property].name;
    const struct suite_test *t = test_checks_are_several(v->tests) ? v->tests->use[v->finding->cluster].test : NULL;
    if (v->is_violation_apart && t && v->finding->index)
        diagnostic_note(d, NOTE_ASIDE, "Raft was violated at index %lu in %s (see VERDICT)",
                        (unsigned long)v->finding->index, t->name);
    else if (v->is_after_failure)
        diagnostic_note(d, NOTE_ASIDE, "%s was violated after this failure (see VERDICT)", name);
    else if (v->is_violation_apart)
        diagnostic_note(d, NOTE_ASIDE, "%s was violated elsewhere in this run (see VERDICT)", name);
    else
        diagnostic_note(d, NOTE_ASIDE, "%s was violated in this run (see VERDICT)", name);
}

void possible_aside(struct diagnostic *d, const struct verdict *v)
{
    diagnostic_note(d, NOTE_ASIDE, "a violation of %s is possible (see VERDICT)",
                    raft_property_names[v->possible->finding->property].name);
}

/* ---- the sections ---- */

static void headline_section(struct doc *d, const struct verdict *v)
{
    char *headline = verdict_headline_text(v, v->finding);
    char doubt[GRADE_WORDS];
    const unsigned doubts = verdict_doubts(v);
    doc_section(d, SECTION_VERDICT);
    doc_say(d, doubts ? DOC_WARN : DOC_BAD, NULL, "%s", headline);
    if (doubts)
        doc_line(d, "not certain: %s", grade_doubt(doubts, doubt));
    free(headline);

    char entry[KEY_ENTRY_WORDS];
    if (data_entry_words(v, entry))
        doc_line(d, "%s.", entry);
    const struct raft_property_name *p = &raft_property_names[v->finding->property];
    doc_say(d, DOC_EXTRA, NULL, "%s: %s (%s).", p->name, p->statement, p->reference);
}

static void cause_sections(struct doc *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    headline_section(d, v);
    cause_section(d, x);
    decision_source_section(d, v);
    decision_replay_section(d, x);
    proof_sections(d, x);
    chain_section(d, x);
}

void possible_sections(struct doc *d, const struct verdict *v)
{
    struct verdict possible = *v;
    possible.finding = v->possible->finding;
    possible.cause = v->possible->cause;
    headline_section(d, &possible);
    finding_sections(d, &possible);
}

static void violation_sections(struct doc *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const size_t details = failure_details(x);
    if (v->other_violation) {
        struct explanation own = *x;
        own.verdict = v->other_violation;
        cause_sections(d, &own);
    }

    const bool is_failure_first = v->promise || v->is_violation_apart;
    if (is_failure_first) {
        doc_copy(d, &x->failure, 0, details);
        doc_copy(d, &x->blocked, 0, x->blocked.rows);
        doc_copy(d, &x->waiting, 0, x->waiting.rows);
        promise_leads_section(d, v->promise);
        timeline_section(d, &x->account->timeline);
        doc_copy_extra(d, &x->failure, details, x->failure.rows);
    }

    cause_sections(d, x);

    const bool has_message = account_has_failed(x->account) && account_is_telling(x->account);
    if (has_message && !is_failure_first) {
        doc_copy(d, &x->failure, 0, details);
        if (!v->cause.rule_break) /* Without a cause, the faults and restarts are the best hint. */
            timeline_section(d, &x->account->timeline);
        doc_copy(d, &x->failure, details, x->failure.rows);
    }
    stall_sections(d, v, v->clues);
    clue_sections(d, x, true);
    finding_sections(d, v);
    other_breaks_section(d, v);
}

/* ---- the summary ---- */

void violation_summarize(struct summary *out, const struct verdict *v)
{
    char *headline = verdict_headline_text(v, v->finding);
    snprintf(out->story, sizeof out->story, "%s", headline);
    free(headline);

    const struct raft_break *b = v->cause.rule_break;
    if (b && !cause_is_only_possible(&v->cause, v->finding)) {
        break_summarize(out, v, b);
    } else {
        snprintf(out->title, sizeof out->title, "%s; cause unknown", raft_property_names[v->finding->property].name);
        summary_stop_at(out, v, verdict_first(v->finding));
    }
}

static void violation_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    (void)run;
    out->word = c->kind == CONCLUSION_POSSIBLE ? "possible" : "violated";
    violation_summarize(out, &c->verdict);
}

const struct describer violation_describer = {
    .screen = violation_screen,
    .summary = violation_summary,
    .sections = violation_sections,
    .badge = "Violated",
};
