#include "util/rates.h"

#include <string.h>

#include "lib/check.h"

#define COUNTS (RATES_RUNS_MOST + 1)

/* The exact probability of a proof, if rates_compare is asked after each pair of runs. */
static double proof_probability(double with, double without)
{
    double open[COUNTS][COUNTS] = {{1}};
    double proved = 0;
    for (unsigned runs = 1; runs <= RATES_RUNS_MOST; runs++) {
        double next[COUNTS][COUNTS] = {{0}};
        for (unsigned i = 0; i < runs * runs; i++) {
            const unsigned a = i / runs;
            const unsigned b = i % runs;
            next[a][b] += open[a][b] * (1 - with) * (1 - without);
            next[a + 1][b] += open[a][b] * with * (1 - without);
            next[a][b + 1] += open[a][b] * (1 - with) * without;
            next[a + 1][b + 1] += open[a][b] * with * without;
        }
        for (unsigned i = 0; i < COUNTS * COUNTS; i++) {
            const struct rates r = {{runs, i / COUNTS}, {runs, i % COUNTS}};
            double *weight = &next[r.with.failed][r.without.failed];
            const enum rates_result result = *weight > 0 ? rates_compare(r) : RATES_OPEN;
            proved += result == RATES_PROVED ? *weight : 0;
            *weight = result == RATES_OPEN ? *weight : 0;
        }
        memcpy(open, next, sizeof open);
    }
    return proved;
}

static void chance_gives_a_proof_less_than_once_in_a_thousand(void **state)
{
    (void)state;
    for (int percent = 5; percent < 100; percent += 5)
        assert_true(proof_probability(percent / 100.0, percent / 100.0) < 0.001);
}

static void a_cause_of_every_other_failure_is_proved(void **state)
{
    (void)state;
    assert_true(proof_probability(0.5, 0) > 0.99);
    assert_true(proof_probability(1, 0.5) > 0.99);
}

static void few_runs_prove_nothing(void **state)
{
    (void)state;
    const unsigned least = RATES_RUNS_LEAST;
    assert_int_equal(rates_compare((struct rates){0}), RATES_OPEN);
    assert_int_equal(rates_compare((struct rates){{least - 1, least - 1}, {least - 1, 0}}), RATES_OPEN);
    assert_int_equal(rates_compare((struct rates){{least, least}, {least, 0}}), RATES_PROVED);
    assert_int_equal(rates_compare((struct rates){{least, 0}, {least, least}}), RATES_UNPROVED);
    assert_int_equal(rates_compare((struct rates){{8, 8}, {8, 8}}), RATES_UNPROVED);
}

static void the_p_value_includes_more_extreme_counts(void **state)
{
    (void)state;
    assert_float_equal(rates_p_value((struct rates){{4, 3}, {4, 1}}), 17.0 / 70, 1e-6);
    assert_float_equal(rates_p_value((struct rates){{9, 1}, {1, 0}}), 0.9, 1e-6);
}

static void the_lower_bound_is_that_of_clopper_and_pearson(void **state)
{
    (void)state;
    assert_float_equal(rate_lower_bound((struct rate){0}), 0, 1e-5);
    assert_float_equal(rate_lower_bound((struct rate){10, 0}), 0, 1e-5);
    assert_float_equal(rate_lower_bound((struct rate){2, 2}), 0.22361, 1e-5); /* the square root of 0.05 */
    assert_float_equal(rate_lower_bound((struct rate){10, 3}), 0.08726, 1e-5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(chance_gives_a_proof_less_than_once_in_a_thousand),
        cmocka_unit_test(a_cause_of_every_other_failure_is_proved),
        cmocka_unit_test(few_runs_prove_nothing),
        cmocka_unit_test(the_p_value_includes_more_extreme_counts),
        cmocka_unit_test(the_lower_bound_is_that_of_clopper_and_pearson),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
