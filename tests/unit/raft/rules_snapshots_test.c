/* What a snapshot may cover, and when it must be installed (raft/rules/snapshots.c). */
#include "cause/cause.h"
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

/* s1 wins term 3, and commits two entries that s0 lacks. The first replaces index 4 of s0. */
static void succeed(struct facts *f)
{
    moves_replicate(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a"), E(2, "b")), 3);
    moves_elect(f, 1, 3, 3, 2, "2");
    facts_append(f, 1, true, 4, 3, "x");
    facts_append(f, 1, true, 5, 3, "y");
    moves_replicate(f, 1, 2, 3, 3, 2, ENTRIES(E(3, "x"), E(3, "y")), 3);
    moves_heartbeat(f, 1, 2, 3, 5, 3, 5);
}

/* `first`: the first index in the log file of s0 afterwards. Returns the event of the answer. */
static uint64_t install(struct facts *f, uint64_t first)
{
    struct raft_message answer = facts_message(RAFT_INSTALL_SNAPSHOT_RESULT, 0, 1, 3);
    answer.success = true;
    answer.prev_index = first;
    facts_snapshot_received(f, 1, 0, 3, 5, 3);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_TERM, .durable = true, .term = 3});
    write_snapshot(f, 0, 5, 3);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &answer});
    return f->sequence[0];
}

static void a_conflicting_entry_stays_below_the_snapshot(void **state)
{
    struct facts *f = *state;
    succeed(f);
    const uint64_t answered = install(f, 2);
    const struct raft_break *b =
        break_is_at(f, RAFT_T16, 0, answered,
                    "s0 installed a snapshot up to index 5, but kept its conflicting entries from index 4 to 4");
    assert_null(cause_rule(f->model, false)); /* It does not change the name of another failure. */

    struct raft_finding later = {.property = RAFT_LOG_MATCHING, .order = f->model->facts, .index = 4};
    assert_true(cause_depends(f->model, &later, b));
    later.index = 6;
    assert_false(cause_depends(f->model, &later, b));
}

static void a_conflicting_log_stays_beyond_the_snapshot(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, true, 5, 2, "d");
    facts_append(f, 0, true, 6, 2, "e");
    succeed(f);
    const uint64_t answered = install(f, 6);
    break_is_at(f, RAFT_T16, 0, answered,
                "s0 kept its log up to index 6 when it installed a snapshot up to index 5 of term 3, which conflicts "
                "with that log");
}

static void a_discarded_log_shows_only_if_it_is_sent(void **state)
{
    struct facts *f = *state;
    succeed(f);
    const uint64_t answered = install(f, 0);
    breaks_none(f);

    facts_restart(f, 0);
    facts_sent(f, 0, 2, 4, 3, 2, ENTRIES(E(3, "x")), 3);
    assert_null(break_find(f, RAFT_T16));
    facts_sent(f, 0, 2, 4, 3, 2, ENTRIES(E(2, "c")), 3);
    assert_non_null(break_find(f, RAFT_T16));
    assert_int_equal(break_find(f, RAFT_T16)->at.sequence, answered);
}

static void matching_entries_may_stay_below_the_snapshot(void **state)
{
    struct facts *f = *state;
    succeed(f);
    facts_received(f, 1, 0, 3, 3, 2, ENTRIES(E(3, "x")), 3);
    moves_state(f, 0, RAFT_FACT_TRUNCATE, true, 3, 0);
    facts_append(f, 0, true, 4, 3, "x");
    install(f, 2);
    assert_null(break_find(f, RAFT_T16));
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
        cmocka_unit_test_setup_teardown(a_conflicting_entry_stays_below_the_snapshot, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_conflicting_log_stays_beyond_the_snapshot, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_discarded_log_shows_only_if_it_is_sent, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(matching_entries_may_stay_below_the_snapshot, setup, facts_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
