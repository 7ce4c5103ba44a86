/* What site_enter saves at the end of the gate's stack; it knows the order. */
#ifndef DRD_LOADER_SITE_H
#define DRD_LOADER_SITE_H

#include "loader/loader.h"

struct site_saved {
    uint64_t x[31], sp, back, flags, trampoline, unused;
};

static inline const struct site_saved *site_saved(const struct slot *s)
{
    return (const struct site_saved *)(s->top & ~15ul) - 1;
}

extern struct slot *volatile site_slot; /* of who has left the gate last: see site.S */

#endif
