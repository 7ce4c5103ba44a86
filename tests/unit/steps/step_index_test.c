/* The step of a fact, and the count of messages. */
#include "checks/evidence.h"
#include "lib/check.h"
#include "steps/step_index.h"
#include "util/units.h"

static const struct store_process processes[] = {{1, .node = "a", .incarnation = 1},
                                                 {2, .node = "b", .incarnation = 1}};
static const struct raft_message request = {RAFT_REQUEST_VOTE, .id = 1, .from = "a", .to = "b", .term = 2};
static const struct raft_fact vote = {RAFT_FACT_VOTE, .term = 2, .peer = "a"};

static struct {
    struct raft_model *model;
    struct step_index *index;
    struct evidence_counter counter;
    uint64_t time;
} run;

static int setup(void **state)
{
    (void)state;
    memset(&run, 0, sizeof run);
    run.model = raft_model_create();
    run.index = step_index_create();
    raft_model_processes(run.model, processes, 2);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    evidence_finish(&run.counter);
    step_index_free(run.index);
    raft_model_destroy(run.model);
    return 0;
}

static struct raft_witness fact(uint32_t process, uint64_t sequence, struct raft_fact f)
{
    const struct raft_observer observer[] = {step_index_observer(run.index), evidence_observer(&run.counter)};
    f.process = process;
    f.sequence = sequence;
    f.time = run.time;
    f.protocol = "raftkv";
    raft_read_fact(run.model, observer, 2, &f);
    return (struct raft_witness){sequence, run.model->facts, .process = process};
}

/* The event at which its step begins, or 0. */
static uint64_t step_of(struct raft_witness w)
{
    struct step_at step;
    return step_index_find(run.index, &w, &step) ? step.sequence : 0;
}

static void a_repeat_is_in_the_step_only_at_once(void **state)
{
    (void)state;
    fact(2, 10, (struct raft_fact){RAFT_FACT_RECEIVED, .message = &request});
    assert_int_equal(step_of(fact(2, 13, vote)), 10);
    assert_int_equal(step_of(fact(2, 14, vote)), 10);
    run.time += SECOND;
    assert_int_equal(step_of(fact(2, 90, vote)), 0);

    struct step_at step;
    assert_true(step_index_find_event(run.index, 2, 13, &step));
    assert_int_equal(step.sequence, 10);
    assert_false(step_index_find_event(run.index, 2, 12, &step));
}

static void a_partition_has_one_row_until_the_next_fault(void **state)
{
    const struct raft_fact cut = {RAFT_FACT_FAULT, .fault = FAULT_CUT, .peer = "b", .text = "cut"};
    (void)state;
    fact(1, 5, cut);
    assert_int_equal(step_of(fact(1, 7, cut)), 5);
    fact(0, 2, cut);
    assert_int_equal(step_of(fact(1, 9, cut)), 9);
}

static void a_message_counts_once(void **state)
{
    const struct raft_message unsent = {RAFT_OTHER, .id = 2, .name = "AppendEntriesResult"};
    const struct raft_message greeting = {RAFT_OTHER, .id = 3, .name = "hello"};
    (void)state;
    fact(1, 1, (struct raft_fact){RAFT_FACT_SENT, .message = &request});
    fact(2, 1, (struct raft_fact){RAFT_FACT_RECEIVED, .message = &request});
    fact(2, 2, (struct raft_fact){RAFT_FACT_SENT, .message = &greeting});
    assert_int_equal(run.counter.evidence.messages, 1);
    fact(2, 3, (struct raft_fact){RAFT_FACT_RECEIVED, .message = &unsent});
    assert_int_equal(run.counter.evidence.messages, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_repeat_is_in_the_step_only_at_once, setup, teardown),
        cmocka_unit_test_setup_teardown(a_partition_has_one_row_until_the_next_fault, setup, teardown),
        cmocka_unit_test_setup_teardown(a_message_counts_once, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
