#include "util/rates.h"

#include <assert.h>
#include <stdbool.h>
#include <sys/param.h>

/* Each look at the counts is another chance to be wrong. With this limit for one look, those chances add up to
 * less than 0.001; rates_test.c computes that. */
#define P_VALUE_MOST 0.0003

/* RATES_RUNS_MOST pairs can prove one more failure in four pairs. A comparison ends if it lags two behind that pace. */
#define PAIRS_PER_FAILURE 4
#define LAG_MOST 2

#define BOUND_ERROR 0.05
#define BOUND_PRECISION 1e-6

static long double choose(unsigned all, unsigned some)
{
    long double ways = 1;
    for (unsigned i = 0; i < some; i++)
        ways = ways * (all - i) / (i + 1);
    return ways;
}

double rates_p_value(struct rates r)
{
    assert(r.with.failed <= r.with.runs && r.without.failed <= r.without.runs);
    const unsigned failed = r.with.failed + r.without.failed;
    long double ways = 0;
    for (unsigned with = r.with.failed; with <= MIN(failed, r.with.runs); with++)
        ways += choose(r.with.runs, with) * choose(r.without.runs, failed - with);
    return (double)(ways / choose(r.with.runs + r.without.runs, failed));
}

enum rates_result rates_compare(struct rates r)
{
    if (rates_p_value(r) < P_VALUE_MOST)
        return RATES_PROVED;

    const unsigned pairs = MIN(r.with.runs, r.without.runs);
    const bool lags = r.with.failed + LAG_MOST <= r.without.failed + pairs / PAIRS_PER_FAILURE;
    return lags || pairs >= RATES_RUNS_MOST ? RATES_UNPROVED : RATES_OPEN;
}

/* The probability of at most `r.failed` failures, if each run fails with the probability `p`. */
static long double at_most(struct rate r, long double p)
{
    long double exactly = 1;
    long double sum = 0;
    for (unsigned i = 0; i < r.runs; i++)
        exactly *= 1 - p;
    for (unsigned failed = 0; failed <= r.failed; failed++) {
        sum += exactly;
        exactly *= p / (1 - p) * (r.runs - failed) / (failed + 1);
    }
    return sum;
}

double rate_upper_bound(struct rate r)
{
    assert(r.failed <= r.runs);
    double low = r.runs ? (double)r.failed / r.runs : 1;
    double high = 1;
    while (high - low > BOUND_PRECISION) {
        const double middle = (low + high) / 2;
        if (at_most(r, middle) > BOUND_ERROR)
            low = middle;
        else
            high = middle;
    }
    return high;
}

double rate_lower_bound(struct rate r)
{
    assert(r.failed <= r.runs);
    return 1 - rate_upper_bound((struct rate){.runs = r.runs, .failed = r.runs - r.failed});
}
