/* The last entry of a log must not mislead an election (raft/rules/log_end.c). */
#include "lib/breaks.h"

static int setup(void **state)
{
    return breaks_setup(state, 3);
}

static uint64_t ask_for_vote(struct facts *f, unsigned node, uint64_t term, uint64_t last, uint64_t last_term)
{
    struct raft_message m = facts_message(RAFT_REQUEST_VOTE, node, 0, term);
    m.prev_index = last;
    m.prev_term = last_term;
    facts_tell(f, node, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &m});
    return f->sequence[node];
}

static uint64_t load(struct facts *f, unsigned node, uint64_t index, uint64_t term)
{
    facts_tell(f, node,
               &(struct raft_fact){.kind = RAFT_FACT_APPEND, .loaded = true, .entry = {.index = index, .term = term}});
    return f->sequence[node];
}

static void last_log_term_is_too_high(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    ask_for_vote(f, 1, 3, 3, 2);
    breaks_none(f);

    uint64_t asked = ask_for_vote(f, 1, 4, 3, 3);
    const struct raft_break *b = break_is_at(
        f, RAFT_T03, 1, asked, "s1 asked for votes in term 4 with lastLogTerm 3, but its entry at index 3 has term 2");
    assert_false(b->doubts);
}

static void vote_arrives(struct facts *f, unsigned voter, unsigned candidate, uint64_t term)
{
    struct raft_message m = facts_message(RAFT_REQUEST_VOTE_RESULT, voter, candidate, term);
    m.success = true;
    facts_tell(f, candidate, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
}

static void a_wrong_last_term_matters_only_if_it_wins_a_vote(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_append(f, 0, true, 4, 2, "c");
    ask_for_vote(f, 1, 3, 3, 3);
    vote_arrives(f, 2, 1, 3); /* The log of s2 is behind in any case. */
    assert_int_not_equal(break_find(f, RAFT_T03)->healed.how, RAFT_HOW_NONE);
    vote_arrives(f, 0, 1, 3);
    assert_int_equal(break_find(f, RAFT_T03)->healed.how, RAFT_HOW_NONE);
}

static void an_entry_that_is_not_written_yet_may_be_named(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_append(f, 1, true, 4, 2, "c");
    facts_received(f, 2, 1, 3, 3, 2, ENTRIES(E(3, "d")), 3);
    ask_for_vote(f, 1, 4, 4, 3);
    assert_null(break_find(f, RAFT_T03));
}

static void a_request_may_wait_while_the_log_changes(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    facts_received(f, 2, 1, 6, 3, 2, HEARTBEAT, 3);
    ask_for_vote(f, 1, 4, 3, 3);
    assert_null(break_find(f, RAFT_T03));
}

/* s1 restarts with terms 1, 2, 4, 4, 2. Returns the event of the last entry. */
static uint64_t load_stale_tail(struct facts *f)
{
    facts_restart(f, 1);
    load(f, 1, 1, 1);
    load(f, 1, 2, 2);
    load(f, 1, 3, 4);
    load(f, 1, 4, 4);
    return load(f, 1, 5, 2);
}

static void replaced_entries_return(void **state)
{
    struct facts *f = *state;
    uint64_t loaded = load_stale_tail(f);
    ask_for_vote(f, 1, 5, 5, 2);
    const struct raft_break *b = break_is_at(
        f, RAFT_T14, 1, loaded,
        "s1 restarted with index 5 of term 2 after an entry of term 4: replaced entries had stayed on its disk");
    assert_int_equal(b->index, 3);
}

static void a_later_record_removes_the_stale_tail(void **state)
{
    struct facts *f = *state;
    load_stale_tail(f);
    load(f, 1, 5, 4);
    ask_for_vote(f, 1, 5, 5, 4);
    breaks_none(f);
}

static void a_snapshot_covers_the_stale_entries(void **state)
{
    struct facts *f = *state;
    load_stale_tail(f);
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .loaded = true, .index = 5, .term = 2});
    ask_for_vote(f, 1, 5, 5, 2);
    breaks_none(f);
}

/* s1 restarts with index 2 in its files, and votes for s2, which lacks it. Returns the event that read the entry. */
static uint64_t vote_after_restart(struct facts *f)
{
    f->model->cluster[0].protocol = "hashicorp";
    facts_restart(f, 1);
    load(f, 1, 1, 1);
    uint64_t loaded = load(f, 1, 2, 2);
    moves_elect(f, 2, 3, 1, 1, "1");
    facts_received(f, 2, 1, 3, 1, 1, ENTRIES(E(3, "x")), 1);
    assert_int_equal(break_find(f, RAFT_T04)->other, RAFT_T14);
    return loaded;
}

static void write_entry(struct facts *f, unsigned node, uint64_t index, uint64_t term)
{
    facts_tell(f, node,
               &(struct raft_fact){.kind = RAFT_FACT_APPEND, .written = true, .entry = {.index = index, .term = term}});
}

static void an_entry_that_is_overwritten_was_not_loaded(void **state)
{
    struct facts *f = *state;
    uint64_t loaded = vote_after_restart(f);
    write_entry(f, 1, 2, 3);
    break_is_among(f, RAFT_T14, 1, loaded, "s1 restarted without index 2 of term 2, which its files hold");
}

static void an_entry_that_is_deleted_was_loaded(void **state)
{
    struct facts *f = *state;
    vote_after_restart(f);
    moves_state(f, 1, RAFT_FACT_TRUNCATE, true, 1, 0);
    write_entry(f, 1, 2, 3);
    assert_null(break_find(f, RAFT_T14));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(last_log_term_is_too_high, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(an_entry_that_is_not_written_yet_may_be_named, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_request_may_wait_while_the_log_changes, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_wrong_last_term_matters_only_if_it_wins_a_vote, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(an_entry_that_is_overwritten_was_not_loaded, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(an_entry_that_is_deleted_was_loaded, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(replaced_entries_return, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_later_record_removes_the_stale_tail, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_covers_the_stale_entries, setup, facts_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
