#include "describe/describe.h"

#include <assert.h>

const struct describer *describer_of(enum claim_kind kind)
{
    static const struct describer *const all[CLAIM_KINDS] = {
#define CLAIM(name, file) &file##_describer,
#include "verdict/claims.def"
#undef CLAIM
    };
    assert(kind < CLAIM_KINDS);
    return all[kind];
}
