/* Finds the lives that may be related to a life (lives_are_related), without looking at those of all other tests.
 * A process may have run thousands of clusters, but the lives of one test are close together in the list of lives. */
#ifndef DRD_PROBE_KIN_H
#define DRD_PROBE_KIN_H

#include "util/map.h"

struct life;

/* The places from `first` to before `end` in the list. */
struct life_span {
    size_t first, end;
};

struct kin {
    struct map spans; /* of struct life_span */
    size_t lives;
};

/* Call it again whenever the life's group name has changed. */
void kin_add(struct kin *k, const struct life *l, size_t place);
/* The span has all related lives, and may have others. `l` need not be in the list. */
struct life_span kin_span(const struct kin *k, const struct life *l);
void kin_fini(struct kin *k);

#endif
