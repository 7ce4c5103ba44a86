/* What the experiments of one diagnosis share. Times are ns of simulated time since the run began. */
#ifndef DRD_DIAGNOSE_SESSION_H
#define DRD_DIAGNOSE_SESSION_H

#include "diagnose/diagnose.h"
#include "diagnose/review.h"
#include "explore/again.h"
#include "moment/moment.h"
#include "util/units.h"

#define MICROSECOND UINT64_C(1000)
#define CONFIRMATIONS 3 /* reruns with other seeds that a change has to pass before it is compared */

/* The test begins one of its lines. */
struct test_step {
    struct diagnosis_frame frame;
    char place[SCHEDULE_PLACE];
    uint64_t address, time, event;
    uint32_t visit;
    size_t level; /* 0 in the test function, 1 in the function that it called last, and so on */
};

/* The test is the goroutine or thread that reported the failure, or that hung. */
struct test {
    uint32_t process;
    struct moment moment;         /* of the base run */
    struct diagnosis_stack stack; /* at the failure; no frames: the test was not found */
    uint64_t time, event;         /* of the failure */
    uint64_t failing_call;        /* the address at which the test reports it, before that event; 0: not known */
    struct test_step *step;       /* up to the failure */
    size_t steps, capacity;
};

/* The files of the reruns that are kept for a replay. */
enum kept_run { KEPT_NONE, KEPT_BASE, KEPT_TRIAL, KEPT_UNDELAYED, KEPT_PASSING, KEPT_FAILING, KEPT_RUNS };

enum rerun_result { RERUN_UNKNOWN, RERUN_PASSED, RERUN_SAME_FAILURE, RERUN_OTHER_FAILURE };

struct session {
    const struct diagnose_options *options;
    struct shrink_origin origin;
    bool has_hung; /* no check has failed: a time limit ended the command */
    struct diagnosis result;
    struct subject subject;
    struct test test;

    /* Every experiment changes this plan, with which the run fails. */
    struct plan base;
    char base_path[PATH_MAX];
    size_t delay_step[DIAGNOSIS_DELAYS]; /* for each of result.delay, its index in the plan */
    uint64_t delay_begins, delay_ends;   /* the first beginning and the last end; both 0 without delays */
    uint64_t begins[DIAGNOSIS_DELAYS];   /* of each of result.delay */

    enum rerun_result control[RATES_RUNS_MOST]; /* of the base plan with new seeds; all comparisons share them */
    bool has_product_failed;                    /* A wait in the test would only hide that. */

    char other_place[SCHEDULE_PLACE]; /* HOLDS_OTHER_FACT */

    const struct test_step *wait;                     /* a wait before it makes the test pass; NULL: none does */
    const struct test_step *vain_wait;                /* KEPT_FAILING has a wait before it */
    struct plan_step passing_random;                  /* The test passed with it, and with no other schedule. */
    bool random_matters;                              /* `passing_random` is set */
    enum rerun_result input_control[RATES_RUNS_MOST]; /* of the base plan under new schedules */

    char directory[PATH_MAX];
    char kept[KEPT_RUNS][PATH_MAX];
    const char *experiment;
    double begun;
    struct drd_error *e;
    bool has_failed;
};

/* ---- rerun.c ---- */

struct rerun {
    struct plan plan;
    uint64_t seed; /* 0: the origin's */
    enum kept_run keep;
    enum rerun_result result;
    uint64_t length; /* of the run */
    bool has_missed; /* a step of the plan did not happen */
};

double session_deadline(const struct session *s); /* in monotonic_seconds; 0: none */
bool session_is_over(const struct session *s);
bool session_is_about_raft(const struct session *s);            /* The failure is a violation or a broken rule. */
bool session_begins(struct session *s, const char *experiment); /* false: it is over */
/* A rerun with a copy of the base plan. */
struct rerun rerun_of_base(const struct session *s);
void rerun_add(struct rerun *r, struct plan_step step);
/* These run them, and free their plans. */
void rerun_several(struct session *s, struct rerun *r, size_t count);
enum rerun_result rerun_run(struct session *s, struct rerun *r);
enum rerun_result rerun_with(struct session *s, struct plan_step step, enum kept_run keep);
struct diagnosis_count rerun_tally(const struct rerun *r, size_t count);
/* If the rerun fails in the same way, it becomes the base. */
bool rerun_adopt(struct session *s, struct rerun *r);
void kept_move(struct session *s, enum kept_run from, enum kept_run to);
/* Reruns with a step and other seeds from the time `from` on, so that the run up to there stays the same. `step` may be
 * NULL. */
struct diagnosis_count rerun_confirm(struct session *s, const struct plan_step *step, uint64_t from);

/* ---- compare.c: the source of every proof. The base plan must not change afterwards. ---- */

struct rates compare_with(struct session *s, const struct plan *cured);
struct rates compare_with_step(struct session *s, const struct plan_step *cure);
struct rates compare_with_input(struct session *s, const struct plan_step *input); /* a clock, or random bytes */
bool compare_always_failed(const struct session *s); /* with the delays, whatever the seed */

/* ---- test_steps.c ---- */

/* These two fill s->test from replays of the base run. No review may be open during the first. */
void test_moment_find(struct session *s);
void test_read(struct session *s, struct review *review);
/* The first event after the failure in a replay of any process of the base run. */
uint64_t test_failure_event(const struct test *t, const struct review *review);
const struct test_step *test_step_at(const struct test *t, uint64_t time); /* NULL: before its first step */
/* Its frame, followed by the lines of the test that called it. */
void test_step_stack(const struct test *t, const struct test_step *step, struct diagnosis_stack *out);
struct plan_step test_step_sleep(const struct test *t, const struct test_step *step, uint64_t ns);

/* ---- the experiments, in their order ---- */

size_t delays_list(struct session *s); /* delay.c: fills delay_step. Returns how many delays the base plan has. */
struct diagnosis_delay *delay_begin(struct session *s, size_t index); /* fills result.delay[index] from its step */
void delays_find(struct session *s);     /* turns holds into sleeps, and finds how long they must be */
void delays_measure(struct session *s);  /* only the second part of that */
void delays_describe(struct session *s); /* their stacks, and the test's lines meanwhile; calls test_read */
void delays_prove(struct session *s);    /* reruns without each of them, and compares the longest */
void factors_vary(struct session *s);    /* factors.c */
/* Stores the kind and the rates of the input, if the test of rates proves that `passing` makes a difference. */
bool input_prove(struct session *s, enum diagnosis_input_kind kind, struct plan_step passing);
struct plan_step clock_step(const struct session *s, uint64_t shift); /* makes the time of day later */
void random_find(struct session *s);                                  /* random.c */
/* clock.c. The test passes if the time of day is later by `passing_shift`. */
void clock_find(struct session *s, uint64_t passing_shift);
void wait_find(struct session *s);           /* wait.c */
void timer_find(struct session *s);          /* timer.c */
void race_find(struct session *s);           /* race.c */
void jvm_experiments_run(struct session *s); /* jvm.c: in place of that order */
void delays_prove_others(struct session *s); /* delay.c: last, because the first screen does not need it */

/* ---- names.c ---- */

/* The excerpts of both accesses must have been read. */
void variable_name(struct session *s, struct diagnosis_race *race);
void files_name(struct session *s); /* gives namesake files their folders */

#endif
