/* What a search says that it never reached. */
#include "explore/reach.h"

#include "lib/check.h"
#include "protocol/protocol.h"

static void replicate(struct reach *r, uint64_t term, struct raft_entry entry)
{
    const struct raft_message m = {.type = RAFT_APPEND_ENTRIES, .term = term, .entries = 1, .entry = &entry};
    reach_see(r, &(struct raft_fact){.kind = RAFT_FACT_SENT, .protocol = "etcd", .message = &m});
}

static void forming_a_cluster_reaches_nothing(void **state)
{
    (void)state;
    struct reach r = {0};
    const struct reach_row *missing[REACH_ROWS];
    assert_int_equal(reach_missing(r.goals, missing), 0); /* No Raft was seen. */

    replicate(&r, 1, (struct raft_entry){.index = 1, .term = 1, .type = 'm', .members = "a"});
    replicate(&r, 1, (struct raft_entry){.index = 2, .term = 1, .type = 'm', .members = "a b"});
    replicate(&r, 1, (struct raft_entry){.index = 3, .term = 1, .type = 'c'});
    replicate(&r, 1, (struct raft_entry){.index = 1, .term = 1, .type = 'm', .members = "a"});
    assert_int_equal(reach_missing(r.goals, missing), REACH_ROWS);
    assert_int_equal(reach_missing(r.goals & ~(unsigned)REACH_ALL_MESSAGES, missing), REACH_ROWS - 2);
    assert_int_equal(reach_missing(r.goals | REACH_UNKNOWN, missing), 0);
}

static void each_goal_is_seen(void **state)
{
    (void)state;
    struct reach r = {0};
    const struct reach_row *missing[REACH_ROWS];
    replicate(&r, 1, (struct raft_entry){.index = 1, .term = 1, .type = 'm', .members = "a b"});
    replicate(&r, 1, (struct raft_entry){.index = 2, .term = 1, .type = 'c'});
    replicate(&r, 2, (struct raft_entry){.index = 3, .term = 2, .type = 'm', .members = "a b"});
    assert_int_equal(r.goals, REACH_ENTRIES | REACH_MESSAGES | REACH_ALL_MESSAGES | REACH_NEW_LEADER);

    replicate(&r, 3, (struct raft_entry){.index = 3, .term = 3, .type = 'n'});
    replicate(&r, 3, (struct raft_entry){.index = 4, .term = 3, .type = 'm', .members = "a b c"});
    const struct raft_message snapshot = {.type = RAFT_INSTALL_SNAPSHOT};
    reach_see(&r, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &snapshot});
    assert_int_equal(reach_missing(r.goals, missing), 1);
    assert_string_equal(missing[0]->id, "leadership_transfer");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(forming_a_cluster_reaches_nothing),
                                       cmocka_unit_test(each_goal_is_seen)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
