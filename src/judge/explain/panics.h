/* Each panic of a failed Rust test with its own time, thread, line and message. */
#ifndef DRD_EXPLAIN_PANICS_H
#define DRD_EXPLAIN_PANICS_H

#include "explain/conclusion.h"

/* Makes the test's first panic the account's item, and gives the account its stack. Returns whether there is one. */
bool panics_choose(struct account *a, const struct conclusion_run *run, bool may_replay);
/* Fills in a->panic. If the command hung, these are the panics that the test harness never printed. */
void panics_find(struct account *a, const struct conclusion *c, const struct conclusion_run *run, bool may_replay);

/* The test's last panic, which ended it; NULL if the item is no panic. */
const struct failure_panic *panics_last(const struct failure *f, const struct failure_item *item);
/* The last wait of the thread before that panic. By the time of the panic, a future that timed out has been dropped,
 * and by the time of the message all tasks are gone. False if it is not known. */
bool panics_last_wait(const struct conclusion *c, const struct conclusion_run *run, const struct failure_item *item,
                      uint64_t *event, uint64_t *time);

#endif
