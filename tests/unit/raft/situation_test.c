/* The situations of rules: when they come up, when they do not, and in which state a break happened. */
#include <string.h>

#include "cause/cause.h"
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

static void decided_rightly(const struct facts *f, enum situation_kind kind)
{
    assert_int_not_equal(decided(f, kind), 0);
    breaks_none(f);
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

static void test_a_refusal_is_a_ballot_only_for_a_candidate(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    answer(f, 2, 0, 2, false); /* s0 leads already. */
    assert_int_equal(decided(f, SITUATION_BALLOT), 0);
    ask(f, 2, 1, 3, 1, 1);
    answer(f, 1, 2, 3, false);
    ask(f, 2, 1, 4, 1, 1);
    decided_rightly(f, SITUATION_BALLOT);
}

static void test_a_refusal_does_not_count_if_the_candidate_wins(void **state)
{
    struct facts *f = *state;
    ask(f, 0, 1, 2, 1, 1);
    answer(f, 1, 0, 2, false);
    answer(f, 2, 0, 2, true);
    facts_role(f, 0, 2, DRD_LEADER);
    ask(f, 0, 1, 3, 1, 1);
    assert_int_equal(decided(f, SITUATION_BALLOT), 0);
}

static void test_unchecked_messages_tell_a_late_vote_from_a_timeout(void **state)
{
    struct facts *f = *state;
    f->model->cluster[0].stated_dialect.unchecked_messages = true;
    stand(f, 0, 2);
    ask(f, 0, 1, 2, 1, 1);
    stand(f, 0, 3);
    assert_int_equal(decided(f, SITUATION_BALLOT), 0);
    answer(f, 2, 0, 3, false);
    stand(f, 0, 4);
    const unsigned refusal = decided(f, SITUATION_BALLOT);
    assert_int_not_equal(refusal, 0);
    answer(f, 1, 0, 2, true);
    stand(f, 0, 5);
    assert_int_not_equal(decided(f, SITUATION_BALLOT), refusal);
}

static void test_state_shows_a_lost_ballot_when_the_candidate_yields(void **state)
{
    struct facts *f = *state;
    stand(f, 0, 2);
    stand(f, 2, 2);
    vote_state(f, 1, 2, "0");
    facts_role(f, 0, 2, DRD_LEADER);
    assert_int_equal(decided(f, SITUATION_BALLOT), 0);
    facts_role(f, 2, 2, DRD_FOLLOWER);
    decided_rightly(f, SITUATION_BALLOT);
}

static void test_a_leader_without_votes_needs_a_ballot(void **state)
{
    struct facts *f = *state;
    for (unsigned node = 1; node < 3; node++) {
        stand(f, node, 2);
        vote_state(f, node, 2, node == 1 ? "1" : "2");
    }
    stand(f, 0, 2);
    vote_state(f, 0, 2, "0");
    facts_role(f, 0, 2, DRD_LEADER);
    raft_model_finish(f->model);
    assert_non_null(break_find(f, RAFT_T02));
    assert_int_equal(break_find(f, RAFT_T02)->situation.kind, SITUATION_BALLOT);
}

static void test_a_campaign_counts_when_a_voter_with_a_better_log_hears_it(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    const unsigned up_to_date = decided(f, SITUATION_CAMPAIGN);
    assert_int_not_equal(up_to_date, 0);
    struct raft_message lost = facts_message(RAFT_REQUEST_VOTE, 2, 1, 2);
    lost.prev_index = lost.prev_term = 1;
    facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &lost});
    assert_int_equal(decided(f, SITUATION_CAMPAIGN), up_to_date);

    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &lost});
    assert_int_not_equal(decided(f, SITUATION_CAMPAIGN), up_to_date);
    breaks_none(f);
}

static void test_a_wrong_request_without_harm_is_no_right_answer(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 2, "1"); /* Its last entry is of term 1. */
    const struct situation wrong = break_find(f, RAFT_T03)->situation;
    assert_int_equal(wrong.kind, SITUATION_CAMPAIGN);
    cause_drop_harmless(f->model);
    breaks_none(f);
    assert_true(situation_is_harmless(&f->model->situations, wrong));
    assert_false(situation_is_harmless(&f->model->situations, (struct situation){wrong.kind, (uint16_t)~wrong.states}));
}

static void test_a_request_for_votes_needs_a_stored_log_and_a_pre_vote_does_not(void **state)
{
    struct facts *f = *state;
    struct raft_message m = facts_message(RAFT_REQUEST_VOTE, 0, 1, 2);
    m.prev_index = m.prev_term = 1;
    m.pre_vote = true;
    pass(f, &m, 0, 1);
    assert_int_equal(decided(f, SITUATION_STORED) | decided(f, SITUATION_CAMPAIGN), 0);
    ask(f, 0, 1, 2, 1, 1);
    decided_rightly(f, SITUATION_STORED);
}

static void test_only_a_grant_or_an_acknowledgement_of_entries_promises(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    const unsigned batch = decided(f, SITUATION_PROMISE);
    f->model->situations = (struct situations){0};
    facts_appended(f, 0, 1, 2, 3, 2, HEARTBEAT, 3);
    facts_sent(f, 0, 2, 2, 2, 2, ENTRIES(E(2, "b")), 3);
    facts_received(f, 0, 2, 2, 2, 2, ENTRIES(E(2, "b")), 3);
    facts_answer(f, 2, 0, 2, false, 1);
    assert_int_equal(decided(f, SITUATION_PROMISE), 0);

    moves_replicate(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    decided_rightly(f, SITUATION_PROMISE);
    assert_int_equal(decided(f, SITUATION_PROMISE) & batch, 0); /* One entry says nothing about several. */
}

static void test_entries_count_only_if_they_fit_the_log(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    f->model->situations = (struct situations){0};
    moves_heartbeat(f, 0, 1, 2, 3, 2, 3);
    facts_received(f, 0, 2, 2, 2, 2, ENTRIES(E(2, "b")), 3);
    facts_answer(f, 2, 0, 2, false, 1);
    assert_int_equal(decided(f, SITUATION_ENTRIES), 0);
    moves_replicate(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a"), E(2, "b")), 3);
    decided_rightly(f, SITUATION_ENTRIES);
}

static void test_a_missing_entry_counts_when_the_follower_refuses(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    moves_heartbeat(f, 0, 2, 2, 3, 2, 3);
    assert_int_equal(decided(f, SITUATION_MISMATCH), 0);
    facts_answer(f, 2, 0, 2, false, 1);
    decided_rightly(f, SITUATION_MISMATCH);

    f->model->situations = (struct situations){0};
    moves_heartbeat(f, 0, 2, 2, 3, 2, 3);
    facts_answer(f, 2, 0, 2, true, 3);
    assert_int_equal(decided(f, SITUATION_MISMATCH), 0);
}

static void test_a_refusal_counts_only_for_a_leader_that_stays(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    moves_heartbeat(f, 0, 2, 2, 3, 2, 3);
    facts_answer(f, 2, 0, 2, false, 1);
    decided_rightly(f, SITUATION_REPLY);

    f->model->situations = (struct situations){0};
    facts_answer(f, 2, 0, 3, false, 1);
    assert_int_equal(decided(f, SITUATION_REPLY), 0);
}

static void test_an_overtaken_acknowledgement_counts_and_a_repeated_one_does_not(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_appended(f, 0, 1, 2, 3, 2, HEARTBEAT, 3);
    assert_int_equal(decided(f, SITUATION_REPLY), 0);
    facts_answer(f, 1, 0, 2, true, 2);
    moves_heartbeat(f, 0, 1, 2, 3, 2, 3);
    decided_rightly(f, SITUATION_REPLY);
}

static void test_a_snapshot_counts_only_from_the_current_leader(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_snapshot_received(f, 2, 1, 1, 1, 1);
    facts_state(f, 1, RAFT_FACT_SNAPSHOT, 3, 2); /* It compacts its own log. */
    assert_int_equal(decided(f, SITUATION_SNAPSHOT), 0);
    facts_snapshot_sent(f, 0, 2, 2, 3, 2);
    facts_snapshot_received(f, 0, 2, 2, 3, 2);
    moves_state(f, 2, RAFT_FACT_SNAPSHOT, true, 3, 2);
    facts_snapshot_answer(f, 2, 0, 2);
    decided_rightly(f, SITUATION_SNAPSHOT);
}

static void test_a_read_counts_only_at_a_node_that_cannot_answer(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    const struct raft_message read = {.type = RAFT_CLIENT_REQUEST, .client = {.read = true, .request = "1"}};
    const struct raft_message write = {.type = RAFT_CLIENT_REQUEST, .client = {.request = "2"}};
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &read});
    facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &write});
    assert_int_equal(decided(f, SITUATION_READ), 0);

    moves_elect(f, 1, 3, 3, 2, "2");
    facts_append(f, 1, true, 4, 3, "c");
    moves_replicate(f, 1, 2, 3, 1, 1, ENTRIES(E(2, "a"), E(2, "b"), E(3, "c")), 3);
    moves_heartbeat(f, 1, 2, 3, 4, 3, 4);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &read}); /* s0 is deposed. */
    decided_rightly(f, SITUATION_READ);
}

static void test_a_disruption_counts_only_if_the_node_keeps_a_living_leader(void **state)
{
    struct facts *f = *state;
    const struct raft_message heartbeat = facts_message(RAFT_APPEND_ENTRIES, 0, 1, 2);
    moves_lead(f);
    ask(f, 2, 1, 3, 3, 2);
    assert_int_equal(decided(f, SITUATION_HEARD), 0);
    pass(f, &heartbeat, 0, 1);
    assert_int_not_equal(decided(f, SITUATION_HEARD), 0);
}

static void test_a_vote_is_no_answer_to_a_disruption(void **state)
{
    struct facts *f = *state;
    const struct raft_message heartbeat = facts_message(RAFT_APPEND_ENTRIES, 0, 1, 2);
    moves_lead(f);
    ask(f, 2, 1, 3, 3, 2);
    answer(f, 1, 2, 3, true);
    pass(f, &heartbeat, 0, 1);
    assert_int_equal(decided(f, SITUATION_HEARD), 0);
}

static void test_the_first_apply_is_a_state_of_its_own(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_APPLY, .entry = {.index = 1, .term = 1}});
    const unsigned first = decided(f, SITUATION_APPLY);
    facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_APPLY, .entry = {.index = 2, .term = 2}});
    assert_int_not_equal(first, 0);
    assert_int_not_equal(decided(f, SITUATION_APPLY), first);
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
        TEST(test_a_refusal_is_a_ballot_only_for_a_candidate),
        TEST(test_a_refusal_does_not_count_if_the_candidate_wins),
        TEST(test_unchecked_messages_tell_a_late_vote_from_a_timeout),
        TEST(test_state_shows_a_lost_ballot_when_the_candidate_yields),
        TEST(test_a_leader_without_votes_needs_a_ballot),
        TEST(test_a_campaign_counts_when_a_voter_with_a_better_log_hears_it),
        TEST(test_a_wrong_request_without_harm_is_no_right_answer),
        TEST(test_a_request_for_votes_needs_a_stored_log_and_a_pre_vote_does_not),
        TEST(test_only_a_grant_or_an_acknowledgement_of_entries_promises),
        TEST(test_entries_count_only_if_they_fit_the_log),
        TEST(test_a_missing_entry_counts_when_the_follower_refuses),
        TEST(test_a_refusal_counts_only_for_a_leader_that_stays),
        TEST(test_an_overtaken_acknowledgement_counts_and_a_repeated_one_does_not),
        TEST(test_a_snapshot_counts_only_from_the_current_leader),
        TEST(test_a_read_counts_only_at_a_node_that_cannot_answer),
        TEST(test_a_disruption_counts_only_if_the_node_keeps_a_living_leader),
        TEST(test_a_vote_is_no_answer_to_a_disruption),
        TEST(test_the_first_apply_is_a_state_of_its_own),
        TEST(test_a_shape_wins_over_its_class),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
