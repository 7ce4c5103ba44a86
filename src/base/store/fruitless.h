/* A search that finds no failure keeps no run. So `@` is then an older run, which a user could take for the result. */
#ifndef DRD_STORE_FRUITLESS_H
#define DRD_STORE_FRUITLESS_H

#include <stdbool.h>

#include "util/error.h"

/* Notes in the store that a search has just ended without a new run. */
void fruitless_note(void);
/* Fails with DRD_EXIT_NOTHING if no run has been added since. */
bool fruitless_check(struct drd_error *e);

#endif
