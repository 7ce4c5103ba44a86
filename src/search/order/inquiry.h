/* One call of order_search, and its runs. The test whose failure is wanted is the subject. */
#ifndef DRD_ORDER_INQUIRY_H
#define DRD_ORDER_INQUIRY_H

#include "order/order.h"
#include "order/sandbox.h"
#include "runner/group.h"

/* Indices into the group. A set owns its array unless it is a part of another. */
struct set {
    size_t *test;
    size_t count;
};

struct inquiry {
    const struct runner_test *test;
    const struct group *group;
    const struct order_options *options;
    struct order *out;
    const char *scratch;
    struct sandbox sandbox;
    double deadline;
    struct group_plan plan; /* for all runs; each run has its own `other` */

    struct group_result last; /* of the latest run */
    double last_seconds;
    bool is_last_stopped; /* at its time limit */
    double alone_seconds;
    bool passes_alone;
    bool is_parallel; /* as in struct group_result */

    /* The latest run that showed the failure: */
    struct set failing; /* its other tests, without those that began after the subject had ended */
    double failing_seconds;
    bool has_overlap; /* One of them may run at the same time as the subject. */
    bool is_hang;
    unsigned failures; /* of all runs with other tests */
};

enum answer {
    ANSWER_PASSED,
    ANSWER_FAILED,  /* with the wanted failure */
    ANSWER_OTHER,   /* The subject failed differently, or was skipped. */
    ANSWER_BLOCKED, /* The subject did not get to its end. */
};

struct attempt {
    struct set others;
    double seconds;                              /* 0: enough for the failing set */
    bool lacks_subject;                          /* The answer has no meaning then. */
    bool keeps_files;                            /* of the run before */
    bool is_experiment;                          /* A failure does not change the failing set. */
    char *const *arguments, *const *environment; /* in addition; each may be NULL */
    const char *directory;                       /* NULL: that of the test */
    bool (*run)(void *context, const struct native_command *c, struct native_result *r); /* NULL: native_run */
    void *context;
};

enum answer inquiry_attempt(struct inquiry *q, const struct attempt *a);
enum answer inquiry_run(struct inquiry *q, struct set others);
double inquiry_seconds_left(const struct inquiry *q); /* 0 after a stop */
bool inquiry_has_cheap_runs(const struct inquiry *q); /* The time left allows many runs of the failing set. */
bool inquiry_has_quick_runs(const struct inquiry *q); /* Also, nobody notices a few more of them. */

static inline double larger(double a, double b)
{
    return a > b ? a : b;
}

static inline double smaller(double a, double b)
{
    return a < b ? a : b;
}

void set_add(struct set *s, size_t test);
struct set set_copy(struct set s);
static inline struct set set_part(struct set s, size_t begin, size_t end)
{
    return (struct set){s.test + begin, end - begin};
}

/* reach.c: looks for a first failure. Without one, it sets the kind of the result. */
bool reach_failure(struct inquiry *q);
/* reduce.c: reduces the failing set, confirms it, and sets the kind of the result. */
void reduce_and_confirm(struct inquiry *q);

#endif
