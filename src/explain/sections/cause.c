/* The broken rule, its place in the program, and the chain of events that follows from it. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/account.h"
#include "cause/cause.h"
#include "cause/decision.h"
#include "cause/inside.h"
#include "cause/safety.h"
#include "sections/account.h"
#include "sections/raft.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/grade_words.h"
#include "verdict/names.h"

#define BREAKS_SHOWN 6
#define FRAMES_SHOWN 4
#define FAULTS_SHOWN 4

static void break_say(struct doc *d, const struct verdict *v, const char *prefix, const struct raft_break *b)
{
    char event[RAFT_NODE_NAME + 32], text[SENTENCE_MAX];
    verdict_event(v, &b->at, event, sizeof event);
    doc_line(d, "%s%s   %s   [%s, %s]", prefix, sentence_text(&b->says, text, sizeof text), event,
             raft_classes[b->class].id, raft_classes[b->class].reference);
}

static const char *certainty_prefix(const struct verdict *v)
{
    if (v->cause.certainty == CERTAINTY_PROVED)
        return "proved: ";
    if (!v->finding && !v->cause.explains_crash && verdict_doubts(v))
        return grade_prefix(GRADE_POSSIBLE);
    const bool is_likely = v->cause.certainty == CERTAINTY_LIKELY && !cause_is_only_possible(&v->cause, v->finding);
    return is_likely ? "likely: " : "";
}

void cause_section(struct doc *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    const struct raft_break *b = v->cause.rule_break;
    const bool is_from_start = v->finding && v->finding->is_from_start;
    doc_section(d, v->finding || v->cause.explains_crash ? SECTION_CAUSE : SECTION_RULE);
    if (!b && is_from_start) {
        doc_line(d, "unknown: it happened before the recording began");
        return;
    }
    if (!b || cause_is_only_possible(&v->cause, v->finding)) {
        doc_line(d, "unknown: DRD saw no rule violation that leads to this");
        doc_section(d, SECTION_RULE);
    }
    if (!b)
        return;

    char settle[SENTENCE_MAX];
    if (x->omits_break)
        doc_line(d, "Rule %s (the Raft paper, %s):", raft_classes[b->class].id, raft_classes[b->class].reference);
    else
        break_say(d, v, certainty_prefix(v), b);
    doc_say(d, DOC_FAINT, NULL, "%s", raft_classes[b->class].rule);
    if (!sentence_is_empty(&v->cause.settle))
        doc_line(d, "not certain: %s", sentence_text(&v->cause.settle, settle, sizeof settle));
}

void other_breaks_section(struct doc *d, const struct verdict *v)
{
    size_t shown = 0;
    doc_section(d, SECTION_RULE);
    for (size_t i = 0; i < v->model->breaks; i++) {
        const struct raft_break *b = &v->model->rule_break[i];
        if (b == v->cause.rule_break)
            continue;
        if (shown++ == BREAKS_SHOWN) {
            doc_line(d, "and more (drd explain --json)");
            return;
        }
        break_say(d, v, grade_prefix(raft_break_grade(v->model, b)), b);
    }
}

/* ---- the place ---- */

static void frame_append(struct doc *d, const struct replay_frame *f, bool with_place)
{
    if (!*f->function) {
        doc_append(d, "%s+0x%" PRIx64, f->object, f->offset);
        return;
    }

    doc_append(d, "%s", verdict_function_name(f).text);
    if (with_place && f->line)
        doc_append(d, "  %s:%u ", text_base_name(f->file), f->line);
    else if (with_place)
        doc_append(d, "  %s+0x%" PRIx64 " ", f->object, f->offset);
}

static void stack_say(struct doc *d, const struct verdict *v, size_t first)
{
    const size_t end = MIN(v->frames, first + FRAMES_SHOWN);
    doc_line(d, "%s", "");
    for (size_t i = first; i < end; i++) {
        doc_append(d, "%s", i > first ? " <- " : "");
        frame_append(d, &v->frame[i], i == first);
    }
    doc_excerpt(d, v->excerpt);

    const bool shows_caller = v->excerpt && v->excerpt->called_by; /* That caller gets a row with its source. */
    for (size_t i = first + (shows_caller ? 2 : 1); i < end; i++) {
        if (!v->frame[i].line)
            continue;
        doc_say(d, DOC_EXTRA, NULL, "called by ");
        frame_append(d, &v->frame[i], true);
    }
}

static void detail_say(struct doc *d, const struct verdict *v)
{
    const struct replay_frame *second = decision_second_place(v);
    for (size_t i = 0; i < v->detail.callees && &v->detail.callee[i] != second; i++) {
        doc_line(d, "calls ");
        frame_append(d, &v->detail.callee[i], true);
    }
    if (!second)
        return;
    doc_line(d, "%s: ", decision_second_words(v));
    frame_append(d, second, true);
    doc_excerpt(d, v->detail.excerpt);
}

void decision_source_section(struct doc *d, const struct verdict *v)
{
    const size_t first = verdict_frame_first(v);
    doc_section(d, SECTION_SOURCE);
    if (v->frames)
        stack_say(d, v, first);
    if (v->frames && decision_place_words(v->place))
        doc_say(d, DOC_FAINT, NULL, "%s", decision_place_words(v->place));
    if (v->frames)
        detail_say(d, v);
    if (v->frames && v->is_print_stack)
        doc_say(d, DOC_FAINT, NULL, "The state was printed here. The node made its decision earlier.");
    else if (verdict_site_words(v))
        doc_say(d, DOC_FAINT, NULL, "This is the stack of the %s. The bug may be elsewhere.", verdict_site_words(v));

    const bool has_line = v->frames && v->frame[first].line;
    if (*v->frames_note && !has_line)
        doc_line(d, "%s", v->frames_note);
}

void decision_replay_section(struct doc *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    struct raft_witness at;
    if (!verdict_stop(v, &at))
        return;

    doc_section(d, SECTION_REPRODUCE);
    if (x->is_redacted) {
        doc_line(d, "from the original run: a redacted run cannot be replayed");
        return;
    }

    if (obstacle_row(d, x))
        return;

    char event[RAFT_NODE_NAME + 32];
    verdict_stop_event(v, &at, event, sizeof event);
    char *node = xstrndup(event, strcspn(event, "@"));
    doc_say(d, DOC_COMMAND, NULL, "drd replay");
    doc_append_word(d, x->run);
    doc_append(d, " --node");
    doc_append_word(d, node);
    free(node);
    doc_append(d, " --until");
    doc_append_word(d, event);
    doc_append(d, " --gdb");
}

/* ---- the chain ---- */

/* The step that the others lead to, or come from. */
static bool is_cause(const struct verdict *v, const struct chain_step *step)
{
    const struct raft_witness *at = &v->cause.rule_break->at;
    return v->cause.steps > 1 && step->at.process == at->process && step->at.sequence == at->sequence &&
           step->at.part == at->part;
}

/* The event is named after its node, and so says who acts. */
static void step_short_text(const struct verdict *v, const struct chain_step *step, char text[SENTENCE_MAX])
{
    const struct sentence says = verdict_short_sentence(v, &step->says);
    sentence_predicate(&says, verdict_short_name(v, v->model->node[step->at.node].name), text, SENTENCE_MAX);
}

void chain_section(struct doc *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    doc_section(d, SECTION_CHAIN);
    for (size_t i = 0; i < v->cause.steps; i++) {
        const struct chain_step *step = &v->cause.step[i];
        char event[RAFT_NODE_NAME + 32], text[SENTENCE_MAX];
        verdict_short_event(v, &step->at, event, sizeof event);
        step_short_text(v, step, text);
        struct doc_row *row = doc_line(d, "%s", text);
        row->lead = xasprintf("%-2zu%c %-12s ", i + 1, is_cause(v, step) ? '>' : ' ', event);
    }
}

void faults_section(struct doc *d, const struct verdict *v)
{
    const struct inside_run *r = v->inside;
    if (!r)
        return;

    doc_section(d, SECTION_FAULTS);
    doc_line(d, "DRD injected %zu fault%s inside the process, so the test's own checks do not count.", r->faults,
             text_plural(r->faults));
    for (size_t i = r->faults - MIN(r->faults, FAULTS_SHOWN); !r->are_in_chain && i < r->faults; i++) {
        const struct sentence says = inside_sentence(v, &r->fault[i]);
        char text[SENTENCE_MAX], event[RAFT_NODE_NAME + 32];
        inside_event_name(v, &r->fault[i], event, sizeof event);
        doc_line(d, "%s   %s", sentence_text(&says, text, sizeof text), event);
    }
    if (!v->fingerprint.algorithm || r->faults < 2)
        return;
    if (r->are_needed)
        doc_line(d, "Without any one of them, the failure did not occur in this run.");
    else
        doc_line(d, "drd shrink finds those that matter.");
}

void broken_rule_sections(struct doc *d, const struct explanation *x)
{
    const struct verdict *v = x->verdict;
    if (v->model->breaks) {
        cause_section(d, x);
        decision_source_section(d, v);
        if (!account_has_failed(x->account) || verdict_is_rule_under_faults(v)) /* A failure has its own REPRODUCE. */
            decision_replay_section(d, x);
        chain_section(d, x);
    }
    proof_sections(d, x);
    other_breaks_section(d, v);
}
