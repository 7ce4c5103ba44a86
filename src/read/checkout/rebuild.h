/* Rebuilds the files of a run from its system calls, up to an event. */
#ifndef DRD_CHECKOUT_REBUILD_H
#define DRD_CHECKOUT_REBUILD_H

#include "checkout/names.h"
#include "store/store.h"

struct rebuild {
    struct names names;
    struct filedata_spill spill;
};

struct rebuild_moment {
    const struct store_process *process; /* all of the run */
    size_t processes;
    const struct store_process *of; /* the process of the event */
    uint64_t sequence;
};

/* Only the changes of the event's node wait for a sync. Call rebuild_fini whatever the result is. */
bool rebuild_read(struct rebuild *d, struct store *s, const struct rebuild_moment *until, struct drd_error *e);
void rebuild_fini(struct rebuild *d);

/* A power failure. With `may_survive`, what was not synced becomes unknown; otherwise it is lost. */
void rebuild_lose_power(struct rebuild *d, bool may_survive);

#endif
