#include "catch/target.h"

#include <stdlib.h>

#include "catch/job.h"
#include "lib/check.h"
#include "util/alloc.h"
#include "util/text.h"

static const struct job_room all_free = {.slots = 1, .has_machine = true};
static const struct job_room machine_taken = {.slots = 1};

/* A busy test that has passed ten times natively, and whose report has a message. */
static struct catch catch_of_report(uint64_t runs)
{
    struct catch c = {.options = {.seconds = 60, .jobs = 1, .are_flaky = true}};
    struct catch_target *target = xcalloc(1, sizeof *target);
    static const struct runner_test test = {.name = "TestA"};
    target->has_symptom = true;
    *ARRAY_ADD(c.test, c.tests) = (struct catch_test){.runner = &test,
                                                      .simulated = {runs, runs, 1, 1},
                                                      .searched = runs,
                                                      .native = {10, 10, 1, 1},
                                                      .natives = {.slowest = 0.1, .is_over = true},
                                                      .overload.is_over = true,
                                                      .target = target};
    return c;
}

static void failure_add(struct catch *c, const char *place, enum symptom_match match, uint64_t ms)
{
    struct catch_failure *f = ARRAY_ADD(c->failure, c->failures);
    const uint64_t ns = ms * MILLISECOND;
    *f = (struct catch_failure){.stage = CATCH_RANKED, .match = match, .number = 1};
    f->pause = (struct pause){.kind = ns > PAUSE_SHORT_MOST ? PAUSE_LONG : PAUSE_SHORT, .ns = ns, .longest = ns};
    f->result = (struct triage_result){.kind = TRIAGE_CHECK, .red = true, .fingerprint = "same"};
    text_copy(place, f->symptom.place, sizeof f->symptom.place);
}

static bool is_news(const struct catch *c, const char *place, enum symptom_match match, uint64_t ms)
{
    struct job_result *r = xcalloc(1, sizeof *r);
    r->match = match;
    r->longest = ms * MILLISECOND;
    text_copy(place, r->symptom.place, sizeof r->symptom.place);
    const bool is_new = novelty_check(c, 0, &(struct triage_result){.kind = TRIAGE_CHECK, .fingerprint = "same"}, r);
    free(r);
    return is_new;
}

static bool is_over_after(struct catch *c, uint64_t runs)
{
    struct job_result *r = xcalloc(1, sizeof *r);
    r->tally = (struct catch_tally){.runs = runs, .passes = runs};
    assert_true(results_take(c, &(struct job){.kind = JOB_SIMULATE}, r, NULL));
    free(r);
    return c->test->is_over;
}

static void another_failure_does_not_end_the_search(void **state)
{
    (void)state;
    struct catch c = catch_of_report(1);
    failure_add(&c, "a_test.go:7", MATCH_NONE, 1);
    assert_false(is_over_after(&c, 5000));
    assert_int_equal(target_state(&c, 0), TARGET_UNMATCHED);
    c.failure->match = MATCH_UNSURE;
    assert_false(is_over_after(&c, 1));
    assert_int_equal(target_state(&c, 0), TARGET_UNSURE);

    failure_add(&c, "a_test.go:9", MATCH_SAME, 300);
    assert_int_equal(target_state(&c, 0), TARGET_MATCHED);
    assert_true(catch_is_before(&c, &c.failure[1], &c.failure[0]));
    assert_true(is_over_after(&c, 1));
    catch_fini(&c);
}

static void a_first_failure_ends_the_search_only_later(void **state)
{
    (void)state;
    struct catch c = catch_of_report(1);
    c.test->target->has_symptom = false;
    failure_add(&c, "a_test.go:7", MATCH_NONE, 1);
    assert_false(is_over_after(&c, 40));
    assert_true(is_news(&c, "a_test.go:9", MATCH_NONE, 1));
    assert_false(is_news(&c, "a_test.go:7", MATCH_NONE, 1));
    assert_true(is_over_after(&c, 60));
    catch_fini(&c);
}

static void the_shortest_pause_is_kept(void **state)
{
    (void)state;
    struct catch c = catch_of_report(1);
    failure_add(&c, "a_test.go:9", MATCH_SAME, 400);
    assert_false(is_over_after(&c, 100));
    assert_false(is_news(&c, "a_test.go:9", MATCH_SAME, 300));
    assert_true(is_news(&c, "a_test.go:9", MATCH_SAME, 100));

    failure_add(&c, "a_test.go:9", MATCH_SAME, 100);
    failure_add(&c, "a_test.go:20", MATCH_NONE, 50);
    assert_false(target_is_settled(&c, 0));
    results_close(&c);
    assert_int_equal(c.failure[0].stage, CATCH_DROPPED);
    assert_true(c.failure[1].stage == CATCH_RANKED && c.failure[2].stage == CATCH_RANKED);
    assert_true(catch_is_top(&c, &c.failure[1]) && !catch_is_top(&c, &c.failure[2]));
    catch_fini(&c);
}

static void stress_comes_soon_and_then_shares_the_time(void **state)
{
    (void)state;
    struct catch c = catch_of_report(1);
    struct job job;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
    c.test->simulated.seconds = 3;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_STRESS && job.width == 1);
    stress_take(c.test->target, &(struct stress){.runs = 30, .passes = 30, .processor = 3}, 3);
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
    c.test->simulated.seconds = 5;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
    c.test->searched = CATCH_SWEEP_RUNS;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_STRESS);

    c.test->simulated.runs = 30;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_ORDER && job.seconds == 18);
    c.test->searched = 30;
    c.test->target->stress.failed = (struct tally){.kinds = 1, .kind = {{.match = MATCH_SAME, .runs = 2}}};
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
    catch_fini(&c);
}

static void only_the_reported_failure_counts_under_stress(void **state)
{
    (void)state;
    for (int is_reported = 0; is_reported < 2; is_reported++) {
        struct catch c = catch_of_report(1);
        struct stress round = {.runs = 30, .passes = 28, .failed = {.kinds = 1, .kind = {{.runs = 2}}}};
        round.failed.kind->match = is_reported ? MATCH_SAME : MATCH_NONE;
        stress_take(c.test->target, &round, 3);
        results_close(&c);
        assert_int_equal(c.failures, is_reported);
        catch_fini(&c);
    }
}

static void a_test_that_cannot_pass_in_a_namespace_runs_without_one(void **state)
{
    (void)state;
    struct catch c = catch_of_report(1);
    const struct stress round = {.runs = 30, .failed = {.kinds = 1, .kind = {{.match = MATCH_SAME, .runs = 30}}}};
    c.test->simulated.seconds = 3;
    stress_take(c.test->target, &round, 3);
    assert_int_equal(target_state(&c, 0), TARGET_UNMATCHED);
    assert_true(stress_is_due(&c, 0, false) && stress_options_of(&c, 0).is_shared);
    catch_fini(&c);
}

static void another_failure_is_weighed_last(void **state)
{
    (void)state;
    struct catch c = catch_of_report(1);
    struct job job;
    failure_add(&c, "a_test.go:7", MATCH_NONE, 100);
    c.failure->stage = CATCH_WEIGH;
    assert_true(job_choose(&c, &machine_taken, &job) && job.kind == JOB_SIMULATE);
    assert_true(is_news(&c, "a_test.go:7", MATCH_NONE, 1));
    c.failure->pause = (struct pause){.longest = MILLISECOND};
    assert_false(is_news(&c, "a_test.go:7", MATCH_NONE, 1));
    c.seconds = 60;
    assert_true(job_choose(&c, &machine_taken, &job) && job.kind == JOB_WEIGH);
    catch_fini(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_failure_does_not_end_the_search),
        cmocka_unit_test(a_first_failure_ends_the_search_only_later),
        cmocka_unit_test(the_shortest_pause_is_kept),
        cmocka_unit_test(stress_comes_soon_and_then_shares_the_time),
        cmocka_unit_test(only_the_reported_failure_counts_under_stress),
        cmocka_unit_test(a_test_that_cannot_pass_in_a_namespace_runs_without_one),
        cmocka_unit_test(another_failure_is_weighed_last),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
