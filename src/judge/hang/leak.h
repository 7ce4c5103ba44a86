/* Goroutines that were still there when a test, or TestMain, checked for leaks: docs/stalls.md. */
#ifndef DRD_HANG_LEAK_H
#define DRD_HANG_LEAK_H

#include "hang/hang.h"
#include "verdict/conclusion.h"

/* Whether this report is why its program failed, and is in no test's message. TestMain prints such reports. */
bool leak_ends_program(const struct conclusion *c, const struct run *run, const struct failure_leak *leak);
/* The report of the leak check that failed the run. NULL if it failed for another reason. */
const struct failure_leak *leak_find(const struct conclusion *c, const struct run *run);
/* Names a leak by the functions that started its goroutines. False if none of them was found. */
bool leak_name(const struct hang *h, struct verdict_fingerprint *out);

#endif
