/* Compares how often runs fail with a suspected cause and without it. The runs must be independent, and none of them
 * may have helped to choose the suspect. */
#ifndef DRD_UTIL_RATES_H
#define DRD_UTIL_RATES_H

#define RATES_RUNS_LEAST 7 /* on each side; fewer prove nothing */
#define RATES_RUNS_MOST 50

struct rate {
    unsigned runs, failed;
};

struct rates {
    struct rate with, without;
};

enum rates_result {
    RATES_OPEN, /* More runs are needed. */
    RATES_PROVED,
    RATES_UNPROVED, /* More runs are unlikely to help. */
};

/* Fisher's exact test, one-sided: the probability that at least so many of the failures fall on the runs with the
 * suspect, if it makes no difference. */
double rates_p_value(struct rates r);

/* May be asked after each pair of runs. If the suspect makes no difference, the probability that any of the answers
 * is RATES_PROVED is below 0.001. */
enum rates_result rates_compare(struct rates r);

/* The highest probability of failure that these runs leave possible, with 95% confidence (Clopper-Pearson). */
double rate_upper_bound(struct rate r);
/* The lowest such probability. */
double rate_lower_bound(struct rate r);

#endif
