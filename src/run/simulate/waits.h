/* Waits that the running thread ends itself (struct lease_waits), and the time that a thread's polling takes. */
#ifndef DRD_SIMULATE_WAITS_H
#define DRD_SIMULATE_WAITS_H

#include <stdbool.h>

struct machine;
struct task;

void waits_grant(struct machine *m, struct task *t);                          /* after its lease */
void waits_settle(struct machine *m, struct task *t);                         /* before its lease is settled */
void waits_note_answer(struct machine *m, const struct task *t, long result); /* it was answered at once */
void waits_note_wait(struct machine *m, struct task *t, bool is_in_loop);     /* it must wait for its answer */
void waits_note_burst(struct machine *m, struct task *t);                     /* it has used up its turn */
void waits_note_turn(struct machine *m, const struct task *next);             /* the next thread has been chosen */

#endif
