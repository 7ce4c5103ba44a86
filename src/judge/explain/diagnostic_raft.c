/* The first screen for a violation of Raft, a broken rule, and nodes that hold different data. */
#include <stdlib.h>
#include <string.h>

#include "explain/data_words.h"
#include "explain/decision.h"
#include "explain/diagnostic.h"
#include "explain/explain.h"
#include "explain/inside.h"
#include "explain/library.h"
#include "explain/names.h"
#include "explain/states.h"
#include "program/owner.h"
#include "util/text.h"

#define CALLERS_NAMED 2
#define LOG_NAME_LONGEST 16 /* A longer name leaves no room for the terms. */

/* ---- different data ---- */

static struct replay_frame frame_of(const struct states_line *line)
{
    return replay_frame_at(line->function, line->file, line->line);
}

static struct states_difference short_difference(const struct verdict *v)
{
    struct states_difference renamed = *v->states->shown[0];
    for (size_t i = 0; i < 2; i++)
        text_copy(verdict_short_name(v, v->states->shown[0]->side[i].node), renamed.side[i].node, RAFT_NODE_NAME);
    return renamed;
}

static void difference_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct compared_states *states = v->states;
    const struct states_difference renamed = short_difference(v);
    const struct states_difference *difference = &renamed;
    const struct states_side *culprit = states_culprit(difference);
    const enum claim_evidence evidence = states_evidence(difference);
    char headline[DIAGNOSTIC_TEXT];
    char cause[DIAGNOSTIC_TEXT];
    states_headline(difference, headline, sizeof headline);
    states_first_cause(difference, cause, sizeof cause);
    d->class = RAFT_T24;
    d->names_nodes = true;
    d->stop_label = "stop after the write";
    text_copy(culprit->event, d->stop_event, sizeof d->stop_event);

    const struct replay_frame written = frame_of(&culprit->write);
    if (difference->inputs) {
        const struct replay_frame input = frame_of(&difference->input->at);
        diagnostic_place(d, &input, states->excerpt, "this input is not in the log");
    }
    diagnostic_place(d, &written, difference->inputs ? NULL : states->excerpt, "%s wrote %s here", culprit->node,
                     difference->path);
    diagnostic_note(d, NOTE_RULE, "%s", raft_classes[RAFT_T24].rule);
    if (evidence == CLAIM_POSSIBLE) {
        diagnostic_title(d, evidence, "%s", headline);
        diagnostic_note(d, NOTE_HARM, "The nodes' logs are equal. DRD found no cause.");
        if (difference->inputs)
            diagnostic_note(d, NOTE_POSSIBLE, "%s", cause);
        return;
    }

    diagnostic_title(d, evidence, "%s", cause);
    diagnostic_note(d, NOTE_HARM, "So %s", headline);
    if (evidence == CLAIM_PROVED)
        diagnostic_note(d, NOTE_EVIDENCE, "a replay with another input wrote another value");
    else
        diagnostic_note(d, NOTE_EVIDENCE, "the nodes' logs are equal, and their data differ after that step");
}

/* ---- violations and rules ---- */

static const char *short_text(const struct verdict *v, const struct sentence *says, char out[SENTENCE_MAX])
{
    const struct sentence renamed = verdict_short_sentence(v, says);
    return sentence_text(&renamed, out, SENTENCE_MAX);
}

static const struct raft_cell *cell_at(const struct raft_finding *f, size_t node, size_t row)
{
    return &f->grid[node * RAFT_GRID_ROWS + row];
}

static void log_add(struct diagnostic_logs *logs, const struct verdict *v, size_t node)
{
    const char *name = verdict_short_name(v, v->model->node[node].name);
    struct diagnostic_log *log = &logs->log[logs->nodes++];
    for (; log > logs->log && strcmp(log[-1].node, name) > 0; log--)
        log[0] = log[-1];
    *log = (struct diagnostic_log){0};
    text_copy(name, log->node, sizeof log->node);
    for (size_t row = 0; row < RAFT_GRID_ROWS; row++) {
        const struct raft_cell *cell = cell_at(v->finding, node, row);
        log->term[row] = cell->variant ? cell->variant->term : 0;
        if (cell->variant && (cell->committed || cell->applied))
            log->committed = logs->first + row;
        if (cell->variant && row >= logs->indexes)
            logs->indexes = row + 1;
    }
}

static bool terms_differ(const struct diagnostic_logs *logs)
{
    const uint64_t row = logs->marked - logs->first;
    uint64_t term = 0;
    for (size_t i = 0; row < logs->indexes && i < logs->nodes; i++) {
        if (term && logs->log[i].term[row] && logs->log[i].term[row] != term)
            return true;
        term = term ? term : logs->log[i].term[row];
    }
    return false;
}

/* The table is left out unless its terms show the conflict. */
static void logs_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct raft_finding *f = v->finding;
    struct diagnostic_logs logs = {.first = f->grid_first, .marked = f->index};
    for (size_t i = 0; f->grid && i < f->grid_columns; i++) {
        if (v->model->node[i].cluster != f->cluster || !verdict_member(v, i))
            continue;
        if (logs.nodes == DIAGNOSTIC_LOGS || strlen(verdict_short_name(v, v->model->node[i].name)) > LOG_NAME_LONGEST)
            return;
        log_add(&logs, v, i);
    }
    if (terms_differ(&logs))
        d->logs = logs;
}

static void callers_describe(struct diagnostic_place *p, const char *callers)
{
    if (!p || !*callers || *p->label)
        return;
    snprintf(p->label, sizeof p->label, "called by %.*s", (int)(sizeof p->label - sizeof "called by "), callers);
    p->only_names_callers = true;
}

/* A thread of net/rpc or net/http moves the bytes for the program. Its lines say nothing about the bug. */
static bool has_only_runtime_frames(const struct verdict *v)
{
    for (size_t i = 0; i < v->frames; i++) {
        if (program_owner(NULL, v->frame[i].file, v->frame[i].function) != CODE_RUNTIME)
            return false;
    }
    return true;
}

/* A stack at a system call shows where the decision took effect, and not where it was made. */
static void decision_describe(struct diagnostic *d, const struct verdict *v)
{
    const size_t first = verdict_frame_first(v);
    if (!v->frames || (verdict_site_words(v) && has_only_runtime_frames(v)))
        return;

    char callers[DIAGNOSTIC_TEXT] = "";
    for (size_t i = first + 1; i < v->frames && i <= first + CALLERS_NAMED && *v->frame[i].function; i++) {
        const bool is_wrapper = program_owner(NULL, v->frame[i].file, v->frame[i].function) == CODE_GENERATED;
        if (!verdict_site_words(v) && (is_wrapper || replay_frame_is_library(&v->frame[i])))
            break;
        const size_t used = strlen(callers);
        snprintf(callers + used, sizeof callers - used, "%s%s", used ? " <- " : "",
                 verdict_function_name(&v->frame[i]).text);
    }
    const struct replay_frame *place = &v->frame[first];
    const struct excerpt *caller = v->excerpt ? v->excerpt->called_by : NULL;
    if (verdict_site_words(v))
        diagnostic_place(d, place, v->excerpt, "the %s that shows it; the bug may be %s%s", verdict_site_words(v),
                         *callers ? "in a caller: " : "elsewhere", callers);
    else if (decision_place_words(v->place))
        diagnostic_place(d, place, v->excerpt, "%s", decision_place_words(v->place));
    else if (!v->cause.rule_break)
        diagnostic_place(d, place, v->excerpt, "this write completed the violation; the bug may be earlier");
    else if (caller)
        diagnostic_place(d, place, v->excerpt, "%s", "");
    else if (!v->visit.process && v->acting != v->cause.rule_break->at.sequence)
        diagnostic_place(d, place, v->excerpt, "the node acted on its decision here; the bug may be elsewhere");
    else
        callers_describe(diagnostic_place(d, place, v->excerpt, "%s", ""), callers);
    if (caller)
        diagnostic_place(d, &caller->place, caller, "called from here");
}

static void evidence_describe(struct diagnostic *d, const struct verdict *v)
{
    char text[SENTENCE_MAX];
    if (d->evidence == CLAIM_PROVED && v->proof) {
        proof_words(v->proof, text, sizeof text);
        diagnostic_note(d, NOTE_EVIDENCE, "%s", text);
    } else if (v->cause.explains_crash) {
        const struct raft_break *b = v->cause.rule_break;
        verdict_short_event(v, &b->in_hand, text, sizeof text);
        verdict_step_name(v, &b->in_hand, text, sizeof text);
        diagnostic_note(
            d, NOTE_EVIDENCE, "%s crashed %s, at %s", verdict_short_name(v, v->model->node[b->in_hand.node].name),
            b->request ? "while it handled this message" : "when it did not find an acknowledged entry", text);
    } else if (v->finding && !v->key_difference.entry.entry.index) {
        diagnostic_note(d, NOTE_EVIDENCE, "recorded events link this decision to the violation");
    }
    if (!sentence_is_empty(&v->cause.settle))
        diagnostic_note(d, NOTE_DETAIL, "not certain: %s", short_text(v, &v->cause.settle, text));
}

static void break_describe(struct diagnostic *d, const struct verdict *v, enum claim_evidence evidence)
{
    const struct raft_break *b = v->cause.rule_break;
    char says[SENTENCE_MAX];
    d->class = b->class;
    diagnostic_title(d, evidence, "%s%s", v->cause.certainty == CERTAINTY_LIKELY ? "likely: " : "",
                     short_text(v, &b->says, says));
    decision_describe(d, v);
    evidence_describe(d, v);
    diagnostic_note(d, NOTE_RULE, "%s (%s)", raft_classes[b->class].rule, raft_classes[b->class].reference);
}

static void recovery_describe(struct diagnostic *d, const struct verdict *v)
{
    const bool is_long = v->worked_until >= v->violated + STALL_LASTING;
    if (v->worked_until && (v->stalls || (is_long && v->cause.evidence == CLAIM_POSSIBLE)))
        diagnostic_note(d, NOTE_HARM, "After the violation at %.1f s, the cluster kept committing until %.1f s.",
                        (double)v->violated / 1e9, (double)v->worked_until / 1e9);
}

/* A violation that the cluster survived is not what an operator came for. In a test, a known bug matters more. */
static bool is_outage_first(const struct verdict *v)
{
    if (!v->worked_until || !v->stalls || v->stalls->item[0].evidence == CLAIM_POSSIBLE)
        return false;
    return v->stalls->has_no_test || (v->account->failed && v->cause.evidence == CLAIM_POSSIBLE);
}

static void outage_describe(struct diagnostic *d, const struct verdict *v)
{
    char *headline = verdict_short_headline(v, v->finding);
    diagnostic_from_cluster(d, v);
    d->is_warning = false;
    diagnostic_note(d, NOTE_HARM, "Earlier, at %.1f s: %s%s. The cluster kept committing after that, until %.1f s.",
                    (double)v->violated / 1e9, headline, v->finding->seen ? "" : " (inferred)",
                    (double)v->worked_until / 1e9);
    free(headline);
}

static void violation_describe(struct diagnostic *d, const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    char says[SENTENCE_MAX];
    char *headline = verdict_short_headline(v, v->finding);
    const char *inferred = v->finding->seen ? "" : " (inferred)";
    if (cause_is_only_possible(&v->cause, v->finding))
        diagnostic_note(d, NOTE_POSSIBLE, "an earlier broken rule [%s]: %s", raft_classes[b->class].id,
                        short_text(v, &b->says, says));
    if (v->cause.evidence != CLAIM_POSSIBLE) {
        break_describe(d, v, v->cause.evidence);
        diagnostic_note(d, NOTE_HARM, "Result: %s%s", headline, inferred);
    } else {
        diagnostic_title(d, CLAIM_POSSIBLE, "%s%s", headline, inferred);
        if (!b)
            decision_describe(d, v);
        diagnostic_note(d, NOTE_HARM, "DRD found no cause: %s.",
                        v->finding->is_from_start ? "it happened before the recording began"
                                                  : "it saw no broken rule that leads to this");
    }
    char entry[KEY_ENTRY_WORDS];
    struct verdict renamed = *v;
    renamed.has_short_names = true;
    if (data_entry_words(&renamed, entry))
        diagnostic_note(d, v->cause.evidence == CLAIM_POSSIBLE ? NOTE_HARM : NOTE_EVIDENCE, "%s.", entry);
    recovery_describe(d, v);
    diagnostic_add_outage(d, v);
    logs_describe(d, v);
    free(headline);
}

/* A rule that a failed test does not depend on is only a lead, unless DRD injected faults. */
static bool is_rule_finding(const struct verdict *v)
{
    const bool is_under_faults = v->inside && v->inside->is_rule_finding;
    const bool has_failed = v->account->failed || stalls_failure(v->stalls) || hangs_event(v->hangs);
    const bool is_reported = v->cause.certainty != CERTAINTY_LIKELY || *v->raft_seen.guessed;
    return v->cause.rule_break && (is_under_faults || (!has_failed && is_reported));
}

static const char *stop_label(const struct verdict *v)
{
    if (!v->cause.rule_break)
        return "stop at the violation";
    if (!decision_is_probed(v) || !v->frames || v->place == PLACE_NEAR_DECISION)
        return "stop near the decision";
    return v->place == PLACE_OF_LOST_CHANGE ? "stop at this change" : "stop at the decision";
}

bool diagnostic_from_raft(struct diagnostic *d, const struct verdict *v)
{
    if (!v->finding && states_are_verdict(v)) {
        difference_describe(d, v);
        return true;
    }
    if (v->finding && verdict_doubt(v))
        diagnostic_note(d, NOTE_DETAIL, "this is a violation only if %s", verdict_doubt(v));
    if (v->finding && is_outage_first(v)) {
        outage_describe(d, v);
    } else if (v->finding) {
        violation_describe(d, v);
    } else if (v->cause.explains_crash) {
        break_describe(d, v, v->cause.evidence);
    } else if (is_rule_finding(v)) {
        d->is_warning = !verdict_rule_fails(v);
        break_describe(d, v, CLAIM_SEEN);
        diagnostic_note(d, NOTE_HARM, "DRD saw no violation of Raft's properties follow from it in this run.");
    } else {
        return false;
    }

    const struct raft_break *b = v->cause.rule_break;
    if (b && d->class == b->class && *b->library)
        diagnostic_note(d, NOTE_HARM, "The bug is in the library %s.", b->library);

    struct raft_witness at;
    d->names_nodes = true;
    if (verdict_stop(v, &at)) {
        d->stop_label = stop_label(v);
        verdict_short_event(v, &at, d->stop_event, sizeof d->stop_event);
    }
    if (v->inside)
        diagnostic_note(d, NOTE_DETAIL, "DRD injected %zu fault%s, so the test's own checks do not count",
                        v->inside->faults, v->inside->faults == 1 ? "" : "s");
    return true;
}
