/* The checks of one watch: its events are ordered, unique, complete and atomic, and its progress notifications are
 * true. The functions that take a breach return false if a promise is broken. */
#ifndef DRD_ETCD_WATCHER_H
#define DRD_ETCD_WATCHER_H

#include "workload/etcd/mvcc.h"

struct watcher {
    int node;
    unsigned keys; /* one key, or neighbours */
    enum { SKIPS_NOTHING, SKIPS_WRITES, SKIPS_DELETES } filter;
    bool wants_previous, wants_progress;
    int64_t start; /* 0: from now on */

    int64_t next;    /* the revision at which a client would resume; 0: the watch is not created yet */
    int64_t reached; /* the last revision of an event or a notification */
};

void watcher_created(struct watcher *w, int64_t revision);
/* The events of one revision in one response. `previous` has the items that came with them. */
bool watcher_events(struct watcher *w, struct mvcc *m, const struct keys *events, const struct keys *previous,
                    uint64_t now, struct breach *b);
bool watcher_progress(struct watcher *w, struct mvcc *m, int64_t revision, uint64_t now, struct breach *b);
int64_t watcher_awaited(const struct watcher *w, const struct mvcc *m); /* the first known revision that is due, or 0 */

#endif
