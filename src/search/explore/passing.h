/* The passing run that a search keeps as @passed, for `drd diff @passed @`. */
#ifndef DRD_EXPLORE_PASSING_H
#define DRD_EXPLORE_PASSING_H

#include "explore/explore.h"

/* Puts the first passing run of each test aside, in the search's directory. `plan` may be NULL. */
void passing_offer(const char *directory, const char *plan, const struct explore_outcome *o, const char *path);

/* Keeps a passing run of the test that failed in the run `failed`, and deletes the others. `failed` may be NULL.
 * If `may_simulate` is set, this can take a few runs and seconds. */
void passing_choose(const char *directory, const char *failed, bool may_simulate);

#endif
