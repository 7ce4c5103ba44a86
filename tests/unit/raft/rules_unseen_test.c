/* Clusters of which only the messages are seen: what a refusal corrects, and which rules can still be checked. */
#include "cause/cause.h"
#include "lib/breaks.h"

static void generic_tell(void *context, const struct raft_fact *fact)
{
    struct facts *f = context;
    struct raft_fact copy = *fact;
    copy.protocol = "generic";
    raft_model_step(f->model, &copy);
}

/* s0 leads term 1, and both followers have acknowledged two entries. */
static int setup(void **state)
{
    facts_setup(state, 3);
    struct facts *f = *state;
    f->tell = generic_tell;
    f->context = f;
    facts_name(f);
    for (unsigned i = 0; i < 3; i++)
        facts_tell(f, i, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .text = "0 1 2"});
    facts_vote(f, 1, 0, 1);
    for (unsigned i = 1; i < 3; i++)
        facts_appended(f, 0, i, 1, 0, 0, ENTRIES(E(1, "a"), E(1, "b")), 0);
    return 0;
}

static void refuses(struct facts *f, uint64_t previous, const struct facts_entry *entries)
{
    facts_received(f, 0, 1, 1, previous, 1, entries, 0);
    facts_answer(f, 1, 0, 1, false, 0);
}

static bool is_reported(struct facts *f, enum raft_class class)
{
    raft_model_finish(f->model);
    cause_drop_harmless(f->model);
    return break_find(f, class) != NULL;
}

/* ---- the inferred log ---- */

static void only_a_leader_shows_its_entries(void **state)
{
    struct facts *f = *state;
    struct raft_node *n = f->model->node;
    assert_true(raft_slot_is_seen(&n[0], raft_node_slot(&n[0], 2)));
    assert_false(raft_slot_is_seen(&n[1], raft_node_slot(&n[1], 2)));
    facts_appended(f, 1, 0, 2, 2, 1, HEARTBEAT, 0);
    assert_false(raft_slot_is_seen(&n[0], raft_node_slot(&n[0], 2)));
}

static void refusal_takes_an_entry_back(void **state)
{
    struct facts *f = *state;
    refuses(f, 2, HEARTBEAT);
    assert_int_equal(f->model->node[1].last, 1);
    facts_appended(f, 0, 1, 1, 2, 1, HEARTBEAT, 0);
    assert_int_equal(f->model->node[1].last, 2);
    breaks_none(f);
}

static void refusal_after_a_restart(void **state)
{
    struct facts *f = *state;
    facts_restart(f, 1);
    refuses(f, 2, HEARTBEAT);
    assert_int_equal(f->model->node[1].answers.denied, 2);
}

static void late_request_corrects_nothing(void **state)
{
    struct facts *f = *state;
    refuses(f, 1, HEARTBEAT);
    assert_int_equal(f->model->node[1].last, 2);
}

static void stale_term_corrects_nothing(void **state)
{
    struct facts *f = *state;
    facts_received(f, 2, 1, 2, 2, 1, HEARTBEAT, 0);
    facts_received(f, 0, 1, 1, 2, 1, HEARTBEAT, 0);
    facts_answer(f, 1, 0, 2, false, 0);
    assert_int_equal(f->model->node[1].last, 2);
}

static void overtaken_request_corrects_nothing(void **state)
{
    struct facts *f = *state;
    facts_received(f, 0, 1, 1, 3, 1, ENTRIES(E(1, "d")), 0);
    facts_appended(f, 0, 1, 1, 2, 1, ENTRIES(E(1, "c")), 0);
    facts_answer(f, 1, 0, 1, false, 0);
    assert_int_equal(f->model->node[1].last, 3);
}

/* ---- a follower that contradicts itself ---- */

static void refuses_and_acknowledges(struct facts *f, const struct facts_entry *refused)
{
    for (int round = 0; round < 4; round++) {
        refuses(f, 2, refused);
        facts_appended(f, 0, 1, 1, 1, 1, ENTRIES(E(1, "b")), 0);
    }
}

static void dropped_entry(void **state)
{
    refuses_and_acknowledges(*state, HEARTBEAT);
    assert_true(is_reported(*state, RAFT_T11));
    assert_true(break_find(*state, RAFT_T11)->is_lasting);
}

static void kept_entry(void **state)
{
    struct facts *f = *state;
    for (int round = 0; round < 3; round++) {
        facts_received(f, 2, 1, 2, 1, 1, ENTRIES(E(2, "x")), 0);
        facts_answer(f, 1, 2, 2, true, 2);
        facts_received(f, 2, 1, 2, 2, 2, HEARTBEAT, 0);
        facts_answer(f, 1, 2, 2, false, 0);
    }
    assert_true(is_reported(f, RAFT_T10));
}

static void busy_follower(void **state)
{
    for (int i = 0; i < 10; i++)
        refuses(*state, 2, HEARTBEAT);
    assert_false(is_reported(*state, RAFT_T11));
}

static void follower_that_recovers(void **state)
{
    refuses_and_acknowledges(*state, HEARTBEAT);
    facts_appended(*state, 0, 1, 1, 2, 1, HEARTBEAT, 0);
    assert_false(is_reported(*state, RAFT_T11));
}

static void follower_that_cannot_write(void **state)
{
    refuses_and_acknowledges(*state, ENTRIES(E(1, "c")));
    assert_false(is_reported(*state, RAFT_T11));
}

/* ---- a leader that commits alone ---- */

static void commits_alone(struct facts *f, uint64_t index, unsigned told)
{
    for (unsigned i = 1; i <= told; i++)
        facts_sent(f, 0, i, 1, index - 1, 1, ENTRIES(E(1, "c")), index);
}

static void still_leads_all_members(void **state)
{
    commits_alone(*state, 3, 2);
    commits_alone(*state, 4, 2);
    assert_true(is_reported(*state, RAFT_T09));
}

static void may_have_removed_members(void **state)
{
    commits_alone(*state, 3, 2);
    commits_alone(*state, 4, 1);
    assert_false(is_reported(*state, RAFT_T09));
}

static void may_have_unread_acknowledgements(void **state)
{
    const struct raft_message reply = facts_message(RAFT_OTHER, 1, 0, 1);
    facts_sent(*state, 0, 1, 1, 2, 1, ENTRIES(E(1, "c"), E(1, "c")), 2);
    facts_tell(*state, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &reply});
    commits_alone(*state, 3, 2);
    commits_alone(*state, 4, 2);
    assert_false(is_reported(*state, RAFT_T09));
}

static void the_others_elect_a_leader(void **state)
{
    commits_alone(*state, 3, 1);
    moves_elect(*state, 1, 2, 2, 1, "2");
    facts_sent(*state, 1, 2, 2, 2, 1, HEARTBEAT, 0);
    assert_true(is_reported(*state, RAFT_T09));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_leader_shows_its_entries),
        TEST(refusal_takes_an_entry_back),
        TEST(refusal_after_a_restart),
        TEST(late_request_corrects_nothing),
        TEST(stale_term_corrects_nothing),
        TEST(overtaken_request_corrects_nothing),
        TEST(dropped_entry),
        TEST(kept_entry),
        TEST(busy_follower),
        TEST(follower_that_recovers),
        TEST(follower_that_cannot_write),
        TEST(still_leads_all_members),
        TEST(may_have_removed_members),
        TEST(may_have_unread_acknowledgements),
        TEST(the_others_elect_a_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
