/* From a violation back to its cause: which break of a rule it depends on, which it does not, and the steps between. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "answer/answer.h"
#include "cause/cause.h"
#include "cause/safety.h"
#include "fingerprint/aliases.h"
#include "lib/breaks.h"
#include "raft/parts.h"
#include "sections/raft.h"
#include "verdict/verdict.h"

static int setup(void **state)
{
    return breaks_setup(state, 3);
}

static uint64_t cut(struct facts *f, unsigned node, const char *peers)
{
    struct raft_fact fact = {.kind = RAFT_FACT_FAULT, .text = "cut"};
    snprintf(fact.peer, sizeof fact.peer, "%s", peers);
    facts_tell(f, node, &fact);
    return f->sequence[node];
}

/* --- Figure 8 of the paper --- */

/* Two leaders that got no further than their own logs. */
static void two_leaders(struct facts *f)
{
    moves_elect(f, 0, 2, 1, 1, "2");
    moves_heartbeat(f, 0, 2, 2, 1, 1, 1);
    facts_append(f, 0, true, 2, 2, "A");
    cut(f, 0, "s2");
    moves_elect(f, 1, 3, 1, 1, "2");
    moves_heartbeat(f, 1, 2, 3, 1, 1, 1);
    facts_append(f, 1, true, 2, 3, "B");
    cut(f, 1, "s2");
}

/* s0 leads again and commits what it had; returns the event at which it was told that s2 has it, too. */
static uint64_t the_first_commits(struct facts *f)
{
    moves_elect(f, 0, 4, 2, 2, "2");
    uint64_t told = moves_replicate(f, 0, 2, 4, 1, 1, ENTRIES(E(2, "A")), 1);
    facts_sent(f, 0, 2, 4, 2, 2, HEARTBEAT, 2);
    return told;
}

/* s1 leads, and rightly replaces it. */
static void the_second_replaces(struct facts *f)
{
    cut(f, 0, "s2");
    moves_elect(f, 1, 5, 2, 3, "2");
    facts_append(f, 1, true, 3, 5, "C");
    moves_replicate(f, 1, 2, 5, 1, 1, ENTRIES(E(3, "B"), E(5, "C")), 1);
    moves_heartbeat(f, 1, 2, 5, 3, 5, 3);
}

static uint64_t figure_8(struct facts *f)
{
    two_leaders(f);
    uint64_t told = the_first_commits(f);
    the_second_replaces(f);
    return told;
}

/* These tests read no gap, so the verdict owns nothing. */
static void verdict_make(struct verdict *v, const struct facts *f)
{
    verdict_init(v, f->model, NULL, 0, "complete");
    verdict_record_fini(v);
}

static void explain(struct facts *f, struct verdict *v)
{
    raft_model_finish(f->model);
    verdict_make(v, f);
    assert_int_equal(v->status, VERDICT_VIOLATED);
    assert_non_null(v->finding);
    assert_int_equal(v->finding->property, RAFT_STATE_MACHINE_SAFETY);
    assert_int_equal(v->finding->index, 2);
}

/* In the order of the events; no event twice; the cause and the violation among them. */
static void assert_chain(const struct verdict *v)
{
    const struct cause *c = &v->cause;
    bool cause = false, violation = false;
    assert_in_range(c->steps, 3, CHAIN_STEPS);
    for (size_t i = 0; i < c->steps; i++) {
        const struct raft_witness *at = &c->step[i].at;
        assert_false(sentence_is_empty(&c->step[i].says));
        cause |= at->order == c->rule_break->at.order;
        violation |= at->order == v->finding->side[1].witness[0].order;
        for (size_t j = 0; j < i; j++)
            assert_false(c->step[j].at.process == at->process && c->step[j].at.sequence == at->sequence);
        assert_true(!i || c->step[i - 1].at.order <= at->order);
    }
    assert_true(cause);
    assert_true(violation);
}

static void assert_cause(const struct verdict *v, enum raft_class class, unsigned node, uint64_t sequence, enum certainty certainty)
{
    if (!v->cause.rule_break)
        fail_msg("no cause");
    assert_string_equal(raft_classes[v->cause.rule_break->class].id, raft_classes[class].id);
    assert_int_equal(v->cause.rule_break->at.node, node);
    assert_int_equal(v->cause.rule_break->at.sequence, sequence);
    assert_int_equal(v->cause.certainty, certainty);
    assert_int_equal(v->cause.evidence, CLAIM_SEEN);
    assert_chain(v);
}

static bool step_says(const struct cause *c, const char *node, const struct raft_model *m, const char *words)
{
    for (size_t i = 0; i < c->steps; i++) {
        if (strcmp(m->node[c->step[i].at.node].name, node) == 0 && strstr(said(&c->step[i].says), words))
            return true;
    }
    return false;
}

static void counted_an_earlier_term(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    uint64_t told = figure_8(f);
    explain(f, &v);
    assert_cause(&v, RAFT_T07, 0, told, CERTAINTY_KNOWN);
    assert_true(step_says(&v.cause, "s0", f->model, "\"A\" at index 2 (term 2)"));
    assert_true(step_says(&v.cause, "s1", f->model, "\"B\" at index 2 (term 3)"));
    assert_true(step_says(&v.cause, "s0", f->model, "is partitioned from s2"));
    assert_true(step_says(&v.cause, "s1", f->model, "becomes candidate of term 5"));
}

static void a_transfer_is_no_timeout(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    two_leaders(f);
    the_first_commits(f);
    const struct raft_message transfer = facts_message(RAFT_TIMEOUT_NOW, 0, 1, 4);
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &transfer});
    the_second_replaces(f);
    explain(f, &v);
    assert_true(step_says(&v.cause, "s1", f->model, "becomes candidate of term 5 in a leadership transfer"));
    for (const struct chain_step *step = v.cause.step; step < v.cause.step + v.cause.steps; step++) {
        const char *words = said(&step->says);
        assert_int_equal(step->timer, strstr(words, "becomes candidate") && !strstr(words, "term 5"));
    }
}

/* --- which of several --- */

static bool also_seen(const struct facts *f, enum raft_class class, const struct verdict *v)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    static const struct verdict_style plain = {.strong = "", .bad = "", .good = "", .warn = "", .faint = "", .plain = ""};
    explanation_print(&(struct explanation){v, .run = "run"}, NULL, false, &plain, out);
    fclose(out);
    const char *also = strstr(text, "RULE");
    bool is_said = also && strstr(also, said(&break_find(f, class)->says));
    free(text);
    return is_said;
}

/* Nothing of the violation depends on what a leader sends once too often. */
static void an_unrelated_one_before(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    moves_elect(f, 0, 2, 1, 1, "2");
    moves_replicate(f, 0, 2, 2, 1, 1, HEARTBEAT, 1);
    facts_answer(f, 1, 0, 2, true, 1);
    facts_sent(f, 0, 2, 2, 0, 0, ENTRIES(E(1, "boot")), 1);
    assert_non_null(break_find(f, RAFT_T13));
    uint64_t told = figure_8(f);
    explain(f, &v);
    assert_cause(&v, RAFT_T07, 0, told, CERTAINTY_KNOWN);
    assert_true(also_seen(f, RAFT_T13, &v));
}

/* s2 acknowledges before its write is durable; then it is, and nothing was lost. */
static void a_healed_one_before(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .written = true, .entry = {.index = 2, .term = 2, .type = 'c'}};
    two_leaders(f);
    moves_elect(f, 0, 4, 2, 2, "2");
    facts_sent(f, 0, 2, 4, 1, 1, ENTRIES(E(2, "A")), 1);
    facts_received(f, 0, 2, 4, 1, 1, ENTRIES(E(2, "A")), 1);
    facts_tell(f, 2, &fact);
    facts_answer(f, 2, 0, 4, true, 2);
    uint64_t told = f->sequence[0];
    fact.written = false;
    fact.durable = fact.again = true;
    facts_tell(f, 2, &fact);
    assert_non_null(break_find(f, RAFT_T05));
    assert_int_not_equal(break_find(f, RAFT_T05)->healed.how, RAFT_HOW_NONE);
    facts_sent(f, 0, 2, 4, 2, 2, HEARTBEAT, 2);
    the_second_replaces(f);
    explain(f, &v);
    assert_cause(&v, RAFT_T07, 0, told, CERTAINTY_KNOWN);
    assert_true(also_seen(f, RAFT_T05, &v));
}

/* s2 has an entry of term 3, and votes for s0, which has none later than of term 2: else it could not have been leader in
 * term 4, and committed nothing. */
static void the_earliest_of_two(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    two_leaders(f);
    moves_replicate(f, 1, 2, 3, 1, 1, ENTRIES(E(3, "B")), 1);
    moves_elect(f, 0, 4, 2, 2, "2");
    uint64_t voted = f->sequence[2];
    assert_non_null(break_find(f, RAFT_T04));
    moves_replicate(f, 0, 2, 4, 1, 1, ENTRIES(E(2, "A")), 1);
    facts_sent(f, 0, 2, 4, 2, 2, HEARTBEAT, 2);
    the_second_replaces(f);
    assert_non_null(break_find(f, RAFT_T07));
    explain(f, &v);
    assert_cause(&v, RAFT_T04, 2, voted, CERTAINTY_KNOWN);
    assert_true(also_seen(f, RAFT_T07, &v));
}

/* What comes after the violation cannot have made it. */
static void one_after_it(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    uint64_t told = figure_8(f);
    facts_vote(f, 2, 0, 9);
    facts_vote(f, 2, 1, 9);
    assert_non_null(break_find(f, RAFT_T01));
    explain(f, &v);
    assert_cause(&v, RAFT_T07, 0, told, CERTAINTY_KNOWN);
}

/* A mistake in an election of a term that the entries have nothing to do with. */
static void one_of_another_term(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    moves_elect(f, 0, 1, 1, 1, "2");
    moves_elect(f, 1, 1, 1, 1, "2");
    assert_non_null(break_find(f, RAFT_T01));
    uint64_t told = figure_8(f);
    explain(f, &v);
    assert_cause(&v, RAFT_T07, 0, told, CERTAINTY_KNOWN);
    assert_true(also_seen(f, RAFT_T01, &v));
}

/* s2 stands in a term in which it has voted, and nobody votes for it: what made two leaders is that it votes once more. */
static void a_vote_that_elected_nobody(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    struct raft_message request = facts_message(RAFT_REQUEST_VOTE, 2, 1, 2);
    request.prev_index = request.prev_term = 1;
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &request});
    assert_non_null(break_find(f, RAFT_T01));
    assert_int_equal(break_find(f, RAFT_T01)->at.sequence, f->sequence[2]);
    moves_elect(f, 1, 2, 1, 1, "2");
    uint64_t voted = f->sequence[2];
    moves_heartbeat(f, 0, 2, 2, 1, 1, 1);
    moves_heartbeat(f, 1, 2, 2, 1, 1, 1);
    raft_model_finish(f->model);
    verdict_make(&v, f);
    assert_int_equal(v.finding->property, RAFT_ELECTION_SAFETY);
    assert_cause(&v, RAFT_T01, 2, voted, CERTAINTY_KNOWN);
}

/* s2 lost term 1, which was over before the first of the two entries was created. */
static void a_lost_term_long_before(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    struct raft_fact fact = {.process = f->process[2], .sequence = f->sequence[2]};
    struct step s = {f->model, &f->model->node[2], &f->model->cluster[0], &fact};
    assert_non_null(break_add(&s, RAFT_T15, RAFT_SPOILS_TERM, 1, 0, ""));
    uint64_t told = figure_8(f);
    explain(f, &v);
    assert_cause(&v, RAFT_T07, 0, told, CERTAINTY_KNOWN);
}

/* The same lost term, and no other broken rule. */
static void a_break_without_a_link_is_only_possible(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    struct raft_fact fact = {.process = f->process[2], .sequence = f->sequence[2]};
    struct step s = {f->model, &f->model->node[2], &f->model->cluster[0], &fact};
    break_text(break_add(&s, RAFT_T15, RAFT_SPOILS_TERM, 1, 0, ""), "lost", "s2 lost its term");
    facts_append(f, 0, false, 2, 2, "A");
    facts_apply(f, 0, 2, 2, 0);
    facts_append(f, 1, false, 2, 4, "B");
    facts_apply(f, 1, 2, 4, 0);
    explain(f, &v);
    assert_true(cause_is_only_possible(&v.cause, v.finding));

    char text[1024] = "";
    FILE *out = fmemopen(text, sizeof text - 1, "w");
    struct doc d = {0};
    cause_section(&d, &(struct explanation){.verdict = &v});
    doc_text(&d, &(struct verdict_style){"", "", "", "", "", "", .width = 0}, out);
    doc_fini(&d);
    fclose(out);
    assert_non_null(strstr(text, "CAUSE      unknown: "));
    assert_non_null(strstr(text, "\nRULE       s2 lost its term"));

    char json[16384] = "";
    struct json_writer j;
    out = fmemopen(json, sizeof json - 1, "w");
    jw_init(&j, out);
    explanation_json(&(struct explanation){&v, .run = "run"}, NULL, &j);
    fclose(out);
    assert_non_null(strstr(json, "\"cause\":{\"class\":null"));
    assert_non_null(strstr(json, "\"possible_cause\":{\"class\":\"T15\""));
}

/* s2 restarts, reads its term and vote back, resets its file, and votes again. */
static void a_lost_term_explains_the_second_vote(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .term = 2, .peer = "0", .loaded = true};
    moves_elect(f, 0, 2, 1, 1, "2");
    moves_heartbeat(f, 0, 2, 2, 1, 1, 1);
    facts_restart(f, 2);
    facts_tell(f, 2, &vote);
    uint64_t reset = moves_state(f, 2, RAFT_FACT_TERM, true, 0, 0);
    moves_state(f, 2, RAFT_FACT_TERM, true, 0, 2);
    moves_elect(f, 1, 2, 1, 1, "2");
    moves_heartbeat(f, 1, 2, 2, 1, 1, 1);
    raft_model_finish(f->model);
    verdict_make(&v, f);
    assert_true(break_find(f, RAFT_T15)->harmless);
    assert_cause(&v, RAFT_T15, 2, reset, CERTAINTY_KNOWN);
}

static void two_classes_fit(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_append(f, 0, true, 2, 2, "A");
    facts_sent(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "A")), 1);
    facts_answer(f, 2, 0, 2, false, 1);
    uint64_t rejected = f->sequence[0];
    facts_sent(f, 0, 2, 2, 2, 2, HEARTBEAT, 2);
    moves_elect(f, 1, 3, 1, 1, "2");
    facts_append(f, 1, true, 2, 3, "B");
    moves_replicate(f, 1, 2, 3, 1, 1, ENTRIES(E(3, "B")), 1);
    moves_heartbeat(f, 1, 2, 3, 2, 3, 2);
    explain(f, &v);
    assert_cause(&v, RAFT_T12, 0, rejected, CERTAINTY_LIKELY);
    assert_non_null(strstr(said(&v.cause.settle), "T09 is also possible: "));
}

/* Before the rule for old terms existed, this run had no cause. A list of known failures may hold that fingerprint. */
static void a_new_cause_keeps_the_old_fingerprint(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    struct verdict_fingerprint alias, unknown;
    figure_8(f);
    explain(f, &v);
    assert_false(fingerprint_raft_alias(&v, &alias));

    for (size_t i = 0; i < f->model->breaks; i++) {
        f->model->rule_break[i].class = RAFT_T06;
        f->model->rule_break[i].shape = "old-term";
    }
    assert_true(fingerprint_raft_alias(&v, &alias));
    v.cause.rule_break = NULL;
    assert_true(fingerprint_raft(&v, &unknown));
    assert_string_equal(alias.value, unknown.value);
}

static void assert_alias_is_unexplained(struct facts *f, enum raft_class class)
{
    struct verdict v;
    struct verdict_fingerprint alias, unknown;
    raft_model_finish(f->model);
    verdict_make(&v, f);
    assert_int_equal(v.cause.evidence, CLAIM_SEEN);
    assert_int_equal(v.cause.rule_break->class, class);
    assert_true(fingerprint_raft_alias(&v, &alias));
    v.cause.rule_break = NULL;
    assert_true(fingerprint_raft(&v, &unknown));
    assert_string_equal(alias.value, unknown.value);
}

static void an_own_entry_keeps_the_old_fingerprint(void **state)
{
    struct facts *f = *state;
    facts_role(f, 0, 2, 2);
    facts_append(f, 2, false, 2, 2, "own");
    facts_append(f, 0, false, 2, 2, "A");
    assert_alias_is_unexplained(f, RAFT_T11);
}

static void a_kept_tail_keeps_the_old_fingerprint(void **state)
{
    struct facts *f = *state;
    facts_append(f, 2, false, 2, 2, "old");
    facts_append(f, 2, false, 3, 2, "older");
    moves_state(f, 2, RAFT_FACT_SNAPSHOT, false, 2, 4);
    facts_apply(f, 2, 3, 2, 0);
    assert_alias_is_unexplained(f, RAFT_T16);
}

/* The schedule decides whether a leader that stayed in office first appends or first sends. */
static void a_leader_that_stays_has_one_fingerprint(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    struct verdict_fingerprint stayed, appended, other;
    figure_8(f);
    explain(f, &v);
    struct raft_break b = *v.cause.rule_break;
    v.cause.rule_break = &b;
    b.class = RAFT_T06;
    b.shape = "stayed";
    assert_true(fingerprint_raft(&v, &stayed));
    b.shape = "appended";
    assert_true(fingerprint_raft(&v, &appended));
    b.shape = "led-on";
    assert_true(fingerprint_raft(&v, &other));
    assert_string_equal(stayed.value, appended.value);
    assert_string_not_equal(stayed.value, other.value);
}

/* --- the chain --- */

static const struct chain_step *step_at(const struct cause *c, const struct facts *f, unsigned node, uint64_t sequence)
{
    for (size_t i = 0; i < c->steps; i++) {
        if (c->step[i].at.process == f->process[node] && c->step[i].at.sequence == sequence)
            return &c->step[i];
    }
    return NULL;
}

/* What is cleaned up afterwards broke nothing. */
static void the_chain_ends_with_the_violation(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    figure_8(f);
    facts_sent(f, 1, 0, 5, 1, 1, ENTRIES(E(3, "B"), E(5, "C")), 3);
    facts_received(f, 1, 0, 5, 1, 1, ENTRIES(E(3, "B"), E(5, "C")), 3);
    facts_append(f, 0, true, 2, 3, "B");
    explain(f, &v);
    assert_null(step_at(&v.cause, f, 0, f->sequence[0]));
    assert_in_range(v.cause.step[v.cause.steps - 1].at.order, 0, v.finding->order);
}

/* Who forgot that it led a term is elected in it once more: the second time is the one that the story is about. */
static void a_term_led_in_two_lives(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    moves_elect(f, 0, 2, 1, 1, "1");
    moves_heartbeat(f, 0, 1, 2, 1, 1, 1);
    moves_elect(f, 2, 3, 1, 1, "1");
    facts_append(f, 2, true, 2, 3, "B");
    moves_replicate(f, 2, 1, 3, 1, 1, ENTRIES(E(3, "B")), 1);
    moves_heartbeat(f, 2, 1, 3, 2, 3, 2);
    facts_restart(f, 0);
    facts_restart(f, 1);
    uint64_t stood = f->sequence[0] + 1;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "A");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "A")), 1);
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
    explain(f, &v);
    const struct chain_step *step = step_at(&v.cause, f, 0, stood);
    assert_non_null(step);
    assert_string_equal(said(&step->says), "becomes candidate of term 2, elected by s1");
    size_t candidacies = 0;
    for (size_t i = 0; i < v.cause.steps; i++)
        candidacies += strstr(said(&v.cause.step[i].says), "candidate of term 2") != NULL;
    assert_int_equal(candidacies, 1);
}

/* --- what is not known --- */

static void nothing_was_seen_to_break(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    facts_append(f, 0, false, 2, 2, "A");
    facts_apply(f, 0, 2, 2, 0);
    facts_append(f, 1, false, 2, 4, "B");
    facts_apply(f, 1, 2, 4, 0);
    explain(f, &v);
    assert_null(v.cause.rule_break);
    assert_int_equal(v.cause.certainty, CERTAINTY_UNKNOWN);
    assert_int_equal(v.cause.steps, 0);
}

/* Somebody who is not recorded may have broken a rule before. */
static void a_member_that_is_not_recorded(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    struct raft_message refusal = facts_message(RAFT_REQUEST_VOTE_RESULT, 7, 0, 1);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &refusal});
    uint64_t told = figure_8(f);
    explain(f, &v);
    assert_cause(&v, RAFT_T07, 0, told, CERTAINTY_LIKELY);
    assert_string_equal(said(&v.cause.settle),
                        "the node with id \"7\" is not recorded: it may have broken a rule before that");
}

/* Without a violation the first break is told as what it is. */
static void a_break_that_hurt_nobody(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    moves_elect(f, 0, 2, 1, 1, "1");
    moves_replicate(f, 0, 1, 2, 1, 1, HEARTBEAT, 1);
    moves_heartbeat(f, 0, 1, 2, 1, 1, 1);
    facts_vote(f, 2, 1, 3);
    facts_vote(f, 2, 0, 3);
    raft_model_finish(f->model);
    verdict_make(&v, f);
    assert_null(v.finding);
    assert_non_null(v.cause.rule_break);
    assert_in_range(v.cause.steps, 1, CHAIN_STEPS);
}

/* One that takes nothing back is no news, unless a violation rests on it. */
static void harmless_by_itself(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_vote(f, 2, 1, 3);
    facts_vote(f, 2, 0, 3);
    raft_model_finish(f->model);
    assert_int_not_equal(f->model->breaks, 0);
    for (size_t i = 0; i < f->model->breaks; i++)
        f->model->rule_break[i].harmless = true;
    cause_drop_harmless(f->model);
    verdict_make(&v, f);
    assert_null(v.cause.rule_break);
}

static void harmless_until_it_was_relied_on(void **state)
{
    struct facts *f = *state;
    struct verdict v;
    uint64_t told = figure_8(f);
    for (size_t i = 0; i < f->model->breaks; i++)
        f->model->rule_break[i].harmless = true;
    cause_drop_harmless(f->model);
    explain(f, &v);
    assert_int_equal(v.cause.rule_break->class, RAFT_T07);
    assert_int_equal(v.cause.rule_break->at.sequence, told);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(counted_an_earlier_term), TEST(an_unrelated_one_before), TEST(a_healed_one_before), TEST(the_earliest_of_two),
        TEST(one_after_it), TEST(one_of_another_term), TEST(a_vote_that_elected_nobody), TEST(nothing_was_seen_to_break), TEST(a_member_that_is_not_recorded),
        TEST(a_break_that_hurt_nobody), TEST(harmless_by_itself), TEST(harmless_until_it_was_relied_on),
        TEST(the_chain_ends_with_the_violation), TEST(a_term_led_in_two_lives),
        TEST(a_lost_term_long_before),
        TEST(a_break_without_a_link_is_only_possible), TEST(two_classes_fit), TEST(a_lost_term_explains_the_second_vote),
        TEST(a_new_cause_keeps_the_old_fingerprint),
        TEST(an_own_entry_keeps_the_old_fingerprint),
        TEST(a_kept_tail_keeps_the_old_fingerprint),
        TEST(a_leader_that_stays_has_one_fingerprint), TEST(a_transfer_is_no_timeout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
