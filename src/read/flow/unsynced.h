/* The writes to a file that are not on its disk. Linux marks the pages of a failed sync clean. So a later sync succeeds
 * without them, unless another write has changed the same page. */
#ifndef DRD_FLOW_UNSYNCED_H
#define DRD_FLOW_UNSYNCED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct unsynced_write {
    uint64_t number; /* as in struct flow_write */
    uint64_t from, to;
};

struct unsynced_list {
    struct unsynced_write *write;
    size_t count, capacity;
};

struct unsynced_writes {
    struct unsynced_list dirty; /* The next sync covers them. */
    struct unsynced_list lost;  /* Their sync has failed. Of a write, only some pages may be left here. */
};

void unsynced_fini(struct unsynced_writes *u);

void unsynced_see_write(struct unsynced_writes *u, struct unsynced_write w, bool is_durable);
void unsynced_see_resize(struct unsynced_writes *u, uint64_t size);
/* The sync covers the writes up to this number. */
void unsynced_see_sync(struct unsynced_writes *u, uint64_t number, bool has_failed);

/* `u` may be NULL. */
bool unsynced_write_is_lost(const struct unsynced_writes *u, uint64_t number); /* also if only a part of it is */
bool unsynced_range_is_lost(const struct unsynced_writes *u, uint64_t from, uint64_t to);
uint64_t unsynced_lost_bytes(const struct unsynced_writes *u, uint64_t after); /* of the writes after this number */

#endif
