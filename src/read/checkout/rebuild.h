/* Rebuilds the files of a run from its system calls, up to an event. */
#ifndef DRD_CHECKOUT_REBUILD_H
#define DRD_CHECKOUT_REBUILD_H

#include "checkout/names.h"
#include "flow/flow.h"
#include "store/store.h"

struct rebuild {
    struct names names;
    struct filedata_spill spill;
    struct flow *flow; /* while the run is read */
};

struct rebuild_change {
    struct disk_file *file;
    struct filedata_range range;
    const uint8_t *data; /* NULL: zeros, or bytes that the recording lacks */
    uint64_t number;     /* of the write; a sync covers the writes up to its number */
    bool is_synced;      /* by O_DSYNC or the like */
};

/* Follows the files of all nodes, and keeps no content. It has to apply the effects of faults itself. */
struct rebuild_observer {
    void *context;
    bool (*event)(void *context, const struct trace_event *event); /* before its effects; false ends the reading */
    void (*written)(void *context, const struct rebuild_change *change);
    void (*copied)(void *context, const struct rebuild_change *change, struct disk_file *from, uint64_t offset);
    void (*read)(void *context, const struct rebuild_change *read);
    void (*resized)(void *context, struct disk_file *file, uint64_t size);
    void (*synced)(void *context, struct disk_file *file, uint64_t number, const struct unsynced_writes *unsynced);
    void (*named)(void *context, const char *path, struct disk_file *before, struct disk_file *now);
    void (*passed)(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length);
};

struct rebuild_moment {
    const struct store_process *process; /* all of the run */
    size_t processes;
    const struct store_process *of; /* the process of the event */
    uint64_t sequence;
};

/* Only the changes of the event's node wait for a sync. Call rebuild_fini whatever the result is. */
bool rebuild_read(struct rebuild *d, struct store *s, const struct rebuild_moment *until, struct drd_error *e);
bool rebuild_observe(struct rebuild *d, struct store *s, const struct rebuild_observer *observer, struct drd_error *e);
void rebuild_fini(struct rebuild *d);

/* A power failure. With `may_survive`, what was not synced becomes unknown; otherwise it is lost. */
void rebuild_lose_power(struct rebuild *d, bool may_survive);

#endif
