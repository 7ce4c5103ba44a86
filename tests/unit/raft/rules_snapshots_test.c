/* What a snapshot may cover, and when it must be installed (raft/rules/snapshots.c). */
#include "lib/breaks.h"

/* s0 leads term 2. Index 3 is committed, and s0 alone has index 4. */
static int setup(void **state)
{
    breaks_setup(state, 3);
    moves_lead(*state);
    facts_append(*state, 0, true, 4, 2, "c");
    return 0;
}

static uint64_t write_snapshot(struct facts *f, unsigned node, uint64_t index, uint64_t term)
{
    facts_tell(f, node, &(struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .durable = true, .index = index, .term = term});
    return f->sequence[node];
}

static void a_leader_compacts_an_uncommitted_entry(void **state)
{
    struct facts *f = *state;
    write_snapshot(f, 0, 3, 2);
    breaks_none(f);

    uint64_t taken = write_snapshot(f, 0, 4, 2);
    const struct raft_break *b =
        break_is_at(f, RAFT_T16, 0, taken, "s0 took a snapshot up to index 4 of term 2, which was not committed");
    assert_int_equal(b->other, RAFT_T09);
}

static void a_leader_compacts_before_it_announces_the_commit(void **state)
{
    struct facts *f = *state;
    moves_replicate(f, 0, 1, 2, 3, 2, ENTRIES(E(2, "c")), 3);
    write_snapshot(f, 0, 4, 2);
    breaks_none(f);
}

static void a_follower_compacts_what_a_rejected_message_called_committed(void **state)
{
    struct facts *f = *state;
    facts_received(f, 1, 0, 3, 4, 3, HEARTBEAT, 4);
    uint64_t taken = write_snapshot(f, 0, 4, 2);
    const struct raft_break *b =
        break_is_at(f, RAFT_T08, 0, taken, "s0 took a snapshot up to index 4 of term 2, which was not committed");
    assert_int_equal(b->other, RAFT_T16);
}

/* s1 sends s0 a snapshot that conflicts with its index 4. Returns the event of its arrival. */
static uint64_t offer_snapshot(struct facts *f)
{
    facts_snapshot_received(f, 1, 0, 3, 4, 3);
    return f->sequence[0];
}

static void a_conflicting_log_is_committed_instead_of_the_snapshot(void **state)
{
    struct facts *f = *state;
    uint64_t offered = offer_snapshot(f);
    moves_state(f, 0, RAFT_FACT_COMMIT, true, 4, 0);
    facts_answer(f, 0, 1, 3, true, 4);
    const struct raft_break *b =
        break_is_among(f, RAFT_T16, 0, offered,
                       "s0 acknowledged a snapshot up to index 4 of term 3, but kept its own entry of term 2 there");
    assert_int_equal(b->other, RAFT_T00);
    assert_int_equal(b->index, 4);
}

/* etcd 3.3 writes the commit index before the snapshot. */
static void the_snapshot_is_installed(void **state)
{
    struct facts *f = *state;
    offer_snapshot(f);
    moves_state(f, 0, RAFT_FACT_COMMIT, true, 4, 0);
    write_snapshot(f, 0, 4, 3);
    facts_answer(f, 0, 1, 3, true, 4);
    assert_null(break_find(f, RAFT_T16));
}

static void the_snapshot_is_written_after_the_reply(void **state)
{
    struct facts *f = *state;
    offer_snapshot(f);
    facts_snapshot_answer(f, 0, 1, 3);
    const struct raft_break *b = break_find(f, RAFT_T16);
    assert_non_null(b);
    assert_int_equal(b->other, RAFT_T05);

    write_snapshot(f, 0, 4, 3);
    assert_int_not_equal(break_find(f, RAFT_T16)->healed.how, RAFT_HOW_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_leader_compacts_an_uncommitted_entry, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_leader_compacts_before_it_announces_the_commit, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_follower_compacts_what_a_rejected_message_called_committed, setup,
                                        facts_teardown),
        cmocka_unit_test_setup_teardown(a_conflicting_log_is_committed_instead_of_the_snapshot, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(the_snapshot_is_installed, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(the_snapshot_is_written_after_the_reply, setup, facts_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
