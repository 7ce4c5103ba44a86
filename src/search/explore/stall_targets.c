#include "explore/stall_targets.h"

#include <stdlib.h>
#include <string.h>

#include "explore/tactic.h"
#include "util/alloc.h"

#define RARE_CALLS 4
#define RARE_WEIGHT 4
#define CORE_WEIGHT 6   /* Libraries keep roles and terms in raft.go. Stores and transports know neither. */
#define LEADER_WEIGHT 3 /* A leader's decisions do the most harm when they are late. */

static struct stall_target *target_find(const struct stall_targets *all, const struct census_call *call)
{
    for (struct stall_target *t = all->target; t < all->target + all->count; t++)
        if (t->call.is_by_leader == call->is_by_leader && !strcmp(t->call.place, call->place))
            return t;
    return NULL;
}

/* A target that was tried moves to the new run, since the same run would give the same result. */
void stall_targets_add(struct stall_targets *all, const struct call_census *census, uint64_t seed, const char *plan)
{
    for (const struct census_call *call = census->call; plan && call < census->call + census->count; call++) {
        struct stall_target *t = target_find(all, call);
        if (t && t->plan)
            continue;
        if (!t)
            t = memset(ARRAY_ADD(all->target, all->count), 0, sizeof *t);
        *t = (struct stall_target){*call, seed, xstrdup(plan), t->tries};
    }
}

static uint64_t weight_of(const struct stall_target *t)
{
    uint64_t weight = t->call.calls <= RARE_CALLS ? RARE_WEIGHT : 1;
    if (t->call.is_by_leader)
        weight *= LEADER_WEIGHT;
    if (strstr(t->call.place, "raft"))
        weight *= CORE_WEIGHT;
    return weight;
}

bool stall_targets_take(struct stall_targets *all, const struct model *model, uint64_t timeout, struct chance *chance,
                        struct stall_target *out)
{
    struct stall_target *drawn = NULL;
    uint64_t total = 0;
    for (struct stall_target *t = all->target; t < all->target + all->count; t++) {
        if (!t->plan || !tactic_stall_fits(&t->call, model, timeout) || (drawn && t->tries > drawn->tries))
            continue;
        if (drawn && t->tries < drawn->tries)
            total = 0;
        total += weight_of(t);
        if (chance_below(chance, total) < weight_of(t))
            drawn = t;
    }
    if (!drawn)
        return false;

    *out = *drawn;
    drawn->plan = NULL;
    drawn->tries++;
    return true;
}

void stall_targets_fini(struct stall_targets *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->target[i].plan);
    free(all->target);
    *all = (struct stall_targets){0};
}
