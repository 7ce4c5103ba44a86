/* The course of a run: set-up, clients and operator under faults, and the final checks. */
#include "workload/etcd/etcd.h"

#define SETUP_PATIENCE (30 * SECOND)
#define WORK (9 * SECOND) /* The models end their faults before this. */

struct setup {
    struct etcd *x;
    int node;
};

static bool first_write(void *context, struct drd_error *e)
{
    const struct setup *s = context;
    return etcd_checked_put(s->x, s->node, s->node % SHARED_KEYS, 0, e);
}

void etcd_workload(const struct workload_options *o, struct chance *c)
{
    static struct etcd x;
    x.options = o;
    etcd_settings_choose(&x, c);
    static const size_t paddings[] = {0, 100, 1000};
    etcd_pad_values(paddings[chance_below(c, sizeof paddings / sizeof *paddings)]);

    for (int node = 1; node <= o->nodes; node++) {
        etcd_configure(&x, node, 0);
        cluster_start(node);
    }
    for (int node = 1; node <= o->nodes; node++) {
        struct drd_error e = {0};
        if (!workload_within(SETUP_PATIENCE, first_write, &(struct setup){&x, node}, &e))
            workload_unchecked("n%d accepted no write after its start (%s); check its output and flags", node,
                               e.message);
    }

    workload_ready();
    x.end = workload_now() + WORK;
    etcd_clients_start(&x, c);
    etcd_leases_start(&x, c);
    etcd_watches_start(&x, c);
    etcd_operator_start(&x, c);
    workload_join();
    etcd_check_ending(&x);
}
