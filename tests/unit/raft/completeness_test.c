/* Leader Completeness, for a leader that has no entry at a committed index. */
#include "lib/check.h"
#include "lib/facts.h"

#include "drd/drd.h"

/* Nodes 0 and 1 hold two entries of term 1, and node 2 holds only the first. */
static int setup(void **state)
{
    const int status = facts_setup(state, 3);
    struct facts *f = *state;
    for (unsigned node = 0; node < 3; node++) {
        facts_state(f, node, RAFT_FACT_TERM, 0, 1);
        facts_append(f, node, false, 1, 1, "a");
    }
    facts_append(f, 0, false, 2, 1, "b");
    facts_append(f, 1, false, 2, 1, "b");
    return status;
}

static void elect(struct facts *f, unsigned node, uint64_t term, uint64_t last)
{
    facts_state(f, node, RAFT_FACT_TERM, 0, term);
    facts_role(f, node, term, DRD_LEADER);
    facts_state(f, node, RAFT_FACT_LOG_END, last, term);
}

static void lack_expect(const struct facts *f)
{
    const struct raft_finding *found = facts_finding(f, RAFT_LEADER_COMPLETENESS);
    assert_non_null(found);
    assert_true(found->is_past_end && facts_saw(f, found));
    assert_int_equal(found->index, 2);
    assert_int_equal(found->term, 2);
    assert_int_equal(found->side[1].index, 1);
    assert_int_equal(f->model->findings, 1);
}

static void the_commit_comes_first(void **state)
{
    facts_state(*state, 0, RAFT_FACT_COMMIT, 2, 0);
    elect(*state, 2, 2, 1);
    lack_expect(*state);
}

static void the_old_leader_commits_after_the_election(void **state)
{
    elect(*state, 2, 2, 1);
    facts_state(*state, 0, RAFT_FACT_COMMIT, 2, 0);
    lack_expect(*state);
}

static void an_entry_of_the_leader_replaces_the_finding(void **state)
{
    struct facts *f = *state;
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    elect(f, 2, 2, 1);
    facts_append(f, 2, false, 2, 2, "c");
    assert_int_equal(f->model->findings, 1);
    assert_false(facts_finding(f, RAFT_LEADER_COMPLETENESS)->is_past_end);
}

static void a_commit_of_a_later_term_is_no_violation(void **state)
{
    struct facts *f = *state;
    elect(f, 2, 2, 1);
    elect(f, 0, 3, 2);
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    assert_int_equal(f->model->findings, 0);
}

static void an_end_that_was_not_seen_is_no_violation(void **state)
{
    struct facts *f = *state;
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    facts_role(f, 2, 2, DRD_LEADER);
    elect(f, 1, 3, 0); /* This node has shown more. */
    assert_int_equal(f->model->findings, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_commit_comes_first, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(the_old_leader_commits_after_the_election, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(an_entry_of_the_leader_replaces_the_finding, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_commit_of_a_later_term_is_no_violation, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(an_end_that_was_not_seen_is_no_violation, setup, facts_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
