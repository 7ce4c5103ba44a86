/* The sentences about two runs that the terminal and the report share. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "fingerprint/fingerprint.h"
#include "report/comparison.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"

#define PLAN_STEPS_SHOWN 3

static const char *time_text(const struct compared_run *r, uint64_t time, char out[TEXT_MAX])
{
    const uint64_t ms = compared_run_since(r, time) / 1000000;
    snprintf(out, TEXT_MAX, "%" PRIu64 ".%03" PRIu64 " s", ms / 1000, ms % 1000);
    return out;
}

/* Different bugs may fail one check with the same words. */
static bool has_same_fingerprint(const struct comparison *c)
{
    struct verdict_fingerprint f[2] = {0};
    for (int side = 0; side < 2; side++)
        verdict_fingerprint(&c->side[side].conclusion->verdict, &f[side]);
    return text_is(f[0].value, f[1].value);
}

char *comparison_end_text(const struct comparison *c, int side)
{
    const struct run_end *end = &c->side[side].end, *first = &c->side[0].end;
    const bool is_repeat = text_is(end->message, first->message) && text_is(end->place, first->place);
    if (side && *end->message && is_repeat && !c->ends_differ && has_same_fingerprint(c))
        return xasprintf("B %s in the same way.", end->verb);
    return xasprintf("%c %s%s%s%s%s", 'A' + side, end->verb, *end->place ? " at " : "", end->place,
                     *end->message ? ": " : ".", end->message);
}

char *comparison_rule_text(const struct comparison *c, int side)
{
    const struct raft_break *b = compared_run_break(&c->side[side]);
    if (!b)
        return NULL;
    const struct sentence renamed = verdict_short_sentence(&c->side[side].conclusion->verdict, &b->says);
    const struct raft_break *first = compared_run_break(&c->side[0]);
    const enum raft_grade grade = raft_break_grade(c->side[side].conclusion->model, b);
    const char *adverb = grade == GRADE_SEEN ? "" : "possibly ";
    if (side && first && first->class == b->class && raft_break_grade(c->side[0].conclusion->model, first) == grade)
        return xasprintf("B %sbreaks that rule too.", adverb);
    char says[SENTENCE_MAX];
    return xasprintf("%c %sbreaks a rule of Raft [%s]: %s", 'A' + side, adverb, raft_classes[b->class].id,
                     sentence_text(&renamed, says, sizeof says));
}

char *comparison_behind_text(const struct comparison *c, int side)
{
    const struct diff_run *r = &c->side[side].events;
    for (size_t node = 0; !c->problem && node < r->outside; node++) {
        const struct diff_event entry = {.node = (uint16_t)node, .kind = DIFF_APPEND};
        if (diff_event_is_wanted(&c->diff, r, &entry) && diff_is_only_behind(&c->diff, side, node))
            return xasprintf("Only in %c, %s ends behind: its log %s index %" PRIu64 ", and %" PRIu64 " is committed.",
                             'A' + side, diff_run_name(r, node),
                             diff_run_infers_log(r, node) ? "seems to end at" : "ends at", r->node[node].last,
                             diff_cluster_commit(r, node));
    }
    return NULL;
}

char *comparison_setup_text(const struct comparison *c)
{
    static const char *const builds[] = {[DIFF_BUILDS_UNKNOWN] = "",
                                         [DIFF_BUILDS_SAME] = " The build is the same.",
                                         [DIFF_BUILDS_DIFFER] = " The builds differ."};
    const struct diff_setup *s = &c->setup;
    const char *build = builds[s->builds];
    if (c->side[0].conclusion->verdict.autopsy || c->side[1].conclusion->verdict.autopsy)
        return NULL;
    if (!store_has(c->side[0].run.store, STORE_STREAMS) || !store_has(c->side[1].run.store, STORE_STREAMS))
        return xstrdup("A redacted run has no seed, so these runs may differ by chance.");
    if (s->are_twins)
        return xasprintf("The seed is the same (%" PRIu64 ").%s", s->seed[0], build);
    if (!s->is_simulated[0] && !s->is_simulated[1])
        return xasprintf("These are recordings, so their timing differs by chance.%s", build);
    if (s->is_resumed)
        return xasprintf(
            "These runs have the same beginning, since %s.%s",
            s->is_simulated[0] && s->is_simulated[1] ? "both resume one recording" : "one resumes the other", build);
    if (s->is_simulated[0] != s->is_simulated[1])
        return xasprintf("Only %c is simulated, so the timing differs by chance.%s", 'A' + s->is_simulated[1], build);
    if (s->is_renamed)
        return xasprintf("The seed is the same, but programs with different names get different random numbers.%s",
                         build);
    if (s->is_reseeded)
        return xasprintf("The seed is the same (%" PRIu64 "), but a plan changes later random numbers.%s", s->seed[0],
                         build);
    if (s->seed[0] == s->seed[1])
        return xasprintf("These runs get different random numbers, so their events differ by chance.%s", build);
    return xasprintf("These runs have different seeds (%" PRIu64 " and %" PRIu64
                     "), so their events differ by chance.%s",
                     s->seed[0], s->seed[1], build);
}

char *comparison_commit_text(const struct comparison *c)
{
    char a[COMMIT_SIZE], b[COMMIT_SIZE];
    commit_short(c->setup.commit[0], a);
    commit_short(c->setup.commit[1], b);
    if (*a && *b && diff_setup_commits_differ(&c->setup))
        return xasprintf("A ran at commit %s, and B at commit %s.", a, b);
    if (*a && *b)
        return c->setup.builds == DIFF_BUILDS_SAME ? NULL : xasprintf("Both ran at commit %s.", a);
    return *a || *b ? xasprintf("%c ran at commit %s.", *a ? 'A' : 'B', *a ? a : b) : NULL;
}

char *comparison_plan_text(const struct comparison *c, int side)
{
    const size_t count = c->setup.steps[side];
    if (!count)
        return NULL;

    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out, "Only %c's plan has", 'A' + side);
    if (count > PLAN_STEPS_SHOWN)
        fprintf(out, " %zu lines", count);
    for (size_t i = 0; i < MIN(count, PLAN_STEPS_SHOWN); i++) {
        const char *line = c->setup.step[side][i];
        fprintf(out, "%c %s", i ? ';' : ':', line);
        if (text_starts(line, "calm ")) /* Only drd shrink writes this line, so the user does not know it. */
            fputs(" (no message is late between these seconds)", out);
    }
    fputs(count > PLAN_STEPS_SHOWN ? "; ..." : "", out);
    fclose(out);
    return text;
}

char *comparison_input_text(const struct comparison *c, size_t index)
{
    char text[INPUTS_TEXT];
    if (index >= comparison_inputs_shown(c))
        return NULL;
    inputs_text(inputs_difference(c->inputs, index), (const char *const[]){"A", "B"}, text, sizeof text);
    return xasprintf("Inputs differ: %s", text);
}

char *comparison_environment_text(const struct comparison *c)
{
    const bool is_only_input = c->has_dropped_variables && !comparison_inputs_shown(c);
    return is_only_input ? xstrdup("Some variables differ, with no sign of an effect. drd diff -U 0 shows them.")
                         : NULL;
}

bool comparison_steps_read_alike(const struct comparison *c)
{
    char text[2][STEP_TEXT_SIZE];
    return c->twins.is_paired && text_is(step_text(&c->side[0].names, &c->twins.step[0], text[0]),
                                         step_text(&c->side[1].names, &c->twins.step[1], text[1]));
}

/* A unit test may make nodes and never start them. */
static bool has_only_idle_nodes(const struct comparison *c)
{
    for (const struct compared_run *r = c->side; r < c->side + 2; r++) {
        const struct raft_model *m = r->names.model;
        for (const struct raft_node *n = m->node; m->nodes && n < m->node + m->nodes; n++) {
            if (n->term || n->last || m->messages)
                return false;
        }
    }
    return !comparison_has_step(c);
}

char *comparison_event_text(const struct comparison *c, int side)
{
    const struct diff_item *item = c->twins.item[side];
    char words[STEP_TEXT_SIZE];
    if (!item)
        return NULL;
    diff_words(&c->side[side].events, diff_event(&c->diff, side, item), item->step, item->step, words, sizeof words);
    return xstrdup(words);
}

char *comparison_sequel_text(const struct comparison *c, int side)
{
    const struct twins *t = &c->twins;
    if (!t->is_paired || !t->sequels[side] || t->step[0].changes == t->step[1].changes)
        return NULL;

    const struct step_names *names = &c->side[side].names;
    char *text = NULL, name[STEP_NAME_SIZE], words[STEP_TEXT_SIZE];
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; i < t->sequels[side]; i++) {
        const struct raft_step *step = &t->sequel[side][i];
        fprintf(out, "%s %s %s", i ? "," : "then", step_name(names, step->node, &step->at, name),
                step_text(names, step, words));
    }
    fclose(out);
    return text;
}

static char *divergence_text(const struct comparison *c)
{
    const struct twins *t = &c->twins;
    const struct compared_run *r = &c->side[t->side];
    const struct raft_step *step = &t->step[t->side];
    const char *node = step_node_name(&r->names, step->node);
    char time[TEXT_MAX];
    time_text(r, step->at.time, time);
    if (t->grade == TWINS_ORDER)
        return xasprintf("From %s on, the nodes take their steps in a different order.", time);
    if (t->item[t->side] && !t->is_paired) {
        char *event = comparison_event_text(c, t->side);
        char *text = xasprintf("The runs diverge at %s: in %c, %s %s.", time, 'A' + t->side, node, event);
        free(event);
        return text;
    }
    if (t->has_same_input)
        return xasprintf("The runs diverge at %s: %s reacts differently to the same message.", time, node);
    if (t->is_paired)
        return xasprintf("The runs diverge at %s: %s takes different steps.", time, node);
    return xasprintf("The runs diverge at %s: only in %c, %s takes this step.", time, 'A' + t->side, node);
}

static char *agreement_text(const struct comparison *c)
{
    const struct twins *t = &c->twins;
    char text[TEXT_MAX];
    if (c->ended_first >= 0) {
        const struct compared_run *r = &c->side[c->ended_first];
        const bool fails = c->ends_differ && r->end.time;
        return xasprintf("DRD saw no difference in Raft's steps%s before %c %s, at %s.",
                         t->is_reordered ? ", apart from their order," : "", 'A' + c->ended_first,
                         fails ? "failed" : "ended", time_text(r, fails ? r->end.time : r->conclusion->end, text));
    }
    if (c->diff.first.any && !c->ends_differ)
        return xstrdup("No step of Raft stands out, but other events differ.");
    if (t->grade == TWINS_ORDER)
        return xasprintf(
            "From %s on, some messages and their order differ, but not the nodes' elections, logs or commits.",
            time_text(&c->side[t->side], t->step[t->side].at.time, text));
    const uint64_t steps = MIN(t->steps[0], t->steps[1]);
    return xasprintf("DRD saw no difference in %s%s step%s of Raft%s.", steps > TWINS_STEPS_MAX ? "the first " : "",
                     text_count(MIN(steps, TWINS_STEPS_MAX), text, sizeof text), text_plural(steps),
                     t->steps[0] == t->steps[1] ? "" : ", apart from their number");
}

static char *shift_text(const struct comparison *c)
{
    const struct twins *t = &c->twins;
    const struct compared_run *r = &c->side[t->side];
    const struct raft_step *step = &t->step[t->side];
    char time[TEXT_MAX], name[STEP_NAME_SIZE];
    return xasprintf("Their steps differ from %s on (%s in %c). A shift in timing or in random numbers can explain "
                     "that, so DRD marks no step.",
                     time_text(r, step->at.time, time), step_name(&r->names, step->node, &step->at, name),
                     'A' + t->side);
}

char *comparison_raft_text(const struct comparison *c)
{
    if (!c->has_raft)
        return xstrdup("No Raft was read in these runs, so no steps were compared.");
    if (c->problem)
        return xasprintf("The steps of these runs cannot be compared: %s.", c->problem_words);
    if (has_only_idle_nodes(c))
        return xstrdup("No Raft was read in these runs: no node showed a term, an entry or a message.");
    if (c->twins.compared == OVERLAP_NOTHING)
        return xstrdup("DRD read these runs in different ways, so it did not compare their steps.");
    if (c->setup.are_twins && c->differ_by_chance)
        return shift_text(c);
    if (c->setup.are_twins)
        return comparison_has_step(c) ? divergence_text(c) : agreement_text(c);
    return c->diff.first.any ? NULL : xstrdup("Their Raft events have no difference that matters.");
}

char *comparison_timing_text(const struct comparison *c)
{
    const struct twins *t = &c->twins;
    const struct raft_step *step = &t->step[t->side];
    char time[TEXT_MAX];
    if (c->differ_by_chance)
        return NULL;
    if (c->ended_first == !t->side) {
        const struct step_names *n = &c->side[t->side].names;
        char name[STEP_NAME_SIZE], text[STEP_TEXT_SIZE];
        return xasprintf("Only %c goes on: %s %s", 'A' + t->side, step_name(n, step->node, &step->at, name),
                         step_text(n, step, text));
    }
    if (!comparison_has_step(c))
        return t->delay
                   ? xasprintf("B takes some steps up to %s %s than A.",
                               text_short_duration((uint64_t)llabs(t->delay), time), t->delay > 0 ? "later" : "earlier")
                   : NULL;
    if (t->is_reordered)
        return xasprintf(t->has_same_input ? "Other steps already differ at %s, but timing may explain those."
                                           : "The order of steps already differs at %s, so timing may explain this.",
                         time_text(&c->side[t->side], step->at.time - t->reordered, time));
    if (step->kind == STEP_TIMER && !t->is_paired && !c->setup.steps[0] && !c->setup.steps[1])
        return xstrdup("No message began this step, so timing or a random number may explain it.");
    for (int side = 0; side < 2 && t->is_paired; side++) {
        if (t->is_last[side] && c->side[side].end.kind == RUN_END_FAILED)
            return xasprintf("This is the last step before %c failed, so DRD may have missed its end.", 'A' + side);
    }
    /* The builds may be many commits apart. A broken rule has a sentence of its own. */
    const bool has_rule = compared_run_break(&c->side[0]) || compared_run_break(&c->side[1]);
    if (c->ends_differ && c->setup.builds == DIFF_BUILDS_DIFFER && !has_rule)
        return xstrdup("DRD has not checked that this difference decides the outcome.");
    return NULL;
}

static char *kinds_text(uint32_t kinds)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fputs("These kinds of events were read in only one run, and not compared:", out);
    for (int i = 0; i < DIFF_KINDS; i++) {
        if (kinds >> i & 1)
            fprintf(out, " %s%c", diff_kind_names[i], kinds >> (i + 1) ? ',' : '.');
    }
    fclose(out);
    return text;
}

char *comparison_unread_text(const struct comparison *c)
{
    const bool has_messages[2] = {c->side[0].events.messages != 0, c->side[1].events.messages != 0};
    if (c->problem || has_only_idle_nodes(c))
        return NULL;
    if (has_messages[0] != has_messages[1])
        return xasprintf("DRD saw no messages in %c, so some differences may be only in what it saw.",
                         'A' + has_messages[0]);
    if (c->twins.compared == OVERLAP_MESSAGES)
        return xstrdup("DRD read the nodes' state in different ways, so it compared only the messages of steps.");
    if (c->unread)
        return kinds_text(c->unread);
    if (c->differ_by_chance)
        return NULL;
    if (!has_messages[0])
        return xstrdup("DRD saw no messages, so it compared only changes of state.");

    /* A missing apply shows only in what the test does next. */
    const bool has_applies = (c->side[0].events.kinds | c->side[1].events.kinds) >> DIFF_APPLY & 1;
    return c->ends_differ && !has_applies && !c->twins.is_paired
               ? xstrdup("DRD saw no applies, so they may differ earlier.")
               : NULL;
}

char *comparison_inferred_text(const struct comparison *c)
{
    if (c->problem || !c->has_raft || !diff_has_unseen_log(&c->diff))
        return NULL;
    return xstrdup("DRD inferred logs from messages, so it may have missed differences in them.");
}
