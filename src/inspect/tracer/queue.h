/* Hits that need no stop. A stop costs two context switches, and most samples find that nothing has changed. So hooks
 * can compare the memory themselves, and only note such a hit. tracer_continue reports it later, in its order.
 *
 * These are hints: without hooks, every hit stops. */
#ifndef DRD_TRACER_QUEUE_H
#define DRD_TRACER_QUEUE_H

#include "trace/hooks.h"
#include "tracer/tracer.h"

/* Like tracer_mute, but only before this event. */
void tracer_mute_until(struct tracer *t, uint64_t address, uint64_t event);
/* tracer_resident_run need not go on after this event. */
void tracer_resident_until(struct tracer *t, uint64_t event);

void tracer_queue_allow(struct tracer *t, uint64_t address); /* of a breakpoint that is set */
/* The same for all breakpoints at the address, however many there are. */
void tracer_queue_set(struct tracer *t, uint64_t address, bool may_queue);
/* Queues the hits at this address only if their call is in the set that tracer_queue_calls has given. */
void tracer_queue_by_object(struct tracer *t, uint64_t address, struct hook_object object);
void tracer_queue_calls(struct tracer *t, const uint64_t set[HOOK_CALLS]);
/* Queues the hits of those breakpoints while these words keep their values. With NULL, every hit stops. */
void tracer_queue_while(struct tracer *t, const struct hook_word *words, size_t count);
/* A queued hit has its event, its thread, its pc and its first argument. The process's memory is that of a later time.
 */
bool tracer_hit_was_queued(const struct tracer *t);

#endif
