/* What threads may answer themselves: trace/lease.h. */
#ifndef DRD_SIMULATE_LEASE_H
#define DRD_SIMULATE_LEASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct machine;
struct task;

/* The thread is about to go on with an answer: what it is likely to ask about goes with it. */
void lease_grant(struct machine *m, struct task *t);
/* What the thread has answered since then happens in the world too. */
void lease_settle(struct machine *m, struct task *t);
/* The memory that went with the call that is being settled. */
bool lease_get(struct machine *m, void *to, int64_t address, size_t size);

#endif
