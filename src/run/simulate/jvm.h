/* What the simulator does differently for a JVM. Everything that changes a run needs the plan's `jvm timed`. */
#ifndef DRD_SIMULATE_JVM_H
#define DRD_SIMULATE_JVM_H

#include "simulate/machine.h"

/* The thread has opened this file of the host, which may be NULL. A process that opens libjvm.so is a JVM. */
void jvm_note_open(struct process *p, const char *host);
/* Whether the current question comes from a JVM, and the plan has `jvm timed`. */
bool jvm_asks(const struct machine *m);
/* How much later these bytes arrive, in ns, if the current question sends them over a stream. */
uint64_t jvm_send_time(const struct machine *m, size_t size);
/* These keep the order of threads around a compilation, and the state of ticks.h. */
void jvm_note_name(struct task *t, const char *name); /* The thread names itself. */
void jvm_note_wake(const struct machine *m, struct task *woken);
void jvm_note_call(struct task *t);
void jvm_note_reads(const struct machine *m, struct task *t); /* of the clock: before its lease is settled */
void jvm_lease(struct machine *m, struct task *t);

#endif
