/* What an operator does to a cluster of etcd. */
#include "workload/etcd/etcd.h"

#include "util/text.h"

#define PAUSE (500 * MILLISECOND)
#define RETRY_PAUSE (200 * MILLISECOND)
#define LULL (400 * MILLISECOND)

/* A request without an answer may take effect later. So a replacement that has begun is completed, at the latest
 * before the final checks. */
static struct replacement {
    enum { NOT_REPLACING, REMOVING, STOPPING, ADDING, JOINING } stage;
    int node;
    uint64_t old_id;
    bool uses_learner;
    int generation, attempts;
} replacement;

/* Some actions meet an idle cluster, since the next write can repair what they have left in memory or on disk. Others
 * race with the clients, which all send their next request when the lull ends. */
static void action_announce(struct etcd *x, int node, struct chance *c)
{
    etcd_await_turn(x);
    const uint64_t choice = chance_below(c, 4), jitter = chance_below(c, 4 * MILLISECOND);
    if (choice == 0) {
        x->quiet_until = workload_now() + LULL;
        workload_sleep(LULL / 10);
    } else if (choice < 3) {
        x->quiet_until = workload_now() + LULL / 2;
        workload_sleep(LULL / 2 - 2 * MILLISECOND + jitter);
    }
    action_begin(node);
}

/* The clients write all the time. As an action, a write also draws faults to the moments around its answer. */
static bool put(void *context, struct chance *c, struct drd_error *e)
{
    const int node = etcd_any_node(context, c);
    action_announce(context, node, c);
    return etcd_checked_put(context, node, (int)chance_below(c, SHARED_KEYS), 0, e);
}

static bool compact(void *context, struct chance *c, struct drd_error *e)
{
    struct etcd *x = context;
    const int node = etcd_any_node(x, c);
    const int64_t kept = chance_below(c, 2) ? 0 : (int64_t)chance_below(c, 20);
    if (x->store.newest - kept <= x->compacted)
        return false;
    action_announce(x, 0, c);
    const int64_t revision = x->store.newest - kept;
    if (revision > x->compactable)
        x->compactable = revision;
    if (!etcd_compact(node, revision, chance_below(c, 2), e))
        return false;
    x->compacted = revision;
    return true;
}

static bool defragment(void *context, struct chance *c, struct drd_error *e)
{
    const int node = etcd_any_node(context, c);
    action_announce(context, node, c);
    return etcd_defragment(node, e);
}

static bool move_leader(void *context, struct chance *c, struct drd_error *e)
{
    struct etcd *x = context;
    const int target = etcd_any_node(x, c);
    struct roster r;
    uint64_t leader;
    if (!etcd_roster(target, &r, e) || !etcd_leader(target, &leader, e))
        return false;
    for (int node = 1; node <= x->options->nodes; node++) {
        if (leader && r.id[node] == leader && node != target) {
            action_announce(x, node, c);
            return etcd_move_leader(node, r.id[target], e);
        }
    }
    return false;
}

/* etcd waits for its clients to disconnect. */
static bool stop(int node, struct drd_error *e)
{
    grpc_disconnect(CLIENT_PORT(node));
    return cluster_stop(node, e);
}

static bool restart(void *context, struct chance *c, struct drd_error *e)
{
    const int node = etcd_any_node(context, c);
    if (!etcd_leader(node, &(uint64_t){0}, e))
        return false;
    action_announce(context, node, c);
    return stop(node, e) && cluster_restart(node, e);
}

/* ---- Replacing a member (etcd.io/docs/v3.6/op-guide/runtime-configuration) ---- */

static int other_node(const struct etcd *x, struct replacement *r)
{
    const int nodes = x->options->nodes;
    return 1 + (r->node + r->attempts++ % (nodes - 1)) % nodes;
}

static bool replacement_advance(struct etcd *x, struct replacement *r, struct drd_error *e)
{
    const int via = other_node(x, r);
    struct roster roster;
    if (r->stage == JOINING) /* A new member exits if it cannot reach the others. */
        cluster_fault(NULL, "restart n%d", r->node);
    if (r->stage != STOPPING && !etcd_roster(via, &roster, e))
        return false;

    switch (r->stage) {
    case REMOVING:
        if (roster.id[r->node] == r->old_id && !etcd_member_remove(via, r->old_id, e))
            return false;
        cluster_configure(r->node, NULL);
        stop(r->node, NULL);
        r->stage = STOPPING;
        return true;
    case STOPPING: /* The new member gets the same address. A restart succeeds only if the old process has ended. */
        if (!cluster_fault(e, "restart n%d", r->node))
            return false;
        r->stage = ADDING;
        return true;
    case ADDING:
        if (!roster.id[r->node] && !etcd_member_add(via, r->node, r->uses_learner, e))
            return false;
        etcd_configure(x, r->node, ++r->generation);
        r->stage = JOINING;
        return true;
    default:
        if ((roster.learners >> r->node & 1) && !etcd_member_promote(via, roster.id[r->node], e))
            return false;
        if (!etcd_roster(r->node, &roster, e))
            return false;
        r->stage = NOT_REPLACING;
        return true;
    }
}

bool etcd_operator_finish(struct etcd *x, struct drd_error *e)
{
    while (replacement.stage)
        if (!replacement_advance(x, &replacement, e))
            return error_wrap(e, "replacing n%d", replacement.node);
    return true;
}

static bool replace(void *context, struct chance *c, struct drd_error *e)
{
    struct etcd *x = context;
    struct replacement *r = &replacement;
    if (r->stage || x->options->profile == PROFILE_DAMAGE) /* Another member may be unable to start. */
        return false;
    r->node = etcd_any_node(x, c);
    r->uses_learner = chance_below(c, 2);
    const int via = other_node(x, r);
    struct roster roster;
    if (!etcd_roster(via, &roster, e))
        return false;

    action_announce(x, r->node, c);
    r->old_id = roster.id[r->node];
    if (!etcd_member_remove(via, r->old_id, e) &&
        (text_is(e->message, ETCD_UNHEALTHY) || text_is(e->message, ETCD_TOO_FEW)))
        return false;
    r->stage = REMOVING;
    while (!etcd_operator_finish(x, e)) {
        if (workload_now() >= x->end)
            return false;
        workload_sleep(RETRY_PAUSE);
    }
    return true;
}

void etcd_operator_start(struct etcd *x, struct chance *c)
{
    static const struct action actions[] = {
        {"write", 1, put},
        {"compact", 1, compact},
        {"defragment", 1, defragment},
        {"move-leader", 2, move_leader},
        {"restart", 1, restart},
        {"replace", 3, replace},
        {0},
    };
    workload_operate(x->options, actions, c, x->end - 2 * SECOND, PAUSE, x);
}
