/* What a message or a write does not show: the node's present state, a log that an unread message has replaced, and
 * the terms inside a snapshot. Each correct scene has a faulty twin, which must still be reported. */
#include "lib/breaks.h"

static int setup_files(void **state)
{
    breaks_setup(state, 3);
    moves_lead(*state);
    return 0;
}

/* Only messages are seen. s0 leads term 1, has committed index 1, and has sent three more entries that nobody got. */
static int setup_messages(void **state)
{
    facts_setup(state, 3);
    struct facts *f = *state;
    facts_name(f);
    facts_vote(f, 1, 0, 1);
    for (unsigned i = 1; i < 3; i++)
        facts_appended(f, 0, i, 1, 0, 0, ENTRIES(E(1, "a")), 0);
    facts_appended(f, 0, 1, 1, 1, 1, HEARTBEAT, 1);
    facts_sent(f, 0, 1, 1, 1, 1, ENTRIES(E(1, "lost 2"), E(1, "lost 3"), E(1, "lost 4")), 1);
    moves_elect(f, 1, 2, 1, 1, "2");
    facts_appended(f, 1, 2, 2, 1, 1, ENTRIES(E(2, "b"), E(2, "c"), E(2, "d"), E(2, "e")), 1);
    facts_appended(f, 1, 2, 2, 5, 2, HEARTBEAT, 5);
    return 0;
}

static void tell(struct facts *f, unsigned node, enum raft_fact_kind kind, const struct raft_message *m)
{
    facts_tell(f, node, &(struct raft_fact){.kind = kind, .message = m});
}

/* ---- queues ---- */

static void grants_and_sends_heartbeats(struct facts *f, bool first_has_waited)
{
    struct raft_message request = facts_message(RAFT_REQUEST_VOTE, 1, 0, 3);
    struct raft_message vote = facts_message(RAFT_REQUEST_VOTE_RESULT, 0, 1, 3);
    request.pre_vote = vote.pre_vote = vote.success = true;
    request.prev_index = 3;
    request.prev_term = 2;
    tell(f, 0, RAFT_FACT_RECEIVED, &request);
    tell(f, 0, RAFT_FACT_SENT, &vote);

    struct raft_message heartbeat = facts_message(RAFT_APPEND_ENTRIES, 0, 2, 2);
    heartbeat.queued = first_has_waited;
    tell(f, 0, RAFT_FACT_SENT, &heartbeat);
    heartbeat.queued = false;
    tell(f, 0, RAFT_FACT_SENT, &heartbeat);
}

static void old_heartbeats_show_no_leader(void **state)
{
    grants_and_sends_heartbeats(*state, true);
    assert_null(break_find(*state, RAFT_T22));
}

static void new_heartbeats_show_a_leader(void **state)
{
    grants_and_sends_heartbeats(*state, false);
    assert_non_null(break_find(*state, RAFT_T22));
}

/* s0 has indexes 4 and 5 on its disk. A leader of term 3 sends a heartbeat, and then another index 4. */
static void is_told_to_delete(struct facts *f)
{
    facts_append(f, 0, true, 4, 2, "lost 4");
    facts_append(f, 0, true, 5, 2, "lost 5");
    moves_elect(f, 1, 3, 3, 2, "2");
    facts_received(f, 1, 0, 3, 3, 2, HEARTBEAT, 3);
    facts_received(f, 1, 0, 3, 3, 2, ENTRIES(E(3, "c")), 3);
}

/* libraft answers a heartbeat with the end of its log. */
static void acknowledges_old_end(struct facts *f, bool has_waited)
{
    struct raft_message result = facts_message(RAFT_APPEND_ENTRIES_RESULT, 0, 1, 3);
    result.success = true;
    result.match = 5;
    result.queued = has_waited;
    tell(f, 0, RAFT_FACT_SENT, &result);
}

static void result_is_older_than_a_deletion(void **state)
{
    is_told_to_delete(*state);
    moves_state(*state, 0, RAFT_FACT_TRUNCATE, true, 3, 0);
    acknowledges_old_end(*state, true);
    assert_null(break_find(*state, RAFT_T05));
}

static void result_follows_a_deletion(void **state)
{
    is_told_to_delete(*state);
    moves_state(*state, 0, RAFT_FACT_TRUNCATE, true, 3, 0);
    acknowledges_old_end(*state, false);
    assert_non_null(break_find(*state, RAFT_T05));
}

/* s0 deletes index 5, but keeps its conflicting index 4. */
static void deletes_too_little(struct facts *f)
{
    facts_append(f, 0, true, 4, 2, "lost 4");
    facts_append(f, 0, true, 5, 2, "lost 5");
    moves_elect(f, 1, 3, 3, 2, "2");
    facts_received(f, 1, 0, 3, 3, 2, ENTRIES(E(3, "c"), E(3, "d")), 3);
    moves_state(f, 0, RAFT_FACT_TRUNCATE, true, 4, 0);
}

static void result_is_older_than_half_a_deletion(void **state)
{
    deletes_too_little(*state);
    acknowledges_old_end(*state, true);
    assert_null(break_find(*state, RAFT_T10));
}

static void result_follows_an_append_after_the_conflict(void **state)
{
    deletes_too_little(*state);
    facts_append(*state, 0, true, 5, 3, "d");
    acknowledges_old_end(*state, true);
    assert_non_null(break_find(*state, RAFT_T10));
}

static void deletes_late(struct facts *f, uint64_t last)
{
    is_told_to_delete(f);
    acknowledges_old_end(f, true);
    facts_received(f, 1, 0, 3, 4, 3, ENTRIES(E(3, "d")), 3);
    moves_state(f, 0, RAFT_FACT_TRUNCATE, true, last, 0);
}

static void deletion_waits_for_the_disk(void **state)
{
    deletes_late(*state, 3);
    assert_null(break_find(*state, RAFT_T10));
    assert_null(break_find(*state, RAFT_T05));
}

static void deletion_goes_too_far(void **state)
{
    deletes_late(*state, 2);
    assert_non_null(break_find(*state, RAFT_T10));
}

/* ---- snapshots that were not read ---- */

static void is_innocent(struct facts *f)
{
    findings_none(f);
    breaks_none(f);
}

static void unread_message_ends_the_inference(void **state)
{
    const struct raft_message unread = facts_message(RAFT_OTHER, 2, 0, 2);
    tell(*state, 0, RAFT_FACT_RECEIVED, &unread);
    facts_appended(*state, 1, 0, 2, 4, 2, ENTRIES(E(2, "e")), 5);
    facts_appended(*state, 1, 0, 2, 5, 2, HEARTBEAT, 5);
    is_innocent(*state);
}

static void snapshot_came_by_another_way(void **state)
{
    facts_appended(*state, 1, 0, 2, 4, 2, ENTRIES(E(2, "e")), 5);
    facts_appended(*state, 1, 0, 2, 5, 2, HEARTBEAT, 5);
    is_innocent(*state);
}

static void leads_after_an_unread_snapshot(void **state)
{
    const struct raft_message unread = facts_message(RAFT_OTHER, 1, 0, 2);
    tell(*state, 0, RAFT_FACT_RECEIVED, &unread);
    moves_elect(*state, 0, 3, 5, 2, "2");
    facts_sent(*state, 0, 2, 3, 5, 2, HEARTBEAT, 5);
    is_innocent(*state);
}

static void no_snapshot_has_uncommitted_entries(void **state)
{
    facts_appended(*state, 1, 0, 2, 4, 2, ENTRIES(E(2, "e")), 1);
    facts_appended(*state, 1, 0, 2, 5, 2, HEARTBEAT, 5);
    assert_true(break_find(*state, RAFT_T17)->doubts);
    assert_non_null(facts_finding(*state, RAFT_STATE_MACHINE_SAFETY));
}

/* ---- terms inside a snapshot ---- */

static void term_of_the_snapshot(void **state)
{
    moves_state(*state, 0, RAFT_FACT_SNAPSHOT, true, 3, 2);
    facts_sent(*state, 0, 2, 2, 1, 2, HEARTBEAT, 3);
    is_innocent(*state);
}

static void wrong_term_at_the_end_of_the_snapshot(void **state)
{
    moves_state(*state, 0, RAFT_FACT_SNAPSHOT, true, 3, 2);
    facts_sent(*state, 0, 2, 2, 3, 1, HEARTBEAT, 3);
    assert_non_null(break_find(*state, RAFT_T17));
}

static void term_of_an_unseen_snapshot(void **state)
{
    facts_appended(*state, 1, 0, 2, 1, 2, HEARTBEAT, 5);
    facts_sent(*state, 1, 0, 2, 3, 0, HEARTBEAT, 5);
    is_innocent(*state);
}

#define FILES(name) cmocka_unit_test_setup_teardown(name, setup_files, facts_teardown)
#define MESSAGES(name) cmocka_unit_test_setup_teardown(name, setup_messages, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FILES(old_heartbeats_show_no_leader),
        FILES(new_heartbeats_show_a_leader),
        FILES(result_is_older_than_a_deletion),
        FILES(result_follows_a_deletion),
        FILES(result_is_older_than_half_a_deletion),
        FILES(result_follows_an_append_after_the_conflict),
        FILES(deletion_waits_for_the_disk),
        FILES(deletion_goes_too_far),
        MESSAGES(unread_message_ends_the_inference),
        MESSAGES(snapshot_came_by_another_way),
        MESSAGES(leads_after_an_unread_snapshot),
        MESSAGES(no_snapshot_has_uncommitted_entries),
        FILES(term_of_the_snapshot),
        FILES(wrong_term_at_the_end_of_the_snapshot),
        MESSAGES(term_of_an_unseen_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
