/* A rule of Raft that a node broke, in a run without a violation. */
#include "account/account.h"
#include "cause/cause.h"
#include "cause/library.h"
#include "describe/beside.h"
#include "describe/describe.h"
#include "screen/parts.h"
#include "sections/raft.h"
#include "util/text.h"
#include "verdict/grade_words.h"

static void rule_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct verdict *v = x->verdict;
    if (v->cause.explains_crash) {
        break_describe(d, v, v->cause.evidence);
    } else if (cause_explains_check(&v->cause, v->finding)) {
        break_describe(d, v, CLAIM_SEEN);
        diagnostic_note(d, NOTE_EVIDENCE, "the failed check read the value that this decision wrote");
    } else if (v->cause.rule_break->is_lasting && x->account->failed) {
        break_describe(d, v, CLAIM_SEEN);
    } else {
        d->is_warning = !verdict_rule_fails(v);
        break_describe(d, v, CLAIM_SEEN);
        if (verdict_doubts(v))
            diagnostic_make_possible(d, v);
        diagnostic_note(d, NOTE_HARM, "DRD saw no violation of Raft's properties follow from it in this run.");
    }
    diagnostic_finish_raft(d, v);
}

void rule_aside(struct diagnostic *d, const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    const char *link = v->is_after_failure ? " after this failure" : ", but DRD saw no link to this";
    diagnostic_note(d, NOTE_ASIDE, "rule %s %s broken%s (see RULE)", raft_classes[b->class].id,
                    raft_break_grade(v->model, b) == GRADE_SEEN ? "was" : "may have been",
                    v->is_rule_apart ? " in another test" : link);
}

static void rule_sections(struct doc *d, const struct explanation *x)
{
    if (!verdict_is_rule_under_faults(x->verdict)) {
        command_sections(d, x);
        return;
    }
    broken_rule_sections(d, x);
    doc_copy_extra(d, &x->failure, 0, x->failure.rows); /* The test's own result does not count. */
}

void summary_stop_at(struct summary *out, const struct verdict *v, const struct raft_witness *w)
{
    if (!w)
        return;
    text_copy(v->model->node[w->node].name, out->node, sizeof out->node);
    verdict_event(v, w, out->event, sizeof out->event);
}

/* The title of T15 speaks of a restart, but a running node can break that rule too. */
static const char *break_title(const struct raft_break *b)
{
    static const struct {
        const char *shape, *title;
    } running[] = {{"back", "a node's term went back"},
                   {"written", "a node's stored term went back"},
                   {"volatile", "a term used without being stored"},
                   {"carried", "a vote carried into another term"}};
    for (size_t i = 0; b->class == RAFT_T15 && i < sizeof running / sizeof *running; i++) {
        if (text_is(b->shape, running[i].shape))
            return running[i].title;
    }
    return raft_classes[b->class].title;
}

void break_summarize(struct summary *out, const struct verdict *v, const struct raft_break *b)
{
    text_copy(break_title(b), out->title, sizeof out->title);
    sentence_text(&b->says, out->cause, sizeof out->cause);
    snprintf(out->reference, sizeof out->reference, "%s, %s", raft_classes[b->class].id,
             raft_classes[b->class].reference);
    summary_stop_at(out, v, &b->at);
}

static void rule_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    (void)run;
    const struct raft_break *b = c->verdict.cause.rule_break;
    out->word = "rule";
    break_summarize(out, &c->verdict, b);
    snprintf(out->title, sizeof out->title, "%s%s", grade_prefix(raft_break_grade(c->model, b)), break_title(b));
    snprintf(out->story, sizeof out->story, "no violation of Raft was seen%s%s",
             *b->library ? "; the bug is in the library " : "", b->library);
}

const struct describer rule_describer = {
    .screen = rule_screen,
    .summary = rule_summary,
    .sections = rule_sections,
};
