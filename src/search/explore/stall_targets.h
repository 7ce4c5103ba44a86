/* The calls at which a search lets one goroutine sleep across an election, while its process runs on.
 *
 * Code that has checked its role or term, and acts on that later, is wrong only if both change in between. Functions
 * that run rarely have had the fewest chances to meet that, so they come first. */
#ifndef DRD_EXPLORE_STALL_TARGETS_H
#define DRD_EXPLORE_STALL_TARGETS_H

#include "explore/census.h"
#include "simulate/chance.h"
#include "simulate/model.h"

/* A call, and the run that made it. */
struct stall_target {
    struct census_call call;
    uint64_t seed;
    char *plan; /* NULL: it was tried in that run */
    unsigned tries;
};

struct stall_targets {
    struct stall_target *target; /* one for each function and role */
    size_t count;
};

void stall_targets_add(struct stall_targets *all, const struct call_census *census, uint64_t seed, const char *plan);
/* Draws one of the least tried targets that fit the model. The caller frees out->plan. False: there is none. */
bool stall_targets_take(struct stall_targets *all, const struct model *model, uint64_t timeout, struct chance *chance,
                        struct stall_target *out);
void stall_targets_fini(struct stall_targets *all);

#endif
