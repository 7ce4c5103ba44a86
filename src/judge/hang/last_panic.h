/* The panic that ended a Rust test, and what its thread had waited for. */
#ifndef DRD_HANG_LAST_PANIC_H
#define DRD_HANG_LAST_PANIC_H

#include "verdict/conclusion.h"
#include "waits/panics.h"

/* The panics that a replay of the process shows. The caller frees their `item`. */
struct panics panics_of(const struct run *run, uint32_t process, bool may_replay);
/* The replayed panic that belongs to a printed panic; may be NULL. */
const struct rust_panic *panics_match(const struct panics *found, const struct failure *f,
                                      const struct failure_panic *printed);

/* The test's last panic, which ended it; NULL if the item is no panic. */
const struct failure_panic *panics_last(const struct failure *f, const struct failure_item *item);
/* The last wait of the thread before that panic. By the time of the panic, a future that timed out has been dropped,
 * and by the time of the message all tasks are gone. False if it is not known. */
bool panics_last_wait(const struct conclusion *c, const struct run *run, const struct failure_item *item,
                      uint64_t *event, uint64_t *time);

#endif
