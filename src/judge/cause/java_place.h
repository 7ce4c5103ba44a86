/* The place of a cause in the replayed stack of a JVM. */
#ifndef DRD_CAUSE_JAVA_PLACE_H
#define DRD_CAUSE_JAVA_PLACE_H

#include "store/store.h"
#include "verdict/verdict.h"

/* If the verdict's stack has Java frames, leaves only those, from the project's own code on. */
void java_place_choose(struct verdict *v, struct store *s, uint32_t process);

#endif
