/* The parts of the workload for etcd, and the state that they share. */
#ifndef DRD_ETCD_ETCD_H
#define DRD_ETCD_ETCD_H

#include "workload/etcd/api.h"

#define LEASE_KEYS 2 /* The last keys belong to one holder of leases each. */
#define SHARED_KEYS (KEYS - LEASE_KEYS)

struct etcd {
    const struct workload_options *options;
    struct mvcc store;
    uint64_t end;         /* of the clients' work */
    uint64_t quiet_until; /* No client writes before this time. */
    int64_t compacted;    /* the last acknowledged compaction */
    int64_t compactable;  /* the highest revision at which a compaction may have happened */
    const char *unsafe;   /* the user's setting that gives up durability, or NULL */
};

static inline int etcd_any_node(const struct etcd *x, struct chance *c)
{
    return 1 + (int)chance_below(c, (uint64_t)x->options->nodes);
}

/* ---- settings.c ---- */

void etcd_settings_choose(struct etcd *x, struct chance *c);
/* From now on the node starts with a new directory. Generation 0 founds the cluster, and later ones join it. */
void etcd_configure(const struct etcd *x, int node, int generation);

/* ---- clients.c. The requests check their answers, and return false if they got none. ---- */

void etcd_clients_start(struct etcd *x, struct chance *c);
bool etcd_await_turn(const struct etcd *x); /* waits for quiet_until; false: the work is over */
bool etcd_checked_read(struct etcd *x, int node, const struct read_request *r, struct keys *read, struct drd_error *e);
int64_t etcd_checked_put(struct etcd *x, int node, int key, int64_t lease,
                         struct drd_error *e);                         /* its revision, or 0 */
void etcd_check_compacted(struct etcd *x, int node, int64_t revision); /* The member says that it is compacted. */

/* ---- leases.c, watches.c, actions.c ---- */

void etcd_leases_start(struct etcd *x, struct chance *c);
void etcd_watches_start(struct etcd *x, struct chance *c);
void etcd_watches_finish(struct etcd *x, unsigned nodes); /* The watches on these nodes must catch up. */
void etcd_operator_start(struct etcd *x, struct chance *c);
bool etcd_operator_finish(struct etcd *x, struct drd_error *e); /* one attempt to complete what it has begun */

/* ---- ending.c, inquiry.c ---- */

void etcd_check_ending(struct etcd *x);
void etcd_report(struct etcd *x, struct breach *b) __attribute__((noreturn));

#endif
