#include "trials/batch.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "util/alloc.h"

#define FAILURE "java.lang.AssertionError@Waits.java:7@LogTest.java:40"

static void take(struct batch *b, const char *line, bool is_moment)
{
    char *copy = xstrdup(line);
    batch_take(b, copy, is_moment);
    free(copy);
}

static void assert_plan(const struct proposal *p, const char *wanted)
{
    struct plan plan;
    assert_true(plan_read(&plan, wanted, NULL));
    char *text = plan_text(&p->plan);
    char *expected = plan_text(&plan);
    assert_string_equal(text, expected);
    free(text);
    free(expected);
    plan_fini(&plan);
}

static void experiments_do_not_count_as_runs(void **state)
{
    (void)state;
    struct batch b = {0};
    take(&b, "trial - 5", false);
    take(&b, "trial " FAILURE " 5 Log.java:12/1/3/2000000", false);
    take(&b, "rerun - 5", false);
    take(&b, "end SWEPT", false);
    assert_true(b.trials == 2 && b.passes == 1 && !b.proposals && b.is_swept && !b.is_unsuited && !b.has_moment);
    batch_fini(&b);
}

static void a_proposal_becomes_a_plan(void **state)
{
    (void)state;
    struct batch b = {0};
    take(&b, "reduced " FAILURE " 77 Log.java:12+2/1/3/2000000 Log.java:9/4/4/500000", false);
    take(&b, "found " FAILURE " 77 Log.java:12/3/1/9 log.c:1/1/1/9 Log.java:12/1/1 Log.java:12/0/1/9", false);
    assert_true(b.proposals == 2 && b.proposal[0].is_reduced && !b.proposal[1].is_reduced);
    assert_plan(&b.proposal[0], "random 77\nsleep Log.java:12+2 1..3 0.002\nsleep Log.java:9 4 0.0005\n");
    assert_plan(&b.proposal[1], "random 77\n");
    batch_fini(&b);
}

static void an_experiment_can_violate_raft_too(void **state)
{
    (void)state;
    struct batch b = {0};
    take(&b, "trial - 5", false);
    take(&b, "rerun - 9 Log.java:12/2/2/1000000", true);
    assert_true(b.has_moment);
    assert_plan(&b.at_moment, "random 9\nsleep Log.java:12 2 0.001\n");
    batch_fini(&b);
}

static void another_line_is_another_failure(void **state)
{
    (void)state;
    const struct proposal p = {.failure = FAILURE};
    char kind[BATCH_FAILURE];
    char place[BATCH_FAILURE];
    assert_true(proposal_is_shown(&p, "java.lang.AssertionError\n at a.b(Waits.java:7)\n at a.c(LogTest.java:40)\n"));
    assert_false(proposal_is_shown(&p, "java.lang.AssertionError\n at a.b(Waits.java:7)\n at a.c(LogTest.java:401)\n"));
    assert_false(proposal_is_shown(&p, "java.io.IOException\n at a.b(Waits.java:7)\n at a.c(LogTest.java:40)\n"));
    batch_failure_split(FAILURE, kind, place);
    assert_string_equal(kind, "AssertionError");
    assert_string_equal(place, "Waits.java:7");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(experiments_do_not_count_as_runs),
        cmocka_unit_test(a_proposal_becomes_a_plan),
        cmocka_unit_test(an_experiment_can_violate_raft_too),
        cmocka_unit_test(another_line_is_another_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
