/* Calls that wait because a fault has stalled or slowed their disk. disk.c has the time of a sync. */
#ifndef DRD_SIMULATE_DISK_WAIT_H
#define DRD_SIMULATE_DISK_WAIT_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct machine;
struct task;

/* 0: the call can be answered now. Otherwise ANSWER_WAIT, or MAIL_STALLED at the beginning of each stall. */
long disk_wait(struct machine *m, struct task *t);
void disk_wait_until(struct machine *m, struct task *t, uint64_t time); /* The call is tried again then. */
bool disk_must_see_write(const struct machine *m, const struct task *t, const struct file *f);
void disk_wait_blocks_signals(struct task *t, bool waits); /* No signal interrupts a wait for a disk. */

#endif
