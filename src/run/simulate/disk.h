/* Kernel AIO, and disks that are slow, full or broken. */
#ifndef DRD_SIMULATE_DISK_H
#define DRD_SIMULATE_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include "store/fault.h"

struct io_event;
struct machine;
struct process;
struct task;

void disk_set(struct machine *m, uint32_t node, enum fault_disk how, int64_t value); /* `drd fault disk` */
/* An operation that a followed process has begun: `obj` of the event is where its struct iocb is. */
void disk_under_way(struct machine *m, struct process *p, uint64_t context, const struct io_event *event);
uint64_t disk_time(const struct machine *m, struct process *p);              /* draws the time of a sync */
int disk_refuses(const struct machine *m, const struct task *t, bool grows); /* errno of a write there now, 0: none */
void disk_call_fails(struct machine *m, struct task *t, int error);          /* by the plan; it may be a sync */

#endif
