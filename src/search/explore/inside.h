/* A search with faults inside a process (trace/inside.h): whether a test gets them, and which test has the next turn.
 */
#ifndef DRD_EXPLORE_INSIDE_H
#define DRD_EXPLORE_INSIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Where a run had its nodes. Each implies that the ones before it do not apply. */
enum cluster_shape {
    CLUSTER_NONE,
    CLUSTER_SEPARATE, /* in processes with names, to which the simulator's faults apply */
    CLUSTER_INSIDE,   /* several in one process */
    CLUSTER_STRUCK,   /* and faults happened there */
};

/* What is known of one test. */
struct inside_test {
    uint64_t started, runs;
    uint64_t vain;            /* runs whose plan had such faults, and in which none happened */
    bool has_workload;        /* it says ready */
    enum cluster_shape shape; /* the highest so far */
    double debt;              /* its cost so far, less a discount for new states */
};

struct inside_search {
    struct inside_test *test; /* one for each of search_options.tests; without these, one for the command */
    size_t tests;
};

struct inside_run;
struct plan;
struct search;
struct search_case;

void inside_search_init(struct search *s);
void inside_search_fini(struct search *s);
void inside_learn(struct search *s, const struct search_case *c);
bool inside_is_wanted(const struct search *s); /* by some test */
/* The steps that give a new seed such faults, to be freed. NULL: no test wants any. */
char *inside_steps(struct search *s, uint64_t seed);
/* Fills the empty plan `out` with `plan`, whose faults inside a process are replaced by those of `run`, or by none. */
void inside_plan_list(const struct plan *plan, const struct inside_run *run, struct plan *out);
/* What a test is charged for runs that had this cost, and reached so many new states in each. */
double inside_debt(double cost, double new_states);

#endif
