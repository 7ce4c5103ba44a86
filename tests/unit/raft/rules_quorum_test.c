/* Commits and elections without a majority: which class fits, and when a second class fits too. */
#include <stdio.h>

#include "lib/breaks.h"

static int setup(void **state)
{
    return breaks_setup(state, 3);
}

static int setup_one(void **state)
{
    return breaks_setup(state, 1);
}

static void assert_classes(const struct facts *f, enum raft_class class, enum raft_class other)
{
    assert_int_not_equal(f->model->breaks, 0);
    const struct raft_break *b = &f->model->rule_break[f->model->breaks - 1];
    assert_string_equal(raft_classes[b->class].id, raft_classes[class].id);
    assert_int_equal(b->other, other);
}

static void commits_index_4(struct facts *f)
{
    facts_sent(f, 0, 2, 2, 1, 1, HEARTBEAT, 4);
}

static void sends_index_4(struct facts *f)
{
    moves_lead(f);
    facts_append(f, 0, true, 4, 2, "c");
    facts_sent(f, 0, 1, 2, 3, 2, ENTRIES(E(2, "c")), 3);
}

/* --- too few copies, or a misread response --- */

static void no_response_at_all(void **state)
{
    struct facts *f = *state;
    sends_index_4(f);
    commits_index_4(f);
    assert_classes(f, RAFT_T09, RAFT_T00);
}

static void after_a_heartbeat_response(void **state)
{
    struct facts *f = *state;
    struct raft_message response = facts_message(RAFT_OTHER, 1, 0, 2);
    response.success = true;
    sends_index_4(f);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &response});
    commits_index_4(f);
    assert_classes(f, RAFT_T09, RAFT_T12);
}

static void after_a_rejection(void **state)
{
    struct facts *f = *state;
    sends_index_4(f);
    facts_answer(f, 1, 0, 2, false, 3);
    commits_index_4(f);
    assert_classes(f, RAFT_T12, RAFT_T09);
}

/* The leader has shown that it needs no response. A later one that happens to precede a commit explains nothing. */
static void too_few_is_remembered(void **state)
{
    struct facts *f = *state;
    sends_index_4(f);
    commits_index_4(f);
    facts_append(f, 0, true, 5, 2, "d");
    facts_sent(f, 0, 1, 2, 4, 2, ENTRIES(E(2, "d")), 4);
    facts_answer(f, 1, 0, 2, true, 3);
    facts_sent(f, 0, 2, 2, 1, 1, HEARTBEAT, 5);
    assert_classes(f, RAFT_T09, RAFT_T00);
    assert_null(break_find(f, RAFT_T12));
}

static void commits_before_its_first_message(void **state)
{
    struct facts *f = *state;
    struct raft_fact entry = {.kind = RAFT_FACT_APPEND, .written = true, .entry = {.index = 4, .term = 3}};
    moves_lead(f);
    moves_elect(f, 1, 3, 3, 2, "2");
    facts_tell(f, 1, &entry);
    moves_state(f, 1, RAFT_FACT_COMMIT, true, 4, 0);
    assert_classes(f, RAFT_T09, RAFT_T00);
    assert_null(break_find(f, RAFT_T08));
}

/* --- configurations --- */

/* etcd creates a cluster with one entry for each member. */
static void founded_member_by_member(struct facts *f)
{
    static const char *const members[] = {"0", "0 1", "0 1 2"};
    for (unsigned node = 0; node < 3; node++) {
        for (uint64_t index = 1; index <= 3; index++) {
            facts_append(f, node, true, index, 1, index == 1 ? "boot" : members[index - 1]);
            moves_members(f, node, index, members[index - 1]);
        }
    }
}

static void founding_entries_explain_no_commit(void **state)
{
    struct facts *f = *state;
    founded_member_by_member(f);
    moves_elect(f, 0, 2, 3, 1, "1");
    facts_append(f, 0, true, 4, 2, "a");
    facts_sent(f, 0, 1, 2, 3, 1, ENTRIES(E(2, "a")), 4);
    assert_classes(f, RAFT_T09, RAFT_T00);
}

static void founding_entries_explain_no_election(void **state)
{
    struct facts *f = *state;
    founded_member_by_member(f);
    facts_answer(f, 1, 0, 1, false, 0);
    facts_sent(f, 0, 1, 2, 3, 1, HEARTBEAT, 0);
    assert_classes(f, RAFT_T02, RAFT_T00);
}

/* Two of three hold the entry that adds a fourth server. */
static void grows_to_four(struct facts *f)
{
    sends_index_4(f);
    moves_members(f, 0, 4, "0 1 2 3");
    moves_replicate(f, 0, 1, 2, 3, 2, ENTRIES(E(2, "c")), 3);
    commits_index_4(f);
}

static void previous_configuration_or_too_few(void **state)
{
    grows_to_four(*state);
    assert_classes(*state, RAFT_T19, RAFT_T09);
}

static void nuraft_commits_a_change_by_the_old_members(void **state)
{
    struct facts *f = *state;
    f->model->cluster[0].protocol = "nuraft";
    grows_to_four(f);
    breaks_none(f);
}

static void nuraft_may_have_a_custom_quorum(void **state)
{
    struct facts *f = *state;
    f->model->cluster[0].protocol = "nuraft";
    sends_index_4(f);
    commits_index_4(f);
    assert_true(break_find(f, RAFT_T09)->harmless);
    assert_true(break_find(f, RAFT_T09)->doubts);
}

/* --- heartbeats with a commit index --- */

static void heartbeat(struct facts *f, unsigned to, uint64_t commit)
{
    struct raft_message m = facts_message(RAFT_APPEND_ENTRIES, 0, to, 2);
    m.commit_only = true;
    m.commit = commit;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &m});
}

static void heartbeat_within_the_acknowledgement(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    heartbeat(f, 1, 3);
    heartbeat(f, 2, 0);
    breaks_none(f);
}

static void heartbeat_commits_a_foreign_entry(void **state)
{
    struct facts *f = *state;
    facts_append(f, 2, true, 2, 1, "old");
    moves_lead(f);
    heartbeat(f, 2, 3);
    const struct raft_break *b =
        break_is_at(f, RAFT_T08, 0, f->sequence[0],
                    "s0, leader of term 2, told s2 to commit up to index 3, which s2 had not acknowledged");
    assert_int_equal(b->spoils, RAFT_SPOILS_LOG);
    assert_int_equal(b->index, 2);
}

static void heartbeat_commits_what_was_rejected(void **state)
{
    struct facts *f = *state;
    facts_append(f, 2, true, 2, 1, "old");
    moves_lead(f);
    facts_answer(f, 2, 0, 2, false, 2);
    heartbeat(f, 2, 2);
    assert_classes(f, RAFT_T12, RAFT_T08);
}

/* --- a database ahead of the commit index --- */

static void database_holds_an_uncommitted_entry(void **state)
{
    struct facts *f = *state;
    sends_index_4(f);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_APPLY, .from_database = true, .entry.index = 4});
    assert_classes(f, RAFT_T23, RAFT_T09);
    assert_true(break_find(f, RAFT_T23)->harmless);
    assert_int_equal(break_find(f, RAFT_T23)->healed.how, RAFT_HOW_NONE);

    moves_replicate(f, 0, 1, 2, 3, 2, ENTRIES(E(2, "c")), 3);
    commits_index_4(f);
    assert_int_not_equal(break_find(f, RAFT_T23)->healed.how, RAFT_HOW_NONE);
}

/* --- votes --- */

static void vote_after_a_restart(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_restart(f, 1);
    for (uint64_t index = 1; index <= 3; index++) {
        struct raft_entry entry = {.index = index, .term = index == 1 ? 1 : 2};
        facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_APPEND, .loaded = true, .entry = entry});
    }
    moves_elect(f, 2, 3, 1, 1, "1");
    assert_classes(f, RAFT_T04, RAFT_T14);
}

static void two_requests_then_two_votes(struct facts *f)
{
    for (unsigned candidate = 0; candidate < 2; candidate++) {
        struct raft_message request = facts_message(RAFT_REQUEST_VOTE, candidate, 2, 2);
        request.prev_index = request.prev_term = 1;
        facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &request});
    }
    for (unsigned candidate = 0; candidate < 2; candidate++) {
        struct raft_message result = facts_message(RAFT_REQUEST_VOTE_RESULT, 2, candidate, 2);
        result.success = true;
        facts_tell(f, 2, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &result});
    }
}

static void second_vote_may_be_a_race(void **state)
{
    two_requests_then_two_votes(*state);
    assert_classes(*state, RAFT_T18, RAFT_T01);
}

static void second_vote_in_one_thread_is_no_race(void **state)
{
    struct facts *f = *state;
    f->model->cluster[0].protocol = "etcd";
    two_requests_then_two_votes(f);
    assert_classes(f, RAFT_T01, RAFT_T00);
}

/* --- a cluster of one --- */

static void client(struct facts *f, enum raft_type type, const char *request)
{
    struct raft_message m = {.type = type, .success = type == RAFT_CLIENT_RESULT, .client.kind = CLIENT_PUT};
    snprintf(m.client.request, sizeof m.client.request, "%s", request);
    facts_tell(
        f, 0,
        &(struct raft_fact){.kind = type == RAFT_CLIENT_RESULT ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED, .message = &m});
}

static void entry(struct facts *f, uint64_t index, uint64_t term, bool is_synced)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .written = !is_synced, .durable = is_synced, .again = is_synced};
    fact.entry = (struct raft_entry){.index = index, .term = term, .type = 'c'};
    facts_tell(f, 0, &fact);
}

static void alone_answers_before_the_sync(void **state)
{
    struct facts *f = *state;
    client(f, RAFT_CLIENT_REQUEST, "a");
    entry(f, 2, 2, false);
    client(f, RAFT_CLIENT_RESULT, "a");
    const struct raft_break *b =
        break_is_at(f, RAFT_T05, 0, f->sequence[0], "s0, the only voter, answered a write before index 2 was synced");
    assert_false(b->harmless);
    assert_int_equal(b->healed.how, RAFT_HOW_NONE);

    entry(f, 2, 2, true);
    assert_int_not_equal(break_find(f, RAFT_T05)->healed.how, RAFT_HOW_NONE);
}

static void alone_answers_after_the_sync(void **state)
{
    struct facts *f = *state;
    client(f, RAFT_CLIENT_REQUEST, "a");
    entry(f, 2, 2, false);
    entry(f, 2, 2, true);
    client(f, RAFT_CLIENT_RESULT, "a");
    breaks_none(f);
}

static void alone_may_be_writing_another_request(void **state)
{
    struct facts *f = *state;
    client(f, RAFT_CLIENT_REQUEST, "a");
    entry(f, 2, 2, false);
    entry(f, 2, 2, true);
    client(f, RAFT_CLIENT_REQUEST, "b");
    entry(f, 3, 2, false);
    client(f, RAFT_CLIENT_RESULT, "a");
    assert_true(break_find(f, RAFT_T05)->harmless);
}

/* etcd writes the entry and the commit index together. Nobody was told of either. */
static void alone_loses_an_unsynced_commit(void **state)
{
    struct facts *f = *state;
    entry(f, 2, 2, false);
    moves_state(f, 0, RAFT_FACT_COMMIT, true, 2, 0);
    facts_restart(f, 0);
    facts_append(f, 0, true, 2, 3, "no-op");
    moves_state(f, 0, RAFT_FACT_COMMIT, true, 2, 0);
    findings_none(f);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, facts_teardown)
#define TEST_ALONE(function) cmocka_unit_test_setup_teardown(function, setup_one, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_response_at_all),
        TEST(after_a_heartbeat_response),
        TEST(after_a_rejection),
        TEST(too_few_is_remembered),
        TEST(commits_before_its_first_message),
        TEST(founding_entries_explain_no_commit),
        TEST(founding_entries_explain_no_election),
        TEST(previous_configuration_or_too_few),
        TEST(nuraft_commits_a_change_by_the_old_members),
        TEST(nuraft_may_have_a_custom_quorum),
        TEST(heartbeat_within_the_acknowledgement),
        TEST(heartbeat_commits_a_foreign_entry),
        TEST(heartbeat_commits_what_was_rejected),
        TEST(vote_after_a_restart),
        TEST(database_holds_an_uncommitted_entry),
        TEST(second_vote_may_be_a_race),
        TEST(second_vote_in_one_thread_is_no_race),
        TEST_ALONE(alone_answers_before_the_sync),
        TEST_ALONE(alone_answers_after_the_sync),
        TEST_ALONE(alone_may_be_writing_another_request),
        TEST_ALONE(alone_loses_an_unsynced_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
