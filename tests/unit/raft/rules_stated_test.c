/* What a leader may commit and a follower append, where marks are all that is known (T07, T08, T09, T11). */
#include <stdio.h>

#include "cause/cause.h"
#include "lib/breaks.h"
#include "raft/parts.h"

static int setup(void **state)
{
    facts_setup(state, 3);
    struct facts *f = *state;
    facts_name(f);
    for (unsigned node = 0; node < 3; node++)
        facts_append(f, node, false, 1, 1, "start");
    return 0;
}

static void leads(struct facts *f, unsigned node, uint64_t term)
{
    facts_state(f, node, RAFT_FACT_TERM, 0, term);
    facts_role(f, node, term, 2);
}

static void held_by_a_majority(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 0, false, 2, 2, "a");
    facts_append(f, 1, false, 2, 2, "a");
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    facts_state(f, 1, RAFT_FACT_COMMIT, 2, 0);
    breaks_none(f);
}

static void held_by_the_leader_alone(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 0, false, 2, 2, "a");
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    const struct raft_break *b = break_find(f, RAFT_T09);
    assert_non_null(b);
    assert_true(b->doubts); /* one may have acknowledged it before it said so */
}

/* The others have stated no entry yet, so it is open whether they state their logs at all. */
static void the_first_entry_held_by_the_leader_alone(void **state)
{
    (void)state;
    struct facts f;
    facts_init(&f, 3);
    facts_name(&f);
    leads(&f, 0, 1);
    facts_append(&f, 0, false, 1, 1, "a");
    facts_state(&f, 0, RAFT_FACT_COMMIT, 1, 0);
    assert_non_null(break_find(&f, RAFT_T09));
    assert_true(break_find(&f, RAFT_T09)->harmless);
    facts_fini(&f);
}

/* Figure 8. */
static void of_an_earlier_term(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 0, false, 2, 2, "a");
    leads(f, 0, 4);
    facts_append(f, 1, false, 2, 2, "a");
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    assert_non_null(break_find(f, RAFT_T07));
}

static void of_an_earlier_term_with_one_of_its_own(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 0, false, 2, 2, "a");
    leads(f, 0, 4);
    facts_append(f, 1, false, 2, 2, "a");
    facts_append(f, 0, false, 3, 4, "b");
    facts_append(f, 1, false, 3, 4, "b");
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    facts_state(f, 0, RAFT_FACT_COMMIT, 3, 0);
    breaks_none(f);
}

static void a_follower_that_commits_another_entry(void **state)
{
    struct facts *f = *state;
    facts_append(f, 1, false, 2, 2, "a");
    leads(f, 0, 3);
    facts_append(f, 0, false, 2, 3, "b");
    facts_state(f, 1, RAFT_FACT_TERM, 0, 3);
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    assert_non_null(break_find(f, RAFT_T09));
    facts_state(f, 1, RAFT_FACT_COMMIT, 2, 0);
    assert_non_null(break_find(f, RAFT_T08));
    assert_null(break_find(f, RAFT_T09)); /* The follower may have acknowledged the leader's entry. */
}

static void a_follower_that_appends_another_entry(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 0, false, 2, 2, "a");
    facts_append(f, 1, false, 2, 2, "b");
    assert_non_null(break_find(f, RAFT_T11));
}

static void a_follower_of_one_of_two_leaders(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 0, false, 2, 2, "a");
    leads(f, 1, 2);
    facts_append(f, 1, false, 2, 2, "b");
    facts_append(f, 2, false, 2, 2, "b");
    assert_null(break_find(f, RAFT_T11));
}

static void a_commit_under_one_of_two_leaders(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, false, 2, 1, "a");
    leads(f, 0, 2);
    leads(f, 1, 2);
    facts_append(f, 1, false, 2, 2, "b");
    facts_state(f, 2, RAFT_FACT_TERM, 0, 2);
    facts_append(f, 2, false, 2, 2, "b");
    facts_state(f, 1, RAFT_FACT_COMMIT, 2, 0);
    facts_state(f, 2, RAFT_FACT_COMMIT, 2, 0);
    assert_null(break_find(f, RAFT_T08));
}

static void a_follower_that_appends_before_its_leader(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 2, false, 2, 2, "own");
    const uint64_t event = f->sequence[2];
    facts_append(f, 2, false, 3, 2, "more");
    facts_append(f, 0, false, 2, 2, "a");
    break_is_at(f, RAFT_T11, 2, event, "s2 appended an entry of its own at index 2 in term 2, which s0 leads");
}

static void an_own_entry_that_another_rule_explains(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 2, false, 2, 2, "own");
    facts_append(f, 0, false, 2, 2, "a");
    struct raft_fact fact = {.process = f->process[2], .sequence = f->sequence[2]};
    struct step s = {f->model, &f->model->node[2], &f->model->cluster[0], &fact};
    assert_non_null(break_add(&s, RAFT_T18, RAFT_SPOILS_LOG, 2, 2, ""));
    raft_model_finish(f->model);
    assert_null(break_find(f, RAFT_T11));
    assert_non_null(break_find(f, RAFT_T18));
}

/* A leader may send an entry before it reports it. */
static void a_follower_that_reports_the_leaders_entry_first(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 2, false, 2, 2, "a");
    facts_append(f, 0, false, 2, 2, "a");
    breaks_none(f);
}

static void a_former_leader_that_appends_two_entries(void **state)
{
    struct facts *f = *state;
    leads(f, 2, 2);
    leads(f, 0, 3);
    facts_append(f, 2, false, 2, 3, "own");
    const uint64_t event = f->sequence[2];
    facts_append(f, 2, false, 3, 3, "more");
    facts_append(f, 0, false, 2, 3, "a");
    break_is_at(f, RAFT_T18, 2, event,
                "s2 appended an entry of its own at index 2 in term 3, which s0 leads: it had led term 2");
}

/* s2 has the indexes 2 to 4 of term 2, and installs a snapshot that ends at index 3. Returns that event. */
static uint64_t installs_over_its_log(struct facts *f, uint64_t snapshot_term)
{
    for (uint64_t index = 2; index <= 4; index++)
        facts_append(f, 2, false, index, 2, "old");
    return moves_state(f, 2, RAFT_FACT_SNAPSHOT, false, 3, snapshot_term);
}

static void an_entry_that_outlives_a_conflicting_snapshot(void **state)
{
    struct facts *f = *state;
    const uint64_t event = installs_over_its_log(f, 5);
    facts_apply(f, 2, 4, 2, 0);
    const struct raft_break *b = break_is_at(f, RAFT_T16, 2, event,
                                             "s2 kept its log up to index 4 when it installed a snapshot up to index 3 "
                                             "of term 5, where it had an entry of term 2");
    assert_false(b->harmless);
}

static void a_new_entry_after_a_conflicting_snapshot(void **state)
{
    struct facts *f = *state;
    installs_over_its_log(f, 5);
    facts_append(f, 2, false, 4, 5, "new");
    facts_apply(f, 2, 4, 5, 0);
    breaks_none(f);
}

static void an_entry_that_continues_a_snapshot(void **state)
{
    struct facts *f = *state;
    installs_over_its_log(f, 2);
    facts_apply(f, 2, 4, 2, 0);
    breaks_none(f);
}

static void of_an_earlier_term_on_every_server(void **state)
{
    struct facts *f = *state;
    leads(f, 0, 2);
    facts_append(f, 0, false, 2, 2, "a");
    leads(f, 0, 4);
    facts_append(f, 1, false, 2, 2, "a");
    facts_append(f, 2, false, 2, 2, "a");
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    breaks_none(f);
}

/* s0 restarts, deletes indexes 2 and 3 of term 2, and votes. Its leader has an entry of `term` at index 2. */
static void deletes_after_a_restart(struct facts *f, uint64_t term)
{
    facts_append(f, 0, false, 2, 2, "a");
    facts_append(f, 0, false, 3, 2, "b");
    facts_append(f, 1, false, 2, term, "a");
    leads(f, 1, 4);
    facts_restart(f, 0);
    facts_state(f, 0, RAFT_FACT_TERM, 0, 4);
    facts_state(f, 0, RAFT_FACT_TRUNCATE, 1, 0);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_VOTE, .term = 5, .peer = "1"});
}

static void a_conflict_after_a_restart(void **state)
{
    deletes_after_a_restart(*state, 3);
    breaks_none(*state);
}

static void no_conflict_after_a_restart(void **state)
{
    deletes_after_a_restart(*state, 2);
    assert_non_null(break_find(*state, RAFT_T14));
}

static void a_configuration_that_a_snapshot_discards(void **state)
{
    struct facts *f = *state;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = 1, .text = "0 1 2"});
    facts_append(f, 0, false, 2, 2, "never committed");
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = 2, .text = "0 2"});
    facts_state(f, 0, RAFT_FACT_SNAPSHOT, 5, 3);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = 1, .text = "0 1 2"});
    assert_string_equal(members_at(&f->model->node[0].book, 5)->text, "0 1 2");
}

static void all_append(struct facts *f, uint64_t index, uint64_t term)
{
    for (unsigned node = 0; node < 3; node++)
        facts_append(f, node, false, index, term, "same");
}

/* s1 deletes index 2 for no reason, and gets it back in `term`. */
static void deletes_and_recovers(struct facts *f, uint64_t term)
{
    leads(f, 0, 2);
    facts_state(f, 1, RAFT_FACT_TERM, 0, 2);
    all_append(f, 2, 2);
    facts_state(f, 1, RAFT_FACT_TRUNCATE, 1, 0);
    leads(f, 0, term);
    facts_state(f, 1, RAFT_FACT_TERM, 0, term);
    all_append(f, 2, 2);
    all_append(f, 3, term);
    facts_state(f, 0, RAFT_FACT_COMMIT, 3, 0);
}

/* The index of the break that would be the cause of a violation at `index`; 0: none would. */
static uint64_t blamed_for(struct facts *f, uint64_t index)
{
    const struct raft_finding violation = {
        .property = RAFT_STATE_MACHINE_SAFETY, .index = index, .order = f->model->facts + 1};
    struct cause cause;
    cause_find(&cause, f->model, &violation, NULL);
    assert_ptr_equal(cause.former, break_find(f, RAFT_T10));
    return cause.rule_break ? cause.rule_break->index : 0;
}

static void a_deletion_that_has_healed(void **state)
{
    struct facts *f = *state;
    deletes_and_recovers(f, 2);
    assert_int_equal(blamed_for(f, 2), 0);
    all_append(f, 4, 2);
    facts_state(f, 1, RAFT_FACT_TRUNCATE, 3, 0);
    assert_int_equal(blamed_for(f, 4), 4);
}

static void a_deletion_that_lasted_through_an_election(void **state)
{
    deletes_and_recovers(*state, 3);
    assert_int_equal(blamed_for(*state, 2), 2);
    assert_int_equal(blamed_for(*state, 4), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(held_by_a_majority),
        TEST(held_by_the_leader_alone),
        cmocka_unit_test(the_first_entry_held_by_the_leader_alone),
        TEST(of_an_earlier_term),
        TEST(of_an_earlier_term_on_every_server),
        TEST(a_conflict_after_a_restart),
        TEST(no_conflict_after_a_restart),
        TEST(a_configuration_that_a_snapshot_discards),
        TEST(a_deletion_that_has_healed),
        TEST(a_deletion_that_lasted_through_an_election),
        TEST(of_an_earlier_term_with_one_of_its_own),
        TEST(a_follower_that_commits_another_entry),
        TEST(a_follower_that_appends_another_entry),
        TEST(a_follower_of_one_of_two_leaders),
        TEST(a_commit_under_one_of_two_leaders),
        TEST(a_follower_that_appends_before_its_leader),
        TEST(an_own_entry_that_another_rule_explains),
        TEST(a_follower_that_reports_the_leaders_entry_first),
        TEST(a_former_leader_that_appends_two_entries),
        TEST(an_entry_that_outlives_a_conflicting_snapshot),
        TEST(a_new_entry_after_a_conflicting_snapshot),
        TEST(an_entry_that_continues_a_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
