/* Simulates drd verify with builds that fail at random. */
#include "verify/stopping.h"

#include "lib/check.h"
#include "trace/splitmix.h"

#define OLD_MOST 260

/* A failed run, and the count of its old build that drd verify has stored. */
struct failure {
    unsigned percent[SERIES_KINDS];
    bool is_provoked;
    struct rate stored[SERIES_KINDS];
    bool is_early; /* An attempt with shortened runs comes first. */
};

struct answer {
    bool is_cured;
    unsigned old_runs, new_runs;
};

static const unsigned percents[] = {1, 2, 3, 5, 8, 10, 12, 15, 20, 30, 50, 70, 90, 100};
#define PERCENTS (sizeof percents / sizeof *percents)

static bool fails(unsigned percent, uint64_t *random)
{
    return splitmix_next(random) % 100 < percent;
}

static void old_build_run(struct failure *f, enum series series, unsigned runs, uint64_t *random)
{
    f->stored[series].runs += runs;
    while (runs--)
        f->stored[series].failed += fails(f->percent[series], random);
}

static bool attempt_get(const struct failure *f, unsigned index, struct attempt *out)
{
    static const struct attempt shortened = {.series = SERIES_SHORT};
    const struct attempt *a =
        f->is_early && !index ? &shortened : stopping_attempt(index - f->is_early, f->is_provoked);
    if (!a)
        return false;
    *out = *a;
    out->follows_short = f->is_early && index;
    return true;
}

/* The new build draws random numbers of its own, as it does after any change. */
static struct answer verify(struct failure *f, bool is_cure, uint64_t *random)
{
    struct answer a = {0};
    struct attempt attempt;
    unsigned passes[SERIES_KINDS] = {0}; /* An attempt that continues a series repeats its seeds. */
    for (unsigned index = 0; attempt_get(f, index, &attempt); index++) {
        struct stopping s = {attempt, OLD_MOST, f->stored[attempt.series], passes[attempt.series], 0};
        for (struct stopping_step step; (step = stopping_next(&s)).action != STOPPING_GIVE_UP;) {
            assert_int_equal(step.action == STOPPING_CURED, stopping_shows_cure(&s));
            a.is_cured = step.action == STOPPING_CURED;
            if (a.is_cured)
                return a;
            if (step.action == STOPPING_RUN_OLD) {
                old_build_run(f, attempt.series, step.runs, random);
                s.old = f->stored[attempt.series];
                a.old_runs += step.runs;
                continue;
            }
            for (unsigned i = 0; i < step.runs; i++, s.passes++) {
                a.new_runs++;
                if (!is_cure && fails(f->percent[attempt.series], random))
                    return a;
            }
        }
        passes[attempt.series] = s.passes;
    }
    return a;
}

static struct failure failure_of(unsigned percent, bool is_provoked)
{
    return (struct failure){.percent = {percent, percent, percent, percent}, .is_provoked = is_provoked};
}

enum history { FIRST_CHANGE, AFTER_NO_CURE, AFTER_26_RUNS, HISTORIES };

static void false_cures_check(const struct failure *fresh, enum history history, uint64_t *random)
{
    const unsigned trials = 10000;
    unsigned cured = 0;
    for (unsigned i = 0; i < trials; i++) {
        struct failure f = *fresh;
        if (history == AFTER_NO_CURE)
            verify(&f, false, random);
        for (enum series series = 0; history == AFTER_26_RUNS && series < SERIES_KINDS; series++)
            old_build_run(&f, series, 25, random);
        cured += verify(&f, false, random).is_cured;
    }
    assert_in_range(cured, 0, trials / 100);
}

static void a_change_that_cures_nothing_passes_in_at_most_one_percent(void **state)
{
    uint64_t random = 1;
    (void)state;
    for (size_t i = 0; i < 2 * PERCENTS; i++) {
        const struct failure f = failure_of(percents[i / 2], i % 2);
        for (enum history history = 0; history < HISTORIES; history++)
            false_cures_check(&f, history, &random);
    }
}

/* Each series is most often wrong at another rate. */
static void that_holds_if_the_rates_of_the_series_differ(void **state)
{
    static const unsigned some[] = {3, 10, 20};
    uint64_t random = 2;
    (void)state;
    for (unsigned i = 0; i < 27; i++) {
        const struct failure f = {.percent = {some[i % 3], some[i / 3 % 3], some[i / 9]}, .is_provoked = true};
        false_cures_check(&f, FIRST_CHANGE, &random);
    }
}

static void that_holds_if_shortened_runs_come_first(void **state)
{
    uint64_t random = 5;
    (void)state;
    for (size_t i = 0; i < PERCENTS; i++) {
        struct failure f = failure_of(percents[i], true);
        f.is_early = true;
        false_cures_check(&f, FIRST_CHANGE, &random);
    }
}

static void a_rarer_failure_needs_more_whole_runs(void **state)
{
    (void)state;
    assert_int_equal(stopping_whole_runs((struct rate){5, 5}), 3);
    assert_int_equal(stopping_whole_runs((struct rate){10, 5}), 5);
    assert_int_equal(stopping_whole_runs((struct rate){250, 5}), STOPPING_PASSES_LEAST);
}

/* `percent_least` of the cures are accepted, with `runs_most` runs of both builds on average. */
static void cures_check(unsigned percent, unsigned percent_least, unsigned runs_most)
{
    const unsigned trials = 200;
    uint64_t random = 3;
    unsigned cured = 0;
    unsigned runs = 0;
    for (unsigned i = 0; i < trials; i++) {
        struct failure f = failure_of(percent, false);
        const struct answer a = verify(&f, true, &random);
        cured += a.is_cured;
        runs += a.old_runs + a.new_runs;
        assert_int_equal(verify(&f, true, &random).old_runs, 0);
    }
    assert_in_range(100 * cured / trials, percent_least, 100);
    assert_in_range(runs / trials, 0, runs_most);
}

static void a_cure_is_accepted_within_few_runs(void **state)
{
    (void)state;
    cures_check(100, 100, 26);
    cures_check(50, 100, 34);
    cures_check(30, 100, 53);
    cures_check(10, 100, 200);
    cures_check(3, 95, 580);
}

static void a_change_that_cures_nothing_seldom_needs_the_old_build(void **state)
{
    uint64_t random = 4;
    unsigned needed = 0;
    (void)state;
    for (unsigned i = 0; i < 1000; i++) {
        struct failure f = failure_of(50, false);
        needed += verify(&f, false, &random).old_runs > 0;
    }
    assert_in_range(needed, 0, 50);
}

static void a_test_that_always_failed_needs_21_passes(void **state)
{
    struct stopping s = {.old_most = OLD_MOST, .old = {5, 5}, .passes = 20};
    (void)state;
    assert_false(stopping_shows_cure(&s));
    s.passes++;
    assert_true(stopping_shows_cure(&s));
    assert_int_equal((int)(1000 * rate_upper_bound((struct rate){21, 0})), 132); /* 1 - 0.05^(1/21) */
    assert_int_equal((int)(1000 * rate_upper_bound((struct rate){0, 0})), 1000);
}

static void unchecked_runs_count_against_a_cure(void **state)
{
    struct stopping s = {.old_most = OLD_MOST, .old = {5, 5}, .passes = 21, .unchecked = 1};
    (void)state;
    assert_int_equal(stopping_next(&s).action, STOPPING_RUN_NEW);
    s.passes += stopping_next(&s).runs;
    assert_int_equal(s.passes, 33);
    assert_int_equal(stopping_next(&s).action, STOPPING_CURED);

    s = (struct stopping){.old_most = OLD_MOST, .old = {100, 5}, .passes = 190, .unchecked = 10};
    assert_int_equal(stopping_next(&s).action, STOPPING_UNCHECKED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_change_that_cures_nothing_passes_in_at_most_one_percent),
        cmocka_unit_test(that_holds_if_the_rates_of_the_series_differ),
        cmocka_unit_test(that_holds_if_shortened_runs_come_first),
        cmocka_unit_test(a_rarer_failure_needs_more_whole_runs),
        cmocka_unit_test(a_cure_is_accepted_within_few_runs),
        cmocka_unit_test(a_change_that_cures_nothing_seldom_needs_the_old_build),
        cmocka_unit_test(a_test_that_always_failed_needs_21_passes),
        cmocka_unit_test(unchecked_runs_count_against_a_cure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
