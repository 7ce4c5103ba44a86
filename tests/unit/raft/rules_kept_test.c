/* A node has what it acknowledged, and a crash belongs to the break that the node had in hand. */
#include "cause/cause.h"
#include "lib/breaks.h"
#include "sources/probed.h"

static void tell_probed(void *context, const struct raft_fact *fact)
{
    struct raft_fact probed = *fact;
    probed.protocol = PROBED_PROTOCOL;
    raft_model_step(context, &probed);
}

static void offer(struct facts *f, uint64_t index)
{
    facts_append(f, 0, false, index, 2, "x");
    facts_sent(f, 0, 1, 2, index - 1, index > 1 ? 2 : 0, ENTRIES({2, "x"}), 0);
    facts_received(f, 0, 1, 2, index - 1, index > 1 ? 2 : 0, ENTRIES({2, "x"}), 0);
}

static void take(struct facts *f, uint64_t index)
{
    offer(f, index);
    facts_append(f, 1, false, index, 2, "x");
    facts_answer(f, 1, 0, 2, true, index);
}

/* s0 leads term 2, and s1 has acknowledged index 3. */
static int setup(void **state)
{
    facts_setup(state, 3);
    struct facts *f = *state;
    f->tell = tell_probed;
    f->context = f->model;
    facts_name(f);
    facts_vote(f, 1, 0, 2);
    facts_role(f, 0, 2, 2);
    for (uint64_t index = 1; index <= 3; index++)
        take(f, index);
    return 0;
}

static uint64_t store(struct facts *f, enum raft_fact_kind kind, uint64_t first, uint64_t last)
{
    facts_tell(f, 1, &(struct raft_fact){.kind = kind, .index = first, .entry.index = last});
    return f->sequence[1];
}

static enum raft_class crash_cause(const struct facts *f, unsigned node)
{
    struct cause c = {0};
    cause_find_crash(&c, f->model, f->process[node]);
    return c.explains_crash ? c.rule_break->class : RAFT_T00;
}

static void refuse(struct facts *f, uint64_t index)
{
    offer(f, index);
    store(f, RAFT_FACT_REFUSED, index, index);
    facts_answer(f, 1, 0, 2, false, index - 1);
}

static void a_refused_entry_may_be_stored_later(void **state)
{
    refuse(*state, 4);
    take(*state, 4);
    take(*state, 5);
    breaks_none(*state);
}

static void a_hole_explains_only_the_crash_at_that_hole(void **state)
{
    struct facts *f = *state;
    refuse(f, 4);
    take(f, 5);
    break_is_at(f, RAFT_T05, 1, f->sequence[1],
                "s1 acknowledged index 5 to s0, although its store had refused index 4");
    assert_int_equal(crash_cause(f, 1), RAFT_T00);
    facts_restart(f, 1);
    store(f, RAFT_FACT_MISSING, 4, 4);
    assert_int_equal(crash_cause(f, 1), RAFT_T05);
    assert_int_equal(crash_cause(f, 0), RAFT_T00);
}

static void a_snapshot_drops_acknowledged_entries(void **state)
{
    struct facts *f = *state;
    facts_snapshot_received(f, 0, 1, 2, 1, 2);
    facts_state(f, 1, RAFT_FACT_SNAPSHOT, 1, 2);
    break_is_at(f, RAFT_T16, 1, store(f, RAFT_FACT_MISSING, 2, 3),
                "s1 dropped its log after a snapshot up to index 1, although it had acknowledged index 3");
    take(f, 2);
    assert_int_equal(crash_cause(f, 1), RAFT_T00);
    store(f, RAFT_FACT_MISSING, 3, 3);
    assert_int_equal(crash_cause(f, 1), RAFT_T16);
}

static void a_later_leader_may_replace_acknowledged_entries(void **state)
{
    struct facts *f = *state;
    facts_received(f, 2, 1, 3, 2, 2, ENTRIES({3, "y"}), 0);
    facts_state(f, 1, RAFT_FACT_TRUNCATE, 2, 0);
    facts_append(f, 1, false, 3, 3, "y");
    store(f, RAFT_FACT_MISSING, 3, 3);
    breaks_none(f);
}

static void only_an_answer_that_arrived_outlasts_a_restart(void **state)
{
    struct facts *f = *state;
    struct raft_message queued = facts_message(RAFT_APPEND_ENTRIES_RESULT, 1, 0, 2);
    queued.success = true;
    queued.match = 4;
    offer(f, 4);
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &queued});
    facts_restart(f, 1);
    store(f, RAFT_FACT_MISSING, 4, 4);
    breaks_none(f);
    break_is_at(f, RAFT_T14, 1, store(f, RAFT_FACT_MISSING, 3, 4),
                "s1 lacks index 3 after a restart, although it had acknowledged index 3");
}

static void a_wrong_request_explains_a_crash_until_it_is_answered(void **state)
{
    struct facts *f = *state;
    facts_sent(f, 0, 1, 2, 3, 0, HEARTBEAT, 0);
    facts_received(f, 0, 1, 2, 3, 2, HEARTBEAT, 0);
    assert_int_equal(crash_cause(f, 1), RAFT_T00);
    facts_received(f, 0, 1, 2, 3, 0, HEARTBEAT, 0);
    assert_int_equal(crash_cause(f, 1), RAFT_T17);
    facts_answer(f, 1, 0, 2, false, 3);
    assert_int_equal(crash_cause(f, 1), RAFT_T00);
}

#define KEPT_TEST(name) cmocka_unit_test_setup_teardown(name, setup, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        KEPT_TEST(a_refused_entry_may_be_stored_later),
        KEPT_TEST(a_hole_explains_only_the_crash_at_that_hole),
        KEPT_TEST(a_snapshot_drops_acknowledged_entries),
        KEPT_TEST(a_later_leader_may_replace_acknowledged_entries),
        KEPT_TEST(only_an_answer_that_arrived_outlasts_a_restart),
        KEPT_TEST(a_wrong_request_explains_a_crash_until_it_is_answered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
