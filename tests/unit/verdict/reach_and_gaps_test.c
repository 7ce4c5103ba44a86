/* The gaps of a record of checks, and whether a run reached what a failure needs. */
#include "checks/gaps.h"
#include "checks/seen.h"
#include "lib/check.h"

static const struct raft_reach need = {.sight = SIGHT_LOG | SIGHT_COMMITS | SIGHT_COMMANDS,
                                       .nodes = 3,
                                       .logs = 3,
                                       .led = 1,
                                       .index = 4,
                                       .has_compared = true};

static void gaps_are_sorted_by_kind_and_then_by_time(void **state)
{
    (void)state;
    struct gaps all = {0};
    gaps_add(&all, GAP_DISK, GAP_ANY_CLUSTER, "first");
    gaps_add(&all, GAP_INCOMPLETE, GAP_ANY_CLUSTER, "incomplete");
    gaps_add(&all, GAP_DISK, 1, "second");
    assert_int_equal(all.count, 3);
    assert_string_equal(all.item[0].text, "the run is incomplete");
    assert_string_equal(all.item[0].reason, "incomplete");
    assert_string_equal(gaps_find(&all, GAP_DISK)->text, "first");

    gaps_remove(&all, GAP_DISK);
    assert_null(gaps_find(&all, GAP_DISK));
    assert_int_equal(all.count, 1);
    gaps_fini(&all);
}

static void an_effect_includes_the_weaker_ones(void **state)
{
    (void)state;
    struct gaps all = {0};
    gaps_add(&all, GAP_DISK, GAP_ANY_CLUSTER, "noted");
    assert_null(gaps_find_effect(&all, EFFECT_OPENS));
    gaps_add(&all, GAP_TEST, GAP_ANY_CLUSTER, "skipped");
    gaps_add(&all, GAP_NOTHING_COMPARED, 0, "idle");
    assert_int_equal(gaps_count_effect(&all, EFFECT_OPENS), 2);
    assert_int_equal(gaps_find_effect(&all, EFFECT_UNCHECKS)->kind, GAP_TEST);
    gaps_fini(&all);
}

static void a_reason_for_missing_nodes_replaces_no_raft(void **state)
{
    (void)state;
    struct gaps all = {0};
    gaps_add(&all, GAP_NO_RAFT, GAP_ANY_CLUSTER, "no Raft");
    gaps_add(&all, GAP_TLS, GAP_ANY_CLUSTER, "no keys");
    assert_non_null(gaps_find(&all, GAP_NO_RAFT));
    gaps_add(&all, GAP_PROBE_FILE, GAP_ANY_CLUSTER, "line 3 does not fit");
    assert_null(gaps_find(&all, GAP_NO_RAFT));
    gaps_fini(&all);
}

static void assert_lacks(struct raft_reach reach, const char *wanted)
{
    char words[SIGHT_WORDS];
    assert_false(raft_reach_covers(&reach, &need));
    raft_reach_lack_words(&reach, &need, words, sizeof words);
    assert_string_equal(words, wanted);

    struct raft_reach lowered = need;
    raft_reach_lower(&lowered, &reach);
    assert_true(raft_reach_covers(&reach, &lowered));
}

static void each_part_of_a_need_counts(void **state)
{
    (void)state;
    assert_true(raft_reach_covers(&need, &need));
    assert_lacks((struct raft_reach){0}, "DRD saw no Raft node");

    struct raft_reach reach = need;
    reach.has_compared = false;
    assert_lacks(reach, "no index was seen to be committed on two nodes");
    reach.index = 3;
    assert_lacks(reach, "no node was seen to commit index 4");
    reach.logs = 1;
    assert_lacks(reach, "DRD saw the logs of only 1 of 3 nodes");
    reach.sight = SIGHT_LOG | SIGHT_VOTES;
    assert_lacks(reach, "DRD saw no commands or commits");
    reach.led = 0;
    assert_lacks(reach, "DRD saw no leader");
    reach.nodes = 2;
    assert_lacks(reach, "DRD saw only 2 of 3 nodes");
}

static void an_unfit_file_is_the_problem_of_a_search(void **state)
{
    (void)state;
    struct raft_seen all = {0};
    raft_seen_add(&all, &(struct raft_seen){.reach = need, .problem = "a replay ended early"});
    raft_seen_add(&all, &(struct raft_seen){.has_unfit_file = true, .problem = "line 3 does not fit"});
    assert_true(all.has_unfit_file);
    assert_string_equal(all.problem, "line 3 does not fit");
    assert_true(raft_reach_covers(&all.reach, &need));
}

/* Saved cases hold these ids. */
static void each_kind_of_fact_has_its_own_id(void **state)
{
    (void)state;
    for (unsigned i = 0; i < SIGHTS; i++)
        assert_int_equal(sight_of_id(sight_id(1u << i)), 1u << i);
    assert_int_equal(sight_of_id("logs"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(gaps_are_sorted_by_kind_and_then_by_time),
        cmocka_unit_test(an_effect_includes_the_weaker_ones),
        cmocka_unit_test(a_reason_for_missing_nodes_replaces_no_raft),
        cmocka_unit_test(each_part_of_a_need_counts),
        cmocka_unit_test(an_unfit_file_is_the_problem_of_a_search),
        cmocka_unit_test(each_kind_of_fact_has_its_own_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
