/* Faults: cuts, pauses, clocks that are off, nodes that lose their power. */
#ifndef DRD_SIMULATE_FAULT_H
#define DRD_SIMULATE_FAULT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "simulate/machine.h"
#include "store/fault.h"

uint32_t fault_node(struct machine *m, const char *name); /* its number, a new one for a new name; 0 for "" */
uint32_t fault_node_find(const struct machine *m, const char *name); /* 0: there is none */
bool fault_node_runs(const struct machine *m, uint32_t node);
bool fault_is_cut(const struct machine *m, uint32_t a, uint32_t b);
bool fault_is_paused(const struct machine *m, const struct process *p);
bool fault_is_held(const struct machine *m, uint32_t a, uint32_t b);
size_t nodes_running(const struct machine *m, const char *name[MACHINE_NODES]);
void fault_crash(struct machine *m, struct process *p); /* its node loses its power */
/* False: it cannot be now, and the error says why. */
bool fault_execute(struct machine *m, const struct fault *f, struct drd_error *e);
/* The same, and `f` becomes what was done: damage gets its file and offset. */
bool fault_execute_exactly(struct machine *m, struct fault *f, struct drd_error *e);
bool fault_can(const struct machine *m, const struct fault *f);
/* The same of a fault that a run or a user has in words. */
bool fault_execute_words(struct machine *m, const char *words, struct drd_error *e);
/* What the socket of `drd fault` answers to a line: "ok", or "error EXIT-CODE WHY". */
void fault_serve(struct machine *m, const char *line, char *answer, size_t size);

#endif
