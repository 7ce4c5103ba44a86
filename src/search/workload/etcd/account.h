/* One member's account of the history, compared with what the clients know. A member that has lost a write numbers all
 * later writes differently, so the first wrong answer is usually about another write. */
#ifndef DRD_ETCD_ACCOUNT_H
#define DRD_ETCD_ACCOUNT_H

#include "workload/etcd/mvcc.h"

struct account {
    int64_t first;       /* the revision after the member's compaction */
    int64_t current;     /* the member's revision, after it has applied all that is committed */
    int64_t expected;    /* the newest revision that a client had seen before that */
    struct keys *change; /* one for each revision from `first` on */
    size_t changes;
};

struct lost_change {
    int64_t revision;
    int key;
    struct cell cell;
};

bool account_is_complete(const struct account *a);
/* Finds the first change that the member lacks. `is_alone`: no other member can have numbered the revisions. */
bool account_find_loss(const struct account *a, const struct mvcc *m, bool is_alone, struct lost_change *lost);

#endif
