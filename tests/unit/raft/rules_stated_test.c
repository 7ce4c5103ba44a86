/* What a leader may commit and a follower append, where marks are all that is known (T07, T08, T09, T11). */
#include <stdio.h>

#include "lib/breaks.h"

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
    assert_true(b->likely); /* one may have acknowledged it before it said so */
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
    facts_state(f, 1, RAFT_FACT_COMMIT, 2, 0);
    assert_non_null(break_find(f, RAFT_T08));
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(held_by_a_majority),
        TEST(held_by_the_leader_alone),
        cmocka_unit_test(the_first_entry_held_by_the_leader_alone),
        TEST(of_an_earlier_term),
        TEST(of_an_earlier_term_with_one_of_its_own),
        TEST(a_follower_that_commits_another_entry),
        TEST(a_follower_that_appends_another_entry),
        TEST(a_follower_of_one_of_two_leaders),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
