/* Facts made by hand (lib/breaks.h), with the check of client histories. */
#ifndef DRD_TESTS_AUDITED_H
#define DRD_TESTS_AUDITED_H

#include "history/audit.h"
#include "lib/breaks.h"

/* For cmocka, like breaks_setup. The facts that follow are kept. */
int audited_setup(void **state, unsigned nodes);
int audited_teardown(void **state);

/* Ends the run as history_read does: checks the histories, and reads the facts again if they have conflicts. */
struct history_counts audited_end(struct facts *f);

#endif
