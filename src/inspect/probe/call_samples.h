/* Samples all nodes of a process at its sends, writes, syncs and waits (libc_calls.h). That is the default for C and
 * C++, where no unlock or borrow marks the end of a change. A sample may therefore be half-made: see draft.h. */
#ifndef DRD_PROBE_CALL_SAMPLES_H
#define DRD_PROBE_CALL_SAMPLES_H

#include "probe/binding.h"

struct call_samples *call_samples_create(void);
void call_samples_destroy(struct call_samples *c); /* accepts NULL */

/* Adds the sites, with n->now->calls as their cookie. */
void call_samples_begin(struct nodes *n, struct session *s, struct program *p, const struct store_process *process);
enum session_next call_samples_hit(struct nodes *n, struct hit *h);
void call_samples_end(struct nodes *n);

/* Sets a->life to the node at this address, which is new unless one lives there. */
bool call_samples_birth(struct action *a, uint64_t address, struct type *type);
/* A place is about to report a fact of a->life, which must follow the node's state. */
void call_samples_at_place(struct action *a, bool is_delivery);
/* `step`: samples all nodes of the process, if it has a `cluster`. The hit may be queued. */
void call_samples_at_step(struct nodes *n, const struct hit *at);
bool call_samples_have_read(const struct nodes *n, uint64_t address); /* at the latest call, step or place */

/* call_votes.c: after the last process. Drops the votes and terms that only seem to be promises. */
void call_votes_review(struct nodes *n);

#endif
