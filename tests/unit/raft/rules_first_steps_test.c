/* Steps that have done no harm yet: a cleared vote, and state that a node deletes or loses. */
#include <string.h>

#include "lib/breaks.h"
#include "sources/probed.h"
#include "util/text.h"

#define SECOND UINT64_C(1000000000)

static int setup(void **state)
{
    facts_setup(state, 3);
    facts_name(*state);
    return 0;
}

static uint64_t tell(struct facts *f, unsigned node, struct raft_fact fact)
{
    facts_tell(f, node, &fact);
    return f->sequence[node];
}

/* ---- a cleared vote ---- */

static uint64_t vote_mark(struct facts *f, uint64_t term, const char *candidate)
{
    struct raft_fact fact = {.kind = RAFT_FACT_VOTE, .term = term};
    text_copy(candidate, fact.peer, sizeof fact.peer);
    return tell(f, 1, fact);
}

/* A record of s1's file. Returns the event of its term. */
static uint64_t record(struct facts *f, const char *protocol, uint64_t term, const char *candidate)
{
    struct raft_fact fact = {
        .kind = RAFT_FACT_TERM, .term = term, .protocol = protocol, .written = true, .durable = true};
    const uint64_t at = tell(f, 1, fact);
    fact.kind = RAFT_FACT_VOTE;
    text_copy(candidate, fact.peer, sizeof fact.peer);
    if (*candidate)
        tell(f, 1, fact);
    return at;
}

static void follows(struct facts *f, uint64_t term)
{
    facts_received(f, 0, 1, term, 0, 0, HEARTBEAT, 0);
    facts_answer(f, 1, 0, term, true, 0);
}

static const char cleared[] = "s1 cleared its vote for s0 and stayed in term 2, so it could vote again in that term";

static void a_vote_is_cleared_in_its_term(void **state)
{
    struct facts *f = *state;
    vote_mark(f, 2, "0");
    const uint64_t at = vote_mark(f, 2, "");
    breaks_none(f);
    follows(f, 2);
    assert_true(break_is_at(f, RAFT_T01, 1, at, cleared)->is_latent);
}

static void a_second_vote_names_the_cleared_one(void **state)
{
    struct facts *f = *state;
    vote_mark(f, 2, "0");
    const uint64_t at = vote_mark(f, 2, "");
    vote_mark(f, 2, "2");
    const struct raft_break *b = break_find(f, RAFT_T01);
    assert_string_equal(b->shape, "second");
    assert_int_equal(b->reason[b->reasons - 1].at.sequence, at);
}

static void a_vote_may_be_cleared_before_the_next_term(void **state)
{
    struct facts *f = *state;
    vote_mark(f, 2, "0");
    vote_mark(f, 2, "");
    facts_role(f, 1, 2, 0);
    facts_state(f, 1, RAFT_FACT_TERM, 0, 3);
    vote_mark(f, 3, "");
    follows(f, 3);
    breaks_none(f);
}

static void a_stored_vote_is_cleared(void **state)
{
    struct facts *f = *state;
    record(f, "etcd", 2, "");
    record(f, "etcd", 2, "0");
    record(f, "etcd", 2, "0");
    follows(f, 2);
    breaks_none(f);
    const uint64_t at = record(f, "etcd", 2, "");
    follows(f, 2);
    break_is_at(f, RAFT_T01, 1, at, cleared);
}

/* Kafka stores the leader of a term in place of the vote, and hashicorp/raft has a key for each. */
static void other_files_may_write_a_term_alone(void **state)
{
    struct facts *f = *state;
    record(f, "kraft", 2, "0");
    record(f, "kraft", 2, "");
    follows(f, 2);
    breaks_none(f);
}

/* ---- nodes that probes read ---- */

static uint64_t probed(struct facts *f, unsigned node, struct raft_fact fact)
{
    fact.protocol = PROBED_PROTOCOL;
    return tell(f, node, fact);
}

static void members(struct facts *f, unsigned node, uint64_t index, const char *text)
{
    probed(f, node,
           (struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = index, .text = text, .deferred = true});
}

static void born(struct facts *f, unsigned node)
{
    struct raft_fact fact = {.kind = RAFT_FACT_NODE,
                             .index = PROBED_DIALECT_STATED | 1u << PROBED_FLAG_reports_loaded_log};
    text_number(node, fact.peer, sizeof fact.peer);
    probed(f, node, fact);
}

static void append(struct facts *f, unsigned node, uint64_t index)
{
    probed(f, node,
           (struct raft_fact){.kind = RAFT_FACT_APPEND, .index = index, .term = 2, .entry = {index, 2, .type = '?'}});
}

/* s0 leads term 2, and all have committed index 3. */
static int group_setup(void **state)
{
    facts_setup(state, 3);
    struct facts *f = *state;
    for (unsigned node = 0; node < 3; node++) {
        born(f, node);
        members(f, node, 0, "0 1 2");
    }
    moves_elect(f, 0, 2, 0, 0, "12");
    for (unsigned node = 0; node < 3; node++) {
        probed(f, node, (struct raft_fact){.kind = RAFT_FACT_ROLE, .term = 2, .role = node ? 0 : 2});
        for (uint64_t index = 1; index <= 3; index++)
            append(f, node, index);
    }
    for (unsigned node = 1; node < 3; node++) {
        facts_appended(f, 0, node, 2, 3, 2, HEARTBEAT, 0);
        facts_received(f, 0, node, 2, 3, 2, HEARTBEAT, 3);
    }
    for (unsigned node = 0; node < 3; node++)
        probed(f, node, (struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = 3});
    return 0;
}

static uint64_t deletes(struct facts *f, unsigned node)
{
    return probed(f, node, (struct raft_fact){.kind = RAFT_FACT_STOP, .index = PROBED_DELETED, .time = SECOND});
}

static void leads_until(struct facts *f, uint64_t time)
{
    struct raft_message m = facts_message(RAFT_APPEND_ENTRIES, 0, 1, 2);
    m.prev_index = m.commit = 3;
    m.prev_term = 2;
    probed(f, 0, (struct raft_fact){.kind = RAFT_FACT_SENT, .term = 2, .message = &m, .time = time});
}

/* s1 starts again with the entries up to `last`, and stands for election. */
static void returns(struct facts *f, uint64_t term, uint64_t last)
{
    facts_restart(f, 1);
    born(f, 1);
    for (uint64_t index = 1; index <= last; index++)
        append(f, 1, index);
    probed(f, 1, (struct raft_fact){.kind = RAFT_FACT_VOTE, .term = term, .peer = "1"});
    raft_model_finish(f->model);
}

static const char deleted[] = "s1 deleted its term, vote and log while it remained a voter; it had committed index 3";

static void a_voter_deletes_its_state(void **state)
{
    struct facts *f = *state;
    const uint64_t at = deletes(f, 1);
    leads_until(f, 20 * SECOND);
    raft_model_finish(f->model);
    break_is_at(f, RAFT_T14, 1, at, deleted);
}

static void a_voter_returns_without_its_state(void **state)
{
    struct facts *f = *state;
    const uint64_t at = deletes(f, 1);
    returns(f, 1, 0);
    assert_int_equal(f->model->breaks, 1);
    assert_int_equal(break_find(f, RAFT_T14)->at.sequence, at);
    assert_string_equal(said(&break_find(f, RAFT_T14)->says), deleted);
}

static void a_removed_node_may_return_without_its_state(void **state)
{
    struct facts *f = *state;
    deletes(f, 1);
    members(f, 0, 3, "0 2");
    members(f, 0, 3, "0 1 2");
    returns(f, 1, 0);
    breaks_none(f);
    findings_none(f);
}

static void a_leader_may_learn_late_that_its_group_is_deleted(void **state)
{
    struct facts *f = *state;
    deletes(f, 1);
    leads_until(f, 20 * SECOND);
    deletes(f, 0);
    raft_model_finish(f->model);
    breaks_none(f);
}

static void a_run_may_end_before_the_removal(void **state)
{
    struct facts *f = *state;
    deletes(f, 1);
    leads_until(f, 2 * SECOND);
    raft_model_finish(f->model);
    breaks_none(f);
}

static void a_node_loads_its_whole_log(void **state)
{
    returns(*state, 3, 3);
    breaks_none(*state);
}

static void fault(struct facts *f, enum fault_kind kind, const char *words)
{
    struct raft_fact fact = {.kind = RAFT_FACT_FAULT, .fault = kind};
    text_copy(words, fact.peer, sizeof fact.peer);
    raft_model_step(f->model, &fact);
}

static void a_node_loads_less_than_it_had_committed(void **state)
{
    struct facts *f = *state;
    fault(f, FAULT_CRASH, "s0 s2");
    returns(f, 3, 2);
    assert_string_equal(said(&break_find(f, RAFT_T14)->says),
                        "s1 restarted with a log that ends at index 2; it had held index 3");
}

static void a_loss_is_remembered_over_restarts(void **state)
{
    struct facts *f = *state;
    facts_restart(f, 1);
    born(f, 1);
    const uint32_t process = f->process[1];
    append(f, 1, 1);
    returns(f, 3, 1);
    assert_int_equal(break_find(f, RAFT_T14)->at.process, process);
}

static void a_power_failure_is_blamed_for_that(void **state)
{
    struct facts *f = *state;
    fault(f, FAULT_CRASH, "s0 s1");
    returns(f, 3, 2);
    assert_null(break_find(f, RAFT_T14));
    assert_true(break_find(f, RAFT_T25)->harmless);
    assert_string_equal(break_find(f, RAFT_T25)->shape, "power");
}

static void damage_is_blamed_if_a_leader_resets_its_log(void **state)
{
    struct facts *f = *state;
    fault(f, FAULT_DAMAGE, "s0 flip 1");
    probed(f, 0, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = 0});
    raft_model_finish(f->model);
    assert_null(break_find(f, RAFT_T20));
    assert_int_equal(break_find(f, RAFT_T25)->other, RAFT_T20);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, facts_teardown)
#define GROUP_TEST(function) cmocka_unit_test_setup_teardown(function, group_setup, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_vote_is_cleared_in_its_term),
        TEST(a_second_vote_names_the_cleared_one),
        TEST(a_vote_may_be_cleared_before_the_next_term),
        TEST(a_stored_vote_is_cleared),
        TEST(other_files_may_write_a_term_alone),
        GROUP_TEST(a_voter_deletes_its_state),
        GROUP_TEST(a_voter_returns_without_its_state),
        GROUP_TEST(a_removed_node_may_return_without_its_state),
        GROUP_TEST(a_leader_may_learn_late_that_its_group_is_deleted),
        GROUP_TEST(a_run_may_end_before_the_removal),
        GROUP_TEST(a_node_loads_its_whole_log),
        GROUP_TEST(a_node_loads_less_than_it_had_committed),
        GROUP_TEST(damage_is_blamed_if_a_leader_resets_its_log),
        GROUP_TEST(a_loss_is_remembered_over_restarts),
        GROUP_TEST(a_power_failure_is_blamed_for_that),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
