/* Which lives of probed nodes form one cluster. */
#include "lib/check.h"
#include "probe/nodes.h"

static const struct store_process first = {.number = 1, .start = 1}, second = {.number = 2, .start = 2};
static char both[][RAFT_NODE_NAME] = {"a", "b"};

/* Server a deletes its node in term 3, and later gets an empty one that reaches `term`. Server b runs on. */
static bool returns_to_its_group(uint64_t term)
{
    struct life old = {&first, .id = "a", .is_deleted = true, .term = 3, .first_term = 1, .born = 1, .last = 2};
    struct life again = {&first, .id = "a", .term = term, .first_term = 1, .born = 3, .last = 4};
    struct life other = {&second,   .id = "b", .term = 3,    .first_term = 1,
                         .born = 5, .last = 6, .peer = both, .peers = 2};
    clusters_assign((struct life *[]){&old, &again, &other}, 3);
    return old.group == again.group && old.group == other.group;
}

static void a_removed_server_is_added_again(void **state)
{
    (void)state;
    assert_true(returns_to_its_group(3));
}

static void a_group_with_lower_terms_is_new(void **state)
{
    (void)state;
    assert_false(returns_to_its_group(1));
}

/* Leader a shows no fact after moment 20. At moment 30, its follower b starts again without its state. */
static uint32_t clusters_after_restart(struct life again, struct life *third)
{
    struct life leader = {&first, .id = "a", .term = 1, .first_term = 1, .made = 1, .born = 1, .last = 20};
    struct life old = {&first, .id = "b", .term = 1, .first_term = 1, .made = 1, .born = 5, .last = 19};
    again.process = &first;
    *again.id = 'b';
    again.first_term = 1;
    again.made = again.born = again.last = 30;
    return clusters_assign((struct life *[]){&leader, &old, &again, third}, third ? 4 : 3);
}

static void an_idle_peer_keeps_the_cluster_together(void **state)
{
    struct life idle = {&first, .id = "c", .made = 1, .born = 40, .last = 41};
    struct life newcomer = {&first, .id = "c", .made = 25, .born = 40, .last = 41};
    (void)state;
    assert_int_equal(clusters_after_restart((struct life){0}, &idle), 1);
    assert_int_equal(clusters_after_restart((struct life){0}, &newcomer), 2);
}

static void a_silent_leader_keeps_its_follower(void **state)
{
    (void)state;
    assert_int_equal(clusters_after_restart((struct life){.has_leader_waiting = true}, NULL), 1);
    assert_int_equal(clusters_after_restart((struct life){.has_leader_waiting = true, .led = 1}, NULL), 2);
    assert_int_equal(clusters_after_restart((struct life){0}, NULL), 2);
}

/* Follower b starts again without its state at moment 30, and its leader a at moment 60. Until then, a shows facts. */
static uint32_t clusters_after_two_restarts(uint64_t followed, uint64_t followed_term)
{
    struct life leader = {&first, .id = "a", .term = 2, .led = 2, .first_term = 1, .made = 1, .born = 1, .last = 50};
    struct life old = {&first, .id = "b", .term = 2, .first_term = 1, .made = 1, .born = 5, .last = 19};
    struct life again = {&first, .id = "b", .term = 2, .first_term = 1, .made = 30, .born = 30, .last = 80};
    struct life leader_again = {&first, .id = "a", .term = 2, .first_term = 1, .made = 60, .born = 60, .last = 81};
    again.followed = followed;
    again.followed_term = followed_term;
    return clusters_assign((struct life *[]){&leader, &old, &again, &leader_again}, 4);
}

static void a_rolling_restart_makes_no_new_cluster(void **state)
{
    (void)state;
    assert_int_equal(clusters_after_two_restarts(40, 2), 1);
    assert_int_equal(clusters_after_two_restarts(70, 2), 2);
    assert_int_equal(clusters_after_two_restarts(40, 1), 2); /* A library commits its first entries without a leader. */
    assert_int_equal(clusters_after_two_restarts(0, 0), 2);
}

/* Servers a and b end, and two new processes start with their ids and without their state. */
static uint32_t clusters_after_new_processes(bool is_restarted)
{
    const struct store_process p[] = {
        {.start = 1, .end = 10}, {.start = 2, .end = 30}, {.start = 20, .end = 50}, {.start = 40, .end = 50}};
    struct life a = {&p[0], .id = "a", .term = 2, .first_term = 1, .born = 1, .last = 2};
    struct life b = {&p[1], .id = "b", .term = 2, .first_term = 1, .born = 3, .last = 4};
    struct life next_a = {&p[2], .id = "a", .term = 3, .first_term = 1, .born = 5, .last = 6};
    struct life next_b = {&p[3], .id = "b", .term = 3, .first_term = 1, .born = 7, .last = 8};
    next_a.is_restarted = next_b.is_restarted = is_restarted;
    return clusters_assign((struct life *[]){&a, &b, &next_a, &next_b}, 4);
}

static void the_simulator_starts_no_new_cluster(void **state)
{
    (void)state;
    assert_int_equal(clusters_after_new_processes(true), 1);
    assert_int_equal(clusters_after_new_processes(false), 2);
}

static void an_unused_node_is_no_cluster(void **state)
{
    struct life unused = {&first, .id = "a", .first_term = 1, .born = 1, .last = 2};
    struct life again = {&first, .id = "a", .term = 1, .first_term = 1, .born = 3, .last = 4};
    (void)state;
    assert_int_equal(clusters_assign((struct life *[]){&unused, &again}, 2), 1);
}

/* A test makes a cluster and leaves it unused. Its next cluster gets its first term at this moment. */
static bool next_cluster_stays_whole(uint64_t first_use)
{
    struct life a = {&first, .id = "a", .first_term = 1, .made = 1, .born = 1, .last = 2};
    struct life b = {&first, .id = "b", .first_term = 1, .made = 3, .born = 3, .last = 4};
    struct life next_a = {&first, .id = "a", .term = 1, .first_term = 1, .made = 10, .born = 10, .last = 12};
    struct life next_b = {&first, .id = "b", .term = 1, .first_term = 1, .made = 20, .born = 20, .last = 40};
    next_a.first_use = first_use;
    clusters_assign((struct life *[]){&a, &b, &next_a, &next_b}, 4);
    return next_a.group == next_b.group;
}

static void an_unused_cluster_does_not_divide_the_next(void **state)
{
    (void)state;
    assert_true(next_cluster_stays_whole(30));
    assert_false(next_cluster_stays_whole(11)); /* Node a was a cluster of its own, which ended before b began. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_removed_server_is_added_again),
        cmocka_unit_test(a_group_with_lower_terms_is_new),
        cmocka_unit_test(an_idle_peer_keeps_the_cluster_together),
        cmocka_unit_test(a_silent_leader_keeps_its_follower),
        cmocka_unit_test(a_rolling_restart_makes_no_new_cluster),
        cmocka_unit_test(the_simulator_starts_no_new_cluster),
        cmocka_unit_test(an_unused_node_is_no_cluster),
        cmocka_unit_test(an_unused_cluster_does_not_divide_the_next),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
