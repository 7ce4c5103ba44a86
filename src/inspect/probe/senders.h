/* Which node of a Go process hands a value over. The channel or the callee need not name it, and the goroutine may have
 * released the node's lock long ago. */
#ifndef DRD_PROBE_SENDERS_H
#define DRD_PROBE_SENDERS_H

#include "probe/binding.h"

struct senders *senders_create(struct program *p);
void senders_destroy(struct senders *s); /* accepts NULL */
/* The goroutine at hand works for this life, which may be NULL. */
void senders_see(struct action *a, struct life *l);
/* `receiver` is the address of the channel. NULL: no running node. */
struct life *sender_find(struct action *a, uint64_t receiver);
/* The same at the start of a function. `object` is its first argument if a node owns that, and else 0. */
struct life *caller_find(struct action *a, uint64_t object);

#endif
