/* The plan as it comes to pass. */
#ifndef DRD_SIMULATE_STEPS_H
#define DRD_SIMULATE_STEPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "simulate/plan.h"

struct machine;
struct task;

void steps_begin(struct machine *m);
void steps_take(struct machine *m, struct task *t); /* the thread asks: what does the plan want of it? */
void step_due(struct machine *m, struct plan_step *s);
void step_warn(const struct machine *m, const struct plan_step *s, const char *why);
void steps_end(struct machine *m);                                    /* what did not come to pass is told */
struct plan_step *step_of(const struct task *t, enum plan_kind kind); /* not met yet, NULL none; `t` may be NULL */
uint64_t step_timer(const struct task *t, uint64_t after);
void step_draw(const struct task *t, uint8_t *bytes, size_t size);
bool step_drop(const struct task *t);
uint64_t step_delay(const struct task *t);
struct plan_step *step_waits(struct machine *m,
                             const struct task *t); /* for something else that has not happened; NULL: it need not */
void step_answered(struct machine *m, const struct task *t);
void steps_happened(struct machine *m, uint32_t process,
                    uint64_t events); /* so many, in a recording that is gone on from */

#endif
