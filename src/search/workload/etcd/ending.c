/* The final checks. After all faults are repaired, each member serves again, all leases expire, and the members are
 * equal. */
#include "workload/etcd/etcd.h"

#include <inttypes.h>

#include "util/text.h"

#define RECOVERY_PATIENCE (30 * SECOND)
#define DAMAGED_PATIENCE (4 * SECOND) /* for the rest, once a majority serves */
#define EXPIRY_PATIENCE (20 * SECOND)
#define RETRY_PAUSE (250 * MILLISECOND)
#define REPAIR_PAUSE (3 * SECOND)

struct ending {
    struct etcd *x;
    unsigned serving; /* one bit for each node */
    struct breach breach;
};

/* Returns the first node that does not serve, or 0. */
static int serving_update(struct ending *n, struct drd_error *e)
{
    int failing = 0;
    for (int node = n->x->options->nodes; node; node--) {
        if ((n->serving >> node & 1) || etcd_checked_put(n->x, node, 0, 0, e))
            n->serving |= 1u << node;
        else
            failing = node;
    }
    return failing;
}

static void check_recovery(struct ending *n)
{
    const struct workload_options *o = n->x->options;
    const uint64_t begin = workload_now();
    struct drd_error e = {0}, of_operator = {0};
    int failing = 0;
    bool is_complete = false;
    for (uint64_t now = begin, repair = begin; now < begin + RECOVERY_PATIENCE; now = workload_now()) {
        if (now >= repair) { /* A service manager would restart a member that has exited. */
            cluster_repair();
            repair = now + REPAIR_PAUSE;
        }
        is_complete = etcd_operator_finish(n->x, &of_operator);
        failing = serving_update(n, &e);
        const bool has_majority = __builtin_popcount(n->serving) > o->nodes / 2;
        const bool may_stay_down = o->profile == PROFILE_DAMAGE && has_majority && now >= begin + DAMAGED_PATIENCE;
        if (is_complete && (!failing || may_stay_down))
            return;
        workload_sleep(RETRY_PAUSE);
    }

    if (text_is(e.message, ETCD_NO_SPACE))
        workload_unchecked("the store has reached its quota; raise --quota-backend-bytes");
    if (o->profile == PROFILE_DAMAGE && o->nodes < 3)
        workload_unchecked("n%d does not serve, and may be damaged; use 3 nodes or more", failing);
    const char *why = is_complete ? e.message : of_operator.message;
    const int seconds = (int)(RECOVERY_PATIENCE / SECOND);
    if (n->serving && failing)
        breach_set(&n->breach, "member_unavailable", failing,
                   "n%d accepted no write for %d s after the last fault (%s)", failing, seconds, why);
    else
        breach_set(&n->breach, "cluster_unavailable", o->nodes == 1,
                   "the cluster did not recover in %d s after the last fault (%s)", seconds, why);
    n->breach.is_about_store = true;
    etcd_report(n->x, &n->breach);
}

/* ---- Attempts. One that fails with no breach got no answer. ---- */

static bool leases_are_gone(struct ending *n, int node, struct drd_error *e)
{
    struct keys read;
    int64_t lease;
    if (!etcd_checked_read(n->x, node, &(struct read_request){.keys = ALL_KEYS}, &read, e) ||
        !etcd_lease_any(node, &lease, e))
        return false;
    const int seconds = (int)(EXPIRY_PATIENCE / SECOND);
    for (int key = 0; key < KEYS; key++)
        if (read.item[key].lease)
            return breach_set(&n->breach, "key_outlived_lease", node,
                              "n%d still has \"k%d\", whose lease nobody has renewed for %d s", node, key, seconds);
    return !lease || breach_set(&n->breach, "lease_never_expired", node,
                                "n%d still has a lease that nobody has renewed for %d s", node, seconds);
}

static bool equals_first(struct ending *n, int node, struct drd_error *e)
{
    const int first = __builtin_ctz(n->serving), pair[] = {first, node};
    const int64_t revision = n->x->store.newest;
    struct roster roster[2];
    struct store_hash hash[2];
    if (node == first)
        return true;
    for (int i = 0; i < 2; i++)
        if (!etcd_roster(pair[i], &roster[i], e) || !etcd_hash(pair[i], revision, &hash[i], e))
            return false;

    if (memcmp(roster[0].id, roster[1].id, sizeof roster->id) != 0 || roster[0].learners != roster[1].learners)
        return breach_set(&n->breach, "membership_differs", 0, "n%d and n%d list different members", first, node);
    if (hash[0].compacted != hash[1].compacted)
        return breach_set(&n->breach, "members_differ", 0,
                          "n%d is compacted at revision %" PRId64 ", and n%d at %" PRId64, first, hash[0].compacted,
                          node, hash[1].compacted);
    return hash[0].hash == hash[1].hash ||
           breach_set(&n->breach, "members_differ", 0, "n%d and n%d have different hashes of revision %" PRId64, first,
                      node, revision);
}

static void check_each(struct ending *n, bool (*attempt)(struct ending *, int, struct drd_error *), uint64_t patience)
{
    const uint64_t deadline = workload_now() + patience;
    for (int node = 1; node <= n->x->options->nodes; node++) {
        while (n->serving >> node & 1) {
            struct drd_error e = {0};
            n->breach.promise.name = NULL;
            if (attempt(n, node, &e))
                break;
            if (workload_now() < deadline) {
                workload_sleep(RETRY_PAUSE);
                continue;
            }
            if (!n->breach.promise.name)
                workload_unchecked("the final check of n%d got no answer (%s)", node, e.message);
            n->breach.is_about_store = true;
            etcd_report(n->x, &n->breach);
        }
    }
}

void etcd_check_ending(struct etcd *x)
{
    struct ending n = {.x = x};
    check_recovery(&n);
    check_each(&n, leases_are_gone, EXPIRY_PATIENCE);
    etcd_watches_finish(x, n.serving);
    if (!mvcc_recheck(&x->store, &n.breach))
        etcd_report(x, &n.breach);
    check_each(&n, equals_first, 5 * SECOND);
    workload_log("Checked %" PRId64 " revisions on %d of %d members.", x->store.newest, __builtin_popcount(n.serving),
                 x->options->nodes);
}
