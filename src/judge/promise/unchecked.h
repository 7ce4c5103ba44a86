/* A run whose workload checked nothing has neither passed nor failed. */
#ifndef DRD_PROMISE_UNCHECKED_H
#define DRD_PROMISE_UNCHECKED_H

struct conclusion;
struct run;

/* For such a run, adds GAP_WORKLOAD, which makes the verdict unknown unless Raft was violated. */
void unchecked_conclude(struct conclusion *c, const struct run *run);

#endif
