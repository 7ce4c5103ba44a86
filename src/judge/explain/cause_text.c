/* Cause, chain and other breaks of rules, for people. */
#include <string.h>

#include "explain/explain.h"
#include "explain/inside.h"
#include "explain/names.h"
#include "util/text.h"

#define BREAKS_SHOWN 6

static void print_class(const struct verdict *v, const struct raft_break *b, FILE *out)
{
    char event[RAFT_NODE_NAME + 32], text[SENTENCE_MAX];
    verdict_event(v, &b->at, event, sizeof event);
    text_plain(sentence_text(&b->says, text, sizeof text), out);
    fprintf(out, "   %s   [%s, %s]\n", event, raft_classes[b->class].id, raft_classes[b->class].reference);
}

#define STEP 17 /* columns of a step before its text: number and event */

/* The length of the piece of `text` that fits into so many columns, broken at a blank if there is one. */
static size_t piece_length(const char *text, size_t width)
{
    size_t length = strlen(text), last = 0;
    if (length <= width)
        return length;
    for (size_t i = 0; i <= width; i++)
        last = text[i] == ' ' ? i : last;
    return last ? last : width ? width : 1;
}

/* The text of a step in lines, each beside its piece of the drawing. */
static void print_pieces(const struct verdict *v, const struct verdict_style *style, size_t step, const char *text,
                         FILE *out)
{
    const struct verdict_beside *b = v->beside;
    size_t width = b->width > STEP ? b->width - STEP : 1;
    for (size_t n; *(text += strspn(text, " ")); text += n) {
        char piece[SENTENCE_MAX];
        n = piece_length(text, width);
        snprintf(piece, sizeof piece, "%.*s", (int)n, text);
        text_plain(piece, out);
        fputc('\n', out);
        if (!text[n])
            break;
        verdict_label(SECTION_CONTINUED, style, out);
        b->step(b->context, step, true, out);
        fprintf(out, "%*s", STEP, "");
    }
}

static enum section print_heads(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    const struct verdict_beside *b = v->beside;
    for (size_t i = 0; b && i < b->heads; i++) {
        verdict_label(i ? SECTION_CONTINUED : SECTION_CHAIN, style, out);
        b->head(b->context, i, out);
        fputc('\n', out);
    }
    return b && b->heads ? SECTION_CONTINUED : SECTION_CHAIN;
}

/* The step that the others lead to, or come from. */
static bool is_cause(const struct verdict *v, const struct chain_step *step)
{
    const struct raft_witness *at = &v->cause.rule_break->at;
    return v->cause.steps > 1 && step->at.process == at->process && step->at.sequence == at->sequence && step->at.part == at->part;
}

/* The event says who acts, unless the node shares its process. A fault inside the process is an act of DRD. */
static void step_text(const struct verdict *v, const struct chain_step *step, char text[SENTENCE_MAX])
{
    const char *node = v->model->node[step->at.node].name;
    const struct store_process *p = store_process_find(v->process, v->processes, step->at.process);
    const bool is_shared = p && strcmp(p->node, node) != 0 && strchr(node, '/');
    if (!is_shared || inside_begins_at(v->inside, step->at.process, step->at.sequence)) {
        sentence_predicate(&step->says, node, text, SENTENCE_MAX);
        return;
    }

    struct sentence whole = {0};
    if (!sentence_is_of(&step->says, node))
        sentence_say(&whole, "{} ", say_node(node));
    sentence_say(&whole, "{}", say_sentence(&step->says));
    sentence_text(&whole, text, SENTENCE_MAX);
}

/* A terminal has no room for long names. The event is named after its node, and so says who acts. */
static void step_short_text(const struct verdict *v, const struct chain_step *step, char text[SENTENCE_MAX])
{
    const struct sentence says = verdict_short_sentence(v, &step->says);
    sentence_predicate(&says, verdict_short_name(v, v->model->node[step->at.node].name), text, SENTENCE_MAX);
}

void verdict_chain_print(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    enum section section = v->cause.steps ? print_heads(v, style, out) : SECTION_CONTINUED;
    for (size_t i = 0; i < v->cause.steps; i++, section = SECTION_CONTINUED) {
        const struct chain_step *step = &v->cause.step[i];
        char event[RAFT_NODE_NAME + 32], text[SENTENCE_MAX];
        if (style->width || v->beside) {
            verdict_short_event(v, &step->at, event, sizeof event);
            step_short_text(v, step, text);
        } else {
            verdict_event(v, &step->at, event, sizeof event);
            step_text(v, step, text);
        }
        verdict_label(section, style, out);
        if (v->beside)
            v->beside->step(v->beside->context, i, false, out);
        fprintf(out, "%-2zu%c %-12s ", i + 1, is_cause(v, step) ? '>' : ' ', event);
        if (v->beside) {
            print_pieces(v, style, i, text, out);
            continue;
        }
        text_plain(text, out);
        fputc('\n', out);
    }
}

void verdict_cause_print(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    const struct raft_break *b = v->cause.rule_break;
    verdict_label(v->finding || v->cause.explains_crash ? SECTION_CAUSE : SECTION_RULE, style, out);
    if (!b && v->finding && v->finding->is_from_start) {
        fprintf(out, "unknown: it happened before the recording began\n");
        return;
    }
    const bool is_only_possible = cause_is_only_possible(&v->cause, v->finding);
    if (!b || is_only_possible)
        fprintf(out, "unknown: DRD saw no rule violation that leads to this\n");
    if (!b)
        return;
    if (is_only_possible)
        verdict_label(SECTION_POSSIBLE, style, out);
    else if (v->cause.certainty == CERTAINTY_LIKELY)
        fprintf(out, "%slikely:%s ", style->warn, style->plain);
    if (v->cause.certainty == CERTAINTY_PROVED)
        fprintf(out, "%sproved:%s ", style->good, style->plain);
    print_class(v, b, out);
    verdict_label(SECTION_CONTINUED, style, out);
    fprintf(out, "%s%s%s\n", style->faint, raft_classes[b->class].rule, style->plain);
    if (!sentence_is_empty(&v->cause.settle)) {
        char settle[SENTENCE_MAX];
        verdict_label(SECTION_CONTINUED, style, out);
        fputs("not certain: ", out);
        text_plain(sentence_text(&v->cause.settle, settle, sizeof settle), out);
        fputc('\n', out);
    }
}

void verdict_breaks_print(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    size_t shown = 0;
    for (size_t i = 0; i < v->model->breaks && shown < BREAKS_SHOWN; i++) {
        const struct raft_break *b = &v->model->rule_break[i];
        if (b == v->cause.rule_break)
            continue;
        verdict_label(shown++ ? SECTION_CONTINUED : SECTION_ALSO_SEEN, style, out);
        print_class(v, b, out);
    }
    if (v->model->breaks > shown + (v->cause.rule_break != NULL)) {
        verdict_label(SECTION_CONTINUED, style, out);
        fprintf(out, "and more (drd explain --json)\n");
    }
}
