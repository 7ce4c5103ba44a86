/* After the fault `renew`, a node's next start is a new member. Both members are checked. */
#include "lib/breaks.h"
#include "util/text.h"

/* s1 has entries of term 2 on its disk, and has voted for s0 in term 5. */
static int setup(void **state)
{
    const int status = breaks_setup(state, 3);
    moves_lead(*state);
    moves_elect(*state, 0, 5, 3, 2, "1");
    return status;
}

static void renew(struct facts *f, const char *node)
{
    struct raft_fact fault = {.kind = RAFT_FACT_FAULT, .fault = FAULT_RENEW, .text = "renew", .protocol = "process"};
    text_copy(node, fault.peer, sizeof fault.peer);
    raft_model_step(f->model, &fault);
}

static void start_empty(struct facts *f)
{
    facts_restart(f, 1);
    facts_state(f, 1, RAFT_FACT_TERM, 0, 1);
    facts_answer(f, 1, 0, 1, false, 0);
}

static void new_member_owes_nothing(void **state)
{
    struct facts *f = *state;
    renew(f, "s1");
    start_empty(f);
    assert_int_equal(f->model->node[1].last, 0);
    moves_elect(f, 2, 5, 1, 1, "1");
    breaks_none(f);
    findings_none(f);
}

static void wiped_without_renew(void **state)
{
    renew(*state, "s2");
    start_empty(*state);
    assert_non_null(break_find(*state, RAFT_T15));
}

static void new_member_wiped(void **state)
{
    renew(*state, "s1");
    start_empty(*state);
    moves_elect(*state, 0, 6, 3, 2, "1");
    breaks_none(*state);
    start_empty(*state);
    assert_non_null(break_find(*state, RAFT_T15));
}

static void old_member_stays_checked(void **state)
{
    moves_elect(*state, 2, 5, 3, 2, "1");
    renew(*state, "s1");
    start_empty(*state);
    assert_non_null(break_find(*state, RAFT_T01));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(new_member_owes_nothing, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(wiped_without_renew, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(new_member_wiped, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(old_member_stays_checked, setup, facts_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
