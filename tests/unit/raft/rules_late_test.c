/* A leader that acts after its term has changed under it (raft/rules/late.c). */
#include "drd/drd.h"
#include "lib/breaks.h"
#include "raft/parts.h"

static int setup(void **state)
{
    return breaks_setup(state, 3);
}

/* s0 wins term 2 and is slow to begin. A heartbeat changes its term. Returns the event of that change. */
static uint64_t overtake(struct facts *f)
{
    moves_elect(f, 0, 2, 1, 1, "1");
    moves_elect(f, 1, 3, 1, 1, "2");
    facts_sent(f, 1, 0, 3, 1, 1, HEARTBEAT, 0);
    facts_received(f, 1, 0, 3, 1, 1, HEARTBEAT, 0);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_TERM, .written = true, .durable = true, .term = 3});
    return f->sequence[0];
}

static void a_winner_leads_a_later_term(void **state)
{
    struct facts *f = *state;
    const uint64_t adopted = overtake(f);
    facts_sent(f, 0, 2, 3, 1, 1, HEARTBEAT, 0);
    break_is_at(f, RAFT_T06, 0, adopted,
                "s0, leader of term 2, adopted term 3 and stayed leader, without having been a candidate in that term");
}

static void a_winner_appends_in_a_later_term(void **state)
{
    struct facts *f = *state;
    overtake(f);
    facts_tell(
        f, 0,
        &(struct raft_fact){.kind = RAFT_FACT_APPEND, .written = true, .entry = {.index = 2, .term = 3, .digest = 77}});
    const uint64_t appended = f->sequence[0];
    break_is_among(f, RAFT_T06, 0, appended,
                   "s0, leader of term 2, adopted term 3 and appended index 2 in that term without an election");
}

/* The new leader's message waits in s0, and has an equal entry at another index. */
static void its_own_entry_is_not_a_misplaced_one(void **state)
{
    struct facts *f = *state;
    overtake(f);
    facts_sent(f, 1, 0, 3, 2, 1, ENTRIES(E(3, "no-op")), 0);
    facts_received(f, 1, 0, 3, 2, 1, ENTRIES(E(3, "no-op")), 0);
    facts_sent(f, 0, 2, 2, 1, 1, HEARTBEAT, 0);
    const struct raft_entry own = {.index = 2, .term = 3, .type = 'c', .digest = drd_digest("no-op", 5)};
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_APPEND, .written = true, .entry = own});
    assert_null(break_find(f, RAFT_T11));
    assert_false(
        break_open(&(struct step){.model = f->model, .node = f->model->node}, RAFT_T06, RAFT_SPOILS_LOG, "appended")
            ->harmless);
}

/* s0 has not got the new leader's no-op, which is at another index. */
static void its_own_entry_after_a_heartbeat(void **state)
{
    struct facts *f = *state;
    overtake(f);
    facts_sent(f, 1, 2, 3, 2, 1, ENTRIES(E(3, "no-op")), 0);
    facts_sent(f, 1, 0, 3, 2, 1, HEARTBEAT, 0);
    facts_received(f, 1, 0, 3, 2, 1, HEARTBEAT, 0);
    const struct raft_entry own = {.index = 2, .term = 3, .type = 'c', .digest = drd_digest("no-op", 5)};
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_APPEND, .written = true, .entry = own});
    assert_null(break_find(f, RAFT_T11));
    assert_non_null(break_find(f, RAFT_T06));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_winner_leads_a_later_term, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_winner_appends_in_a_later_term, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(its_own_entry_is_not_a_misplaced_one, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(its_own_entry_after_a_heartbeat, setup, facts_teardown)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
