/* A broken rule on the first screen, and the line at which the node decided to break it. */
#include "cause/cause.h"
#include "cause/decision.h"
#include "cause/inside.h"
#include "cause/safety.h"
#include "proof/proof.h"
#include "screen/parts.h"
#include "util/text.h"
#include "verdict/grade_words.h"
#include "verdict/names.h"

#define CALLERS_NAMED 2

static const char *short_text(const struct verdict *v, const struct sentence *says, char out[SENTENCE_MAX])
{
    const struct sentence renamed = verdict_short_sentence(v, says);
    return sentence_text(&renamed, out, SENTENCE_MAX);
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

static void detail_describe(struct diagnostic *d, const struct verdict *v, const char *callers)
{
    const struct decision_detail *detail = &v->detail;
    char callees[DIAGNOSTIC_TEXT] = "";
    for (size_t i = 0; i < detail->callees; i++)
        text_appendf(callees, sizeof callees, "%s%s", i ? " -> " : "", detail->callee[i].function);
    if (detail->callees) {
        const struct replay_frame *last = &detail->callee[detail->callees - 1];
        diagnostic_place(d, v->frame, v->excerpt, "calls %s (%s:%u)", callees, text_base_name(last->file), last->line);
    }
    if (*callers && (detail->callees || v->place == PLACE_OF_TEST))
        diagnostic_place(d, v->frame, v->excerpt, "called by %s", callers);
    if (detail->relation)
        diagnostic_place(d, &detail->related, detail->excerpt, "%s", decision_second_words(v));
}

/* A stack at a system call shows where the decision took effect, and not where it was made. */
void decision_describe(struct diagnostic *d, const struct verdict *v)
{
    const size_t first = verdict_frame_first(v);
    if (!verdict_has_place(v) || (verdict_site_words(v) && has_only_runtime_frames(v)))
        return;

    char callers[DIAGNOSTIC_TEXT] = "";
    for (size_t i = first + 1; i < v->frames && i <= first + CALLERS_NAMED && *v->frame[i].function; i++) {
        const bool is_wrapper = program_owner(NULL, v->frame[i].file, v->frame[i].function) == CODE_GENERATED;
        const bool leaves_project = !v->has_reported_stack && replay_frame_is_library(&v->frame[i]);
        if (!verdict_site_words(v) && (is_wrapper || leaves_project))
            break;
        text_appendf(callers, sizeof callers, "%s%s", *callers ? " <- " : "", verdict_function_name(&v->frame[i]).text);
    }
    const struct replay_frame *place = &v->frame[first];
    const struct excerpt *caller = v->excerpt ? v->excerpt->called_by : NULL;
    if (v->is_print_stack && v->has_reported_stack)
        diagnostic_place(d, place, v->excerpt, "the state was printed here, after the decision%s%s",
                         *callers ? "; called by " : "", callers);
    else if (v->is_print_stack)
        diagnostic_place(d, place, v->excerpt, "the state was printed here; the bug is elsewhere%s%s",
                         *callers ? ", perhaps in a caller: " : "", callers);
    else if (verdict_site_words(v))
        diagnostic_place(d, place, v->excerpt, "the %s that shows it; the bug may be %s%s", verdict_site_words(v),
                         *callers ? "in a caller: " : "elsewhere", callers);
    else if (decision_place_words(v->place) && v->has_reported_stack && !caller && *callers)
        diagnostic_place(d, place, v->excerpt, "%s; called by %s", decision_place_words(v->place), callers);
    else if (decision_place_words(v->place))
        diagnostic_place(d, place, v->excerpt, "%s", decision_place_words(v->place));
    else if (!v->cause.rule_break)
        diagnostic_place(d, place, v->excerpt, "this write completed the violation; the bug may be earlier");
    else if (caller || v->detail.callees)
        diagnostic_place(d, place, v->excerpt, "%s", "");
    else if (!v->visit.process && !v->has_reported_stack && v->acting != v->cause.rule_break->at.sequence)
        diagnostic_place(d, place, v->excerpt, "the node acted on its decision here; the bug may be elsewhere");
    else
        callers_describe(diagnostic_place(d, place, v->excerpt, "%s", ""), callers);
    if (caller && v->has_reported_stack && first + 2 < v->frames) /* Both places may be in setters. */
        diagnostic_place(d, &caller->place, caller, "called from here, and that from %s",
                         verdict_function_name(&v->frame[first + 2]).text);
    else if (caller)
        diagnostic_place(d, &caller->place, caller, "called from here");
    detail_describe(d, v, callers);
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

void break_describe(struct diagnostic *d, const struct verdict *v, enum claim_evidence evidence)
{
    const struct raft_break *b = v->cause.rule_break;
    char says[SENTENCE_MAX];
    d->class = b->class;
    const char *prefix = v->cause.certainty == CERTAINTY_LIKELY ? "likely: " : "";
    const bool is_finding = d->is_warning || cause_explains_check(&v->cause, v->finding); /* No other confirms it. */
    if (is_finding && verdict_doubts(v))
        prefix = grade_prefix(GRADE_POSSIBLE);
    diagnostic_title(d, evidence, "%s%s", prefix, short_text(v, &b->says, says));
    decision_describe(d, v);
    evidence_describe(d, v);
    diagnostic_note(d, NOTE_RULE, "%s (%s)", raft_classes[b->class].rule, raft_classes[b->class].reference);
}

void diagnostic_make_possible(struct diagnostic *d, const struct verdict *v)
{
    char title[DIAGNOSTIC_TEXT - GRADE_WORDS], words[GRADE_WORDS];
    text_copy(d->title, title, sizeof title);
    diagnostic_title(d, d->evidence, "%s. To decide, %s.", title, grade_step(v, verdict_doubts(v), words));
    d->is_warning = d->is_possible = true;
    if (v->finding) /* A rule has its own words for its doubt. */
        diagnostic_note(d, NOTE_UNSEEN, "This is not certain: %s.", grade_doubt(verdict_doubts(v), words));
}

/* A debugger finds the line by its visit. Without one, it stops at the event. */
static const char *stop_label(const struct verdict *v)
{
    if (!v->cause.rule_break)
        return "stop at the violation";
    if (!v->visit.process || !v->frames || v->place == PLACE_NEAR_DECISION)
        return "stop near the decision";
    return v->place == PLACE_OF_LOST_CHANGE ? "stop at this change" : "stop at the decision";
}

void diagnostic_finish_raft(struct diagnostic *d, const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    const bool shows_rule = b && d->class == b->class;
    if (shows_rule && *b->library)
        diagnostic_note(d, NOTE_HARM, "The bug is in the library %s.", b->library);

    struct raft_witness at;
    d->names_nodes = true;
    if (verdict_stop(v, &at))
        d->stop_label = stop_label(v);
    if (v->inside)
        diagnostic_note(d, NOTE_DETAIL, "DRD injected %zu fault%s, so the test's own checks do not count",
                        v->inside->faults, text_plural(v->inside->faults));
}
