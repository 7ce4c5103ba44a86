/* The steps of a plan that the recorded processes carry out themselves: holds, sleeps and long delays. */
#ifndef DRD_SIMULATE_PLAN_HOLDS_H
#define DRD_SIMULATE_PLAN_HOLDS_H

#include "record/schedule.h"
#include "simulate/plan.h"

struct machine;

void plan_holds_init(struct schedule_options *options, const struct plan *plan); /* `plan` may be NULL */
void plan_holds_fini(struct schedule_options *options);
struct schedule *plan_holds_map(int spool); /* to be unmapped; NULL: the run has none */
/* Call after the run. Marks the sleeps that never happened as not met. False if no program had the line of a step. */
bool plan_holds_check(struct machine *m, struct drd_error *e);

bool plan_step_is_java_sleep(const struct plan_step *s);
/* The plan has one to three such steps, and no other delays or faults. A search inside a JVM ends with such a plan. */
bool plan_is_few_java_sleeps(const struct plan *p);

struct task;
/* Answers the requests of the Java agent that the shim passes on (trace/java.h). */
long plan_holds_answer_java(struct machine *m, struct task *t);

#endif
