#include "catch/job.h"

#include <signal.h>
#include <stdlib.h>

#include "lib/check.h"
#include "util/alloc.h"
#include "util/text.h"

#define TURNS 3000

static const struct runner_test runner = {0};
static const struct job_room all_free = {.slots = 1, .has_machine = true};

static struct catch_test test_that_passes(void)
{
    return (struct catch_test){.runner = &runner,
                               .simulated = {32, 32, 4, 4},
                               .searched = 32,
                               .native = {40, 40, 4, 4},
                               .natives.slowest = 0.1};
}

static void native_failure_add(struct catch_test *t, const char *place)
{
    struct symptom seen = {0};
    text_copy(place, seen.place, sizeof seen.place);
    tally_count(&t->natives.failed, &seen, NULL);
    t->native.passes--;
}

/* Every job takes one processor-second, and passes. */
static void search_play(const struct catch *c)
{
    struct catch_test *t = c->test;
    for (int turn = 0; turn < TURNS; turn++) {
        struct job job;
        assert_true(job_choose(c, &all_free, &job));
        assert_true(job.kind == JOB_SIMULATE || job.kind == JOB_RECORD || job.kind == JOB_OVERLOAD);
        struct catch_tally *way = job.kind == JOB_RECORD ? &t->recorded : &t->overloaded;
        if (job.kind == JOB_SIMULATE)
            way = &t->simulated;
        *way = (struct catch_tally){way->runs + 8, way->passes + 8, way->seconds + 1, way->processor + 1};
        t->searched = t->simulated.runs;
        t->recordings = t->recorded.runs;
        t->chases += job.chases;
    }
}

static void assert_percent(const struct catch_tally *way, unsigned percent)
{
    assert_in_range((unsigned)(100 * way->processor / TURNS), percent - 2, percent + 2);
}

static void every_way_has_a_share(void **state)
{
    (void)state;
    struct catch_test t = test_that_passes();
    search_play(&(struct catch){.options = {.seconds = 300, .jobs = 1}, .test = &t, .tests = 1});
    assert_percent(&t.simulated, 60);
    assert_percent(&t.recorded, 10);
    assert_percent(&t.overloaded, 30);
}

static void the_way_that_finds_failures_gets_the_time(void **state)
{
    (void)state;
    const struct catch_failure note = {.stage = CATCH_RANKED, .way = WAY_OVERLOADED, .result.kind = TRIAGE_CHECK};
    struct catch_failure failure[] = {note, note};
    struct catch_test t = test_that_passes();
    search_play(&(struct catch){
        .options = {.seconds = 300, .jobs = 1}, .test = &t, .tests = 1, .failure = failure, .failures = 2});
    assert_percent(&t.overloaded, 68);
    assert_percent(&t.simulated, 27);
    assert_percent(&t.recorded, 5);
}

static void a_native_failure_moves_the_time_to_the_real_machine(void **state)
{
    (void)state;
    struct catch_test t = test_that_passes();
    native_failure_add(&t, "a_test.go:7");
    search_play(&(struct catch){.options = {.seconds = 300, .jobs = 1}, .test = &t, .tests = 1});
    assert_percent(&t.recorded, 32);
    assert_percent(&t.overloaded, 41);
}

static void a_native_failure_is_recorded_beyond_the_limits_but_not_for_ever(void **state)
{
    (void)state;
    struct catch_test t = test_that_passes();
    struct catch c = {.options = {.seconds = 60, .jobs = 1}, .test = &t, .tests = 1, .seconds = 61};
    struct job job;
    assert_false(job_choose(&c, &all_free, &job));
    native_failure_add(&t, "a_test.go:7");
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_RECORD && job.chases);
    assert_false(job_is_late(&c, &job));

    c.seconds = 76;
    assert_true(job_is_late(&c, &job));
    assert_false(job_choose(&c, &all_free, &job));
    c.seconds = 61;
    t.chases = 100;
    assert_false(job_choose(&c, &all_free, &job));
}

static void no_way_goes_on_after_a_signal(void **state)
{
    (void)state;
    struct catch_test t = test_that_passes();
    struct job job;
    t.simulated.processor = 100;
    t.overload.waiting = 1;
    native_failure_add(&t, "a_test.go:7");
    const struct catch c = {.options = {.seconds = 300, .jobs = 1}, .test = &t, .tests = 1, .stopped_by = SIGINT};
    assert_false(job_choose(&c, &all_free, &job));
}

static void round_take(struct catch *c, uint64_t runs, uint64_t passes)
{
    struct job_result *r = xcalloc(1, sizeof *r);
    r->tally = (struct catch_tally){runs, passes, 100, 100};
    assert_true(results_take(c, &(struct job){.kind = JOB_OVERLOAD}, r, NULL));
    free(r);
}

static void one_copy_alone_shows_whether_overload_has_failed_all(void **state)
{
    (void)state;
    for (uint64_t passes = 0; passes < 2; passes++) {
        struct catch_test t = test_that_passes();
        struct catch c = {.options = {.seconds = 300, .jobs = 1}, .test = &t, .tests = 1};
        round_take(&c, 16, 0);
        assert_true(overload_is_due(&c, 0));
        assert_int_equal(overload_options_of(&c, 0).copies, 1);
        round_take(&c, 1, passes);
        assert_int_equal(t.overload.is_over, !passes);
        assert_false(overload_is_due(&c, 0));
    }
}

static void one_simulated_run_cannot_take_all_the_time(void **state)
{
    (void)state;
    struct catch_test t = {.runner = &runner};
    const struct catch c = {.options = {.seconds = 300, .jobs = 1}, .test = &t, .tests = 1};
    struct job job;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
    assert_int_equal(job.patience, 150);
    t = test_that_passes();
    assert_true(job_choose(&c, &(struct job_room){.slots = 1}, &job) && job.kind == JOB_SIMULATE);
    assert_int_equal(job.patience, 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_way_has_a_share),
        cmocka_unit_test(the_way_that_finds_failures_gets_the_time),
        cmocka_unit_test(a_native_failure_moves_the_time_to_the_real_machine),
        cmocka_unit_test(a_native_failure_is_recorded_beyond_the_limits_but_not_for_ever),
        cmocka_unit_test(no_way_goes_on_after_a_signal),
        cmocka_unit_test(one_copy_alone_shows_whether_overload_has_failed_all),
        cmocka_unit_test(one_simulated_run_cannot_take_all_the_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
