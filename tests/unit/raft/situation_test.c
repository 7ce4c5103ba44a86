/* The situations of rules: when they come up, when they do not, and in which state a break happened. */
#include <string.h>

#include "drd/drd.h"
#include "lib/breaks.h"

static int setup(void **state)
{
    return breaks_setup(state, 3);
}

static unsigned decided(const struct facts *f, enum situation_kind kind)
{
    return f->model->situations.decided[kind];
}

static void pass(struct facts *f, const struct raft_message *m, unsigned from, unsigned to)
{
    facts_tell(f, from, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = m});
    facts_tell(f, to, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = m});
}

static void ask(struct facts *f, unsigned from, unsigned to, uint64_t term, uint64_t last, uint64_t last_term)
{
    struct raft_message m = facts_message(RAFT_REQUEST_VOTE, from, to, term);
    m.prev_index = last;
    m.prev_term = last_term;
    pass(f, &m, from, to);
}

static void answer(struct facts *f, unsigned from, unsigned to, uint64_t term, bool is_granted)
{
    struct raft_message m = facts_message(RAFT_REQUEST_VOTE_RESULT, from, to, term);
    m.success = is_granted;
    pass(f, &m, from, to);
}

static void stand(struct facts *f, unsigned node, uint64_t term)
{
    facts_state(f, node, RAFT_FACT_TERM, 0, term);
    facts_role(f, node, term, DRD_CANDIDATE);
}

static void vote_state(struct facts *f, unsigned node, uint64_t term, const char *candidate)
{
    struct raft_fact fact = {.kind = RAFT_FACT_VOTE, .term = term};
    strcpy(fact.peer, candidate);
    facts_tell(f, node, &fact);
}

static void test_a_calm_cluster_meets_no_rare_situation(void **state)
{
    static const enum situation_kind rare[] = {SITUATION_BEHIND,   SITUATION_RIVAL,    SITUATION_OLD_TERM,
                                               SITUATION_EARLIER,  SITUATION_CONFLICT, SITUATION_TAIL,
                                               SITUATION_MISMATCH, SITUATION_REPLY,    SITUATION_RESTART};
    struct facts *f = *state;
    moves_lead(f);
    for (size_t i = 0; i < sizeof rare / sizeof *rare; i++)
        assert_int_equal(decided(f, rare[i]), 0);
}

static void test_a_short_log_counts_when_the_voter_answers_in_its_term(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    ask(f, 2, 1, 3, 1, 1);
    answer(f, 1, 2, 2, false); /* It disregards the request. */
    assert_int_equal(decided(f, SITUATION_BEHIND), 0);
    ask(f, 2, 1, 4, 1, 1);
    answer(f, 1, 2, 4, false);
    assert_int_not_equal(decided(f, SITUATION_BEHIND), 0);
}

static void test_a_voter_with_two_reasons_to_refuse_shows_neither(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    ask(f, 1, 0, 3, 3, 2);
    ask(f, 2, 1, 3, 1, 1);
    answer(f, 1, 2, 3, false);
    assert_int_equal(decided(f, SITUATION_BEHIND) | decided(f, SITUATION_RIVAL), 0);
}

static void test_a_break_has_the_state_of_its_decision(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    ask(f, 2, 1, 3, 1, 1);
    answer(f, 1, 2, 3, false);
    const struct situations refusal = f->model->situations;
    ask(f, 2, 1, 4, 9, 1); /* older, but longer */
    answer(f, 1, 2, 4, true);

    const struct raft_break *b = break_find(f, RAFT_T04);
    assert_int_equal(b->situation.kind, SITUATION_BEHIND);
    assert_true(situation_is_met(&f->model->situations, b->situation));
    assert_false(situation_is_met(&refusal, b->situation));
}

static void test_a_second_candidate_is_a_rival(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    assert_int_equal(decided(f, SITUATION_RIVAL), 0);
    ask(f, 2, 1, 2, 1, 1);
    assert_int_not_equal(decided(f, SITUATION_RIVAL), 0);
}

static void test_an_earlier_entry_counts_only_without_one_of_the_leader(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    facts_append(f, 0, true, 3, 2, "b");
    moves_elect(f, 0, 4, 3, 2, "1");
    facts_append(f, 0, true, 4, 4, "c");
    moves_replicate(f, 0, 1, 4, 1, 1, ENTRIES(E(2, "a")), 1);
    assert_int_not_equal(decided(f, SITUATION_EARLIER), 0);

    f->model->situations = (struct situations){0};
    moves_replicate(f, 0, 1, 4, 2, 2, ENTRIES(E(2, "b"), E(4, "c")), 1);
    assert_int_equal(decided(f, SITUATION_EARLIER), 0);
}

static void test_state_shows_a_request_by_the_adopted_term(void **state)
{
    struct facts *f = *state;
    facts_append(f, 1, false, 2, 1, "a");
    stand(f, 2, 2);
    assert_int_equal(decided(f, SITUATION_BEHIND), 0); /* The candidate may be partitioned. */
    stand(f, 1, 2);
    assert_int_equal(decided(f, SITUATION_BEHIND), 0);
    facts_role(f, 1, 2, DRD_FOLLOWER);
    facts_state(f, 1, RAFT_FACT_TERM, 0, 3);
    stand(f, 2, 4);
    facts_state(f, 1, RAFT_FACT_TERM, 0, 4);
    assert_int_not_equal(decided(f, SITUATION_BEHIND), 0);
}

static void test_state_shows_a_rival_when_it_yields(void **state)
{
    struct facts *f = *state;
    stand(f, 0, 2);
    stand(f, 2, 2);
    vote_state(f, 1, 2, "0");
    facts_role(f, 0, 2, DRD_LEADER);
    assert_int_equal(decided(f, SITUATION_RIVAL), 0);
    facts_role(f, 2, 2, DRD_FOLLOWER);
    assert_int_not_equal(decided(f, SITUATION_RIVAL), 0);
}

static void test_a_shape_wins_over_its_class(void **state)
{
    (void)state;
    assert_int_equal(situation_of_break(&(struct raft_break){RAFT_T01, .shape = "second"}), SITUATION_RIVAL);
    assert_int_equal(situation_of_break(&(struct raft_break){RAFT_T01, .shape = "cleared"}), SITUATION_LOST);
    assert_int_equal(situation_of_break(&(struct raft_break){RAFT_T24, .shape = "outcome"}), SITUATION_NONE);
    assert_int_equal(situation_of_break(&(struct raft_break){RAFT_T06, .shape = "old"}), SITUATION_NONE);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, facts_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_a_calm_cluster_meets_no_rare_situation),
        TEST(test_a_short_log_counts_when_the_voter_answers_in_its_term),
        TEST(test_a_voter_with_two_reasons_to_refuse_shows_neither),
        TEST(test_a_break_has_the_state_of_its_decision),
        TEST(test_a_second_candidate_is_a_rival),
        TEST(test_an_earlier_entry_counts_only_without_one_of_the_leader),
        TEST(test_state_shows_a_request_by_the_adopted_term),
        TEST(test_state_shows_a_rival_when_it_yields),
        TEST(test_a_shape_wins_over_its_class),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
