/* What a follower accepts: old terms (T06), the consistency check (T17, T11), conflicts (T10), and snapshots (T16). */
#include "lib/breaks.h"

static int setup(void **state)
{
    return breaks_setup(state, 3);
}

static void write_entry(struct facts *f, unsigned node, uint64_t index, uint64_t term)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .written = true, .durable = true};
    fact.entry = (struct raft_entry){.index = index, .term = term, .type = 'c'};
    facts_tell(f, node, &fact);
}

/* s0 led term 2 and has indexes 2 to 4 that nobody else got. s1 leads term 3 and has committed index 3 with s2. */
static void deposed_leader(struct facts *f)
{
    moves_elect(f, 0, 2, 1, 1, "2");
    moves_heartbeat(f, 0, 2, 2, 1, 1, 1);
    facts_answer(f, 2, 0, 2, true, 1);
    facts_append(f, 0, true, 2, 2, "a");
    facts_append(f, 0, true, 3, 2, "b");
    facts_append(f, 0, true, 4, 2, "c");
    moves_elect(f, 1, 3, 1, 1, "2");
    facts_append(f, 1, true, 2, 3, "x");
    facts_append(f, 1, true, 3, 3, "y");
    moves_replicate(f, 1, 2, 3, 1, 1, ENTRIES(E(3, "x"), E(3, "y")), 1);
    facts_sent(f, 1, 2, 3, 3, 3, HEARTBEAT, 3);
}

/* --- an old term --- */

static void old_leader_obeyed_on_disk(void **state)
{
    struct facts *f = *state;
    deposed_leader(f);
    facts_received(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    uint64_t received = f->sequence[2];
    moves_state(f, 2, RAFT_FACT_TRUNCATE, true, 1, 0);
    facts_append(f, 2, true, 2, 2, "a");
    break_is_at(f, RAFT_T06, 2, received,
                "s2 accepted AppendEntries of term 2 from s0, although it was already in term 3");
}

static void old_leader_obeyed_by_a_leader(void **state)
{
    struct facts *f = *state;
    deposed_leader(f);
    facts_received(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_append(f, 1, true, 2, 2, "a");
    assert_non_null(break_find(f, RAFT_T06));
    assert_null(break_find(f, RAFT_T20));
}

static void old_leader_acknowledged(void **state)
{
    struct facts *f = *state;
    deposed_leader(f);
    facts_received(f, 0, 2, 2, 1, 1, HEARTBEAT, 1);
    facts_answer(f, 2, 0, 3, true, 1);
    assert_non_null(break_find(f, RAFT_T06));
}

/* etcd tells an old leader the new term with a result that acknowledges index 0. */
static void old_leader_told_the_term(void **state)
{
    struct facts *f = *state;
    deposed_leader(f);
    facts_received(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_answer(f, 2, 0, 3, true, 0);
    breaks_none(f);
}

static void accepted_before_the_new_term(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_append(f, 0, true, 2, 2, "a");
    facts_sent(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_received(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_elect(f, 1, 3, 1, 1, "2");
    facts_append(f, 2, true, 2, 2, "a");
    facts_answer(f, 2, 0, 3, true, 2);
    assert_null(break_find(f, RAFT_T06));
}

static void vote_for_an_old_term(void **state)
{
    struct facts *f = *state;
    struct raft_message request = facts_message(RAFT_REQUEST_VOTE, 0, 2, 3);
    struct raft_message result = facts_message(RAFT_REQUEST_VOTE_RESULT, 2, 0, 3);
    request.prev_index = request.prev_term = 1;
    result.success = true;
    moves_elect(f, 1, 4, 1, 1, "2");
    facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &request});
    facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &result});
    break_is_at(f, RAFT_T06, 2, f->sequence[2] - 1,
                "s2 granted s0 its vote for term 3, although it was already in term 4");
}

static void deposed_leader_appends(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    moves_state(f, 0, RAFT_FACT_TERM, true, 0, 3);
    write_entry(f, 0, 4, 3);
    const struct raft_break *b =
        break_is_at(f, RAFT_T06, 0, f->sequence[0],
                    "s0, leader of term 2, adopted term 3 and appended index 4 in that term without an election");
    assert_int_equal(b->other, RAFT_T18);
}

/* --- the consistency check --- */

/* The write and the commit index come before the result, and must not get the blame. */
static void previous_term_not_checked(void **state)
{
    struct facts *f = *state;
    deposed_leader(f);
    facts_append(f, 1, true, 4, 3, "z");
    facts_received(f, 1, 0, 3, 3, 3, ENTRIES(E(3, "z")), 3);
    uint64_t received = f->sequence[0];
    moves_state(f, 0, RAFT_FACT_COMMIT, true, 3, 0);
    assert_int_equal(break_find(f, RAFT_T08)->other, RAFT_T17);

    facts_append(f, 0, true, 4, 3, "z");
    const struct raft_break *b = break_is_at(
        f, RAFT_T17, 0, received, "s0 accepted AppendEntries after index 3 of term 3; its own log has term 2 there");
    assert_int_equal(b->index, 2); /* where the logs begin to differ */
}

static void commit_taken_from_a_rejected_message(void **state)
{
    struct facts *f = *state;
    deposed_leader(f);
    facts_received(f, 1, 0, 3, 3, 3, HEARTBEAT, 3);
    moves_state(f, 0, RAFT_FACT_COMMIT, true, 3, 0);
    facts_answer(f, 0, 1, 3, false, 4);
    assert_int_equal(break_find(f, RAFT_T08)->other, RAFT_T00);
    assert_null(break_find(f, RAFT_T17));
}

static void gap_accepted(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_received(f, 0, 2, 2, 2, 2, ENTRIES(E(2, "b")), 1);
    facts_append(f, 2, true, 3, 2, "b");
    const struct raft_break *b =
        break_is_at(f, RAFT_T11, 2, f->sequence[2] - 1,
                    "s2 accepted AppendEntries after index 2, although it had not received that index");
    assert_int_equal(b->index, 2);
}

static void two_messages_before_the_first_write(void **state)
{
    struct facts *f = *state;
    deposed_leader(f);
    facts_received(f, 1, 0, 3, 1, 1, ENTRIES(E(3, "x")), 3);
    facts_received(f, 1, 0, 3, 2, 3, ENTRIES(E(3, "y")), 3);
    facts_append(f, 0, true, 2, 3, "x");
    facts_append(f, 0, true, 3, 3, "y");
    facts_answer(f, 0, 1, 3, true, 2);
    facts_answer(f, 0, 1, 3, true, 3);
    breaks_none(f);
}

/* --- conflicts --- */

static uint64_t acknowledges_without_writing(struct facts *f)
{
    deposed_leader(f);
    facts_received(f, 1, 0, 3, 1, 1, ENTRIES(E(3, "x"), E(3, "y")), 3);
    facts_answer(f, 0, 1, 3, true, 3);
    return f->sequence[0] - 1;
}

static void conflict_kept(void **state)
{
    struct facts *f = *state;
    uint64_t received = acknowledges_without_writing(f);
    const struct raft_break *b = break_is_at(
        f, RAFT_T10, 0, received, "s0 accepted index 2 of term 3 from s1, but kept its own entry of term 2 there");
    assert_int_equal(b->other, RAFT_T05);
    findings_none(f);

    facts_received(f, 1, 0, 3, 3, 3, HEARTBEAT, 3);
    facts_answer(f, 0, 1, 3, false, 4);
    assert_int_equal(break_find(f, RAFT_T10)->other, RAFT_T00);
    assert_int_equal(facts_finding(f, RAFT_STATE_MACHINE_SAFETY)->index, 2);
}

static void conflict_replaced_after_the_result(void **state)
{
    struct facts *f = *state;
    uint64_t received = acknowledges_without_writing(f);
    facts_append(f, 0, true, 2, 3, "x");
    break_is_at(f, RAFT_T05, 0, received + 1, "s0 acknowledged index 3 to s1 in term 3 before it had written it");
    findings_none(f);
}

/* Both messages arrive before the node writes its commit index, so the index alone looks lawful. */
static void conflict_kept_because_committed(void **state)
{
    struct facts *f = *state;
    deposed_leader(f);
    facts_received(f, 1, 0, 3, 1, 1, HEARTBEAT, 3);
    uint64_t received = f->sequence[0];
    facts_received(f, 1, 0, 3, 1, 1, ENTRIES(E(3, "x"), E(3, "y")), 3);
    moves_state(f, 0, RAFT_FACT_COMMIT, true, 3, 0);
    facts_answer(f, 0, 1, 3, true, 3);
    const struct raft_break *b = break_is_at(
        f, RAFT_T08, 0, received, "s0 took leaderCommit 3 from a message that did not verify its entry at index 2");
    assert_int_equal(b->other, RAFT_T10);
}

/* etcd does not write a commit index by itself. It shows in the answer to a message that starts below it. */
static void commit_shown_by_the_next_result(void **state)
{
    struct facts *f = *state;
    f->model->cluster[0].protocol = "etcd";
    deposed_leader(f);
    facts_received(f, 1, 0, 3, 3, 3, ENTRIES(E(3, "z")), 3);
    uint64_t received = f->sequence[0];
    facts_answer(f, 0, 1, 3, false, 4);
    facts_received(f, 1, 0, 3, 2, 3, ENTRIES(E(3, "y"), E(3, "z")), 3);
    facts_answer(f, 0, 1, 3, true, 3);
    const struct raft_break *b = break_is_at(
        f, RAFT_T08, 0, received, "s0 took leaderCommit 3 from a message that did not verify its entry at index 2");
    assert_int_equal(b->other, RAFT_T00);
}

static void entry_left_out(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_received(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a"), E(2, "b")), 1);
    write_entry(f, 2, 3, 2);
    break_is_at(f, RAFT_T11, 2, f->sequence[2] - 1, "s2 appended index 3 and left out index 2 of the same message");
}

/* No node shows its log. s0 sent an entry as leader, and later accepts a message that contradicts it. */
static void previous_term_not_checked_without_files(void **state)
{
    (void)state;
    struct facts f;
    facts_init(&f, 3);
    moves_elect(&f, 0, 1, 0, 0, "2");
    facts_sent(&f, 0, 2, 1, 0, 0, ENTRIES(E(1, "a")), 0);
    moves_elect(&f, 1, 2, 0, 0, "2");
    facts_sent(&f, 1, 2, 2, 0, 0, ENTRIES(E(2, "x")), 0);
    facts_appended(&f, 1, 0, 2, 1, 2, HEARTBEAT, 0);
    assert_non_null(break_find(&f, RAFT_T17));
    assert_true(break_find(&f, RAFT_T17)->doubts);
    facts_fini(&f);
}

static void tail_not_deleted_from_a_table(void **state)
{
    struct facts *f = *state;
    f->model->cluster[0].protocol = "hashicorp";
    deposed_leader(f);
    facts_received(f, 1, 0, 3, 1, 1, ENTRIES(E(3, "x")), 1);
    write_entry(f, 0, 2, 3);
    const struct raft_break *b =
        break_is_at(f, RAFT_T10, 0, f->sequence[0] - 1,
                    "s0 overwrote the conflict at index 2, but did not delete its entries up to index 4");
    assert_true(b->harmless);
}

static void journal_rewritten_without_a_conflict(void **state)
{
    struct facts *f = *state;
    f->model->cluster[0].protocol = "etcd";
    moves_lead(f);
    facts_received(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    write_entry(f, 1, 2, 2);
    assert_int_equal(break_find(f, RAFT_T10)->index, 2);
    assert_int_equal(f->model->node[1].last, 2);
}

/* --- snapshots --- */

static void snapshot_over_a_longer_log(struct facts *f)
{
    deposed_leader(f);
    facts_snapshot_received(f, 1, 0, 3, 3, 3);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .durable = true, .index = 3, .term = 3});
    facts_snapshot_answer(f, 0, 1, 3);
    facts_received(f, 1, 0, 3, 3, 3, HEARTBEAT, 3);
}

static void tail_kept_behind_a_snapshot(void **state)
{
    struct facts *f = *state;
    snapshot_over_a_longer_log(f);
    facts_answer(f, 0, 1, 3, false, 4);
    break_is_at(f, RAFT_T16, 0, f->sequence[0] - 2,
                "s0 kept its log up to index 4 when it installed a snapshot up to index 3 of term 3, where it had an "
                "entry of term 2");
}

static void tail_dropped_with_a_snapshot(void **state)
{
    struct facts *f = *state;
    snapshot_over_a_longer_log(f);
    facts_answer(f, 0, 1, 3, true, 3);
    breaks_none(f);
}

static void snapshot_with_the_wrong_term(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_snapshot_sent(f, 0, 2, 2, 3, 1);
    break_is_among(f, RAFT_T17, 0, f->sequence[0],
                   "s0 labelled a snapshot with index 3 and term 1; its entry there has term 2");
}

static void leader_skips_an_entry(void **state)
{
    struct facts *f = *state;
    struct raft_message m = facts_message(RAFT_APPEND_ENTRIES, 0, 2, 2);
    m.prev_index = m.prev_term = m.entries = 1;
    m.entry = &(struct raft_entry){.index = 3, .term = 2, .type = 'c'};
    moves_lead(f);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &m});
    break_is_at(f, RAFT_T11, 0, f->sequence[0],
                "s0, leader of term 2, sent s2 AppendEntries that skips from index 1 to index 3");
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(old_leader_obeyed_on_disk),
        TEST(old_leader_obeyed_by_a_leader),
        TEST(old_leader_acknowledged),
        TEST(old_leader_told_the_term),
        TEST(accepted_before_the_new_term),
        TEST(vote_for_an_old_term),
        TEST(deposed_leader_appends),
        TEST(previous_term_not_checked),
        TEST(commit_taken_from_a_rejected_message),
        TEST(gap_accepted),
        TEST(two_messages_before_the_first_write),
        TEST(conflict_kept),
        TEST(conflict_replaced_after_the_result),
        TEST(conflict_kept_because_committed),
        TEST(tail_not_deleted_from_a_table),
        TEST(journal_rewritten_without_a_conflict),
        TEST(tail_kept_behind_a_snapshot),
        TEST(tail_dropped_with_a_snapshot),
        TEST(snapshot_with_the_wrong_term),
        TEST(leader_skips_an_entry),
        TEST(commit_shown_by_the_next_result),
        TEST(entry_left_out),
        cmocka_unit_test(previous_term_not_checked_without_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
