/* A sleep at a Java line. The agent has put the stack into the sleep's record, so it needs no replay. */
#ifndef DRD_ACCOUNT_JAVA_PAUSE_H
#define DRD_ACCOUNT_JAVA_PAUSE_H

#include "account/diagnosis.h"

/* The N of Foo.java:12+N; 0 for other places. The agent skips some calls when it counts, so N means nothing to users.
 */
unsigned java_place_call(const char *place);

/* Skips the package of a class: "com.example.Foo.bar" gives "Foo.bar". `file` shows whether the name is a JVM's. */
const char *java_short_name(const char *name, const char *file);

/* Adds one sleep to a delay that has its place. The delay keeps only what all its sleeps have in common: nobody knows
 * which of them made the test fail. `stack` is as in struct java_request, or "". */
void java_pause_add(struct diagnosis_delay *d, const char *stack);

/* Adds the sleeps of the run at the delay's place, from its visit to `last_visit`. */
void java_pause_read(struct diagnosis_delay *d, uint32_t last_visit, struct store *run);

#endif
