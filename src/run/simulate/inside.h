/* The simulator's part of the faults inside one process (trace/inside.h): connections between its nodes. */
#ifndef DRD_SIMULATE_INSIDE_H
#define DRD_SIMULATE_INSIDE_H

#include "simulate/machine.h"

struct socket;

/* Applies the faults that have begun since the last call. `event` is that of the call at hand. */
void inside_update(struct machine *m, uint64_t event);
void inside_end(struct machine *m);
/* A socket belongs to the node whose goroutine connects, listens or accepts. `listener` is the one that it connects to,
 * or NULL. */
void inside_socket_claim(struct machine *m, struct socket *s, struct socket *listener);
uint32_t inside_faults(const struct machine *m); /* that have begun */

#endif
