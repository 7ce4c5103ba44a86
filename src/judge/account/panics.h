/* Each panic of a failed Rust test with its own time, thread, line and message. */
#ifndef DRD_ACCOUNT_PANICS_H
#define DRD_ACCOUNT_PANICS_H

#include "verdict/conclusion.h"

/* Makes the test's first panic the account's item, and gives the account its stack. Returns whether there is one. */
bool panics_choose(struct account *a, const struct run *run, bool may_replay);
/* Fills in a->panic. If the command hung, these are the panics that the test harness never printed. */
void panics_find(struct account *a, const struct conclusion *c, const struct run *run, bool may_replay);

#endif
