/* A long lag of a service's operator costs as much as ten other runs, and is only worth that if it causes a snapshot.
 * The seed alone decides on such a lag, so a search avoids it by skipping seeds. Each seed keeps its run. */
#ifndef DRD_EXPLORE_LONG_LAG_H
#define DRD_EXPLORE_LONG_LAG_H

#include "explore/search.h"

void long_lag_learn(struct search *s, const struct search_case *c);
bool long_lag_is_skipped(const struct search *s, uint64_t seed);

#endif
