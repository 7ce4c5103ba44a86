/* Holders of leases. A lease and its key must last for their time to live, and a revocation must delete exactly the
 * keys that are attached to the lease. ending.c checks that all leases expire. */
#include "workload/etcd/etcd.h"

#include <inttypes.h>

#include "util/text.h"

#define LIFE 2 /* seconds; etcd raises a time that is short for its election timeout */
#define RENEWALS_MOST 10
#define RENEWAL_PAUSE (500 * MILLISECOND)

struct holder {
    struct etcd *x;
    int key;
    uint64_t end;

    int64_t lease;
    uint64_t safe_until; /* counted from when the last successful request was sent */
    int64_t written;     /* the revision of the key's last acknowledged write */
};

static void check_may_be_gone(const struct holder *h, int node)
{
    const uint64_t now = workload_now();
    if (now >= h->safe_until)
        return;
    char early[TEXT_MAX];
    struct breach b;
    breach_set(&b, "lease_ended_early", node, "the lease of \"k%d\" was gone %s before its time to live ended", h->key,
               text_short_duration(h->safe_until - now, early));
    b.is_about_store = true;
    etcd_report(h->x, &b);
}

static bool key_read(const struct holder *h, int node, struct item *item)
{
    struct keys read;
    if (!etcd_checked_read(h->x, node, &(struct read_request){.keys = 1u << h->key}, &read, &(struct drd_error){0}))
        return false;
    *item = read.item[h->key];
    return true;
}

/* An earlier write without an answer may still replace the key. So its absence alone shows nothing. */
static bool is_deleted(const struct holder *h)
{
    return mvcc_is_deleted_next(&h->x->store, h->key, h->written);
}

static bool lease_acquire(struct holder *h, struct chance *c)
{
    struct drd_error e = {0};
    int64_t seconds = LIFE;
    const uint64_t sent = workload_now();
    if (!etcd_lease_grant(etcd_any_node(h->x, c), &h->lease, &seconds, &e))
        return false;
    h->safe_until = sent + (uint64_t)seconds * SECOND;

    const int node = etcd_any_node(h->x, c);
    h->written = etcd_checked_put(h->x, node, h->key, h->lease, &e);
    if (text_is(e.message, ETCD_NO_LEASE))
        check_may_be_gone(h, node);
    return h->written;
}

/* False: the lease is gone. */
static bool lease_renew(struct holder *h, int node)
{
    int64_t seconds;
    const uint64_t sent = workload_now();
    if (!etcd_lease_renew(node, h->lease, &seconds, NULL))
        return true;
    if (seconds <= 0 || is_deleted(h)) {
        check_may_be_gone(h, seconds <= 0 ? node : 0);
        return false;
    }
    h->safe_until = sent + (uint64_t)seconds * SECOND;
    return true;
}

static void lease_revoke(struct holder *h, bool detaches, struct chance *c)
{
    struct etcd *x = h->x;
    struct drd_error e = {0};
    if (detaches)
        h->written = etcd_checked_put(x, etcd_any_node(x, c), h->key, 0, &e);
    int node = etcd_any_node(x, c);
    if (!h->written || !etcd_lease_revoke(node, h->lease, &e)) {
        if (text_is(e.message, ETCD_NO_LEASE))
            check_may_be_gone(h, node);
        return;
    }

    struct item item;
    struct breach b;
    node = etcd_any_node(x, c);
    if (!key_read(h, node, &item))
        return;
    if (item.lease == h->lease)
        breach_set(&b, "key_outlived_lease", node, "n%d still has \"k%d\" after its lease was revoked", node, h->key);
    else if (detaches && is_deleted(h))
        breach_set(&b, "lease_deleted_other_key", node,
                   "a lease deleted \"k%d\", which revision %" PRId64 " had detached from it", h->key, h->written);
    else
        return;
    b.is_about_store = true;
    etcd_report(x, &b);
}

static void holder_step(void *context, struct chance *c)
{
    struct holder *h = context;
    if (!etcd_await_turn(h->x) || workload_now() >= h->end || !lease_acquire(h, c))
        return;
    for (uint64_t left = chance_below(c, 2) * chance_below(c, RENEWALS_MOST); left && workload_now() < h->end; left--) {
        workload_sleep(RENEWAL_PAUSE);
        if (!lease_renew(h, etcd_any_node(h->x, c)))
            return;
    }
    if (chance_below(c, 3) || workload_now() >= h->end) {
        etcd_await_turn(h->x);
        lease_revoke(h, !chance_below(c, 3), c);
        return;
    }
    while (workload_now() < h->x->end && !is_deleted(h) && workload_now() < h->safe_until + SECOND)
        workload_sleep(RENEWAL_PAUSE);
    if (is_deleted(h))
        check_may_be_gone(h, 0);
}

void etcd_leases_start(struct etcd *x, struct chance *c)
{
    static struct holder holder[LEASE_KEYS];
    if (!chance_below(c, 2))
        return;
    for (int i = 0; i < LEASE_KEYS; i++) {
        /* The final check waits until all leases have expired, and waiting costs processor time. */
        holder[i] = (struct holder){.x = x, .key = SHARED_KEYS + i, .end = x->end - LIFE * SECOND};
        workload_loop(c, holder[i].end, 300 * MILLISECOND, holder_step, &holder[i]);
    }
}
