#include "verdict/claim.h"

#include <assert.h>

void claims_add(struct claims *all, const struct claim *claim)
{
    assert(claim->kind > CLAIM_NONE && claim->kind < CLAIM_KINDS);
    assert(!claims_find(all, claim->kind)); /* So the list has room. */
    all->item[all->count++] = *claim;
}

const struct claim *claims_cause(const struct claims *all)
{
    return all->count ? &all->item[0] : NULL;
}

enum claim_kind claims_cause_kind(const struct claims *all)
{
    return all->count ? all->item[0].kind : CLAIM_NONE;
}

const struct claim *claims_find(const struct claims *all, enum claim_kind kind)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->item[i].kind == kind)
            return &all->item[i];
    }
    return NULL;
}
