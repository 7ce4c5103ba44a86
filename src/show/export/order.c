#include "export/order.h"

#include <stdlib.h>

#include "export/feed.h"
#include "util/clocks.h"

struct ordering {
    struct order *order;
    const struct run_nodes *nodes;
    struct clocks now;
    struct clocks asked; /* by event, when it happened; all 0: it did not */
};

static uint64_t *clock_of(const struct ordering *o, int node)
{
    return node < 0 ? NULL : clocks_of(&o->now, (size_t)node);
}

static void on_event(void *context, const struct trace_event *event)
{
    const struct ordering *o = context;
    int node = run_node_of(o->nodes, event->process);
    if (node >= 0)
        clocks_tick(&o->now, (size_t)node);
    for (size_t inner = o->nodes->outer; inner < o->nodes->count; inner++)
        clocks_tick(&o->now, inner);
}

static void on_sent(void *context, struct feed_message *m)
{
    const struct ordering *o = context;
    const uint64_t *clock = clock_of(o, m->from_node);
    m->user = clock ? clocks_copy(&o->now, clock) : NULL;
}

static void on_received(void *context, struct feed_message *m)
{
    const struct ordering *o = context;
    uint64_t *clock = clock_of(o, m->to_node);
    if (clock)
        clocks_join(&o->now, clock, m->user);
    free(m->user);
}

static void on_lost(void *context, struct feed_message *m)
{
    (void)context;
    free(m->user);
}

static void on_after(void *context, const struct trace_event *event)
{
    const struct ordering *o = context;
    for (size_t i = 0; i < o->order->count; i++)
        if (o->order->process[i] == event->process && o->order->sequence[i] == event->sequence)
            clocks_join(&o->asked, clocks_of(&o->asked, i), clock_of(o, o->order->node[i]));
}

static void compare(struct order *o, const struct ordering *c)
{
    for (size_t i = 0; i < o->count; i++)
        for (size_t j = 0; j < o->count; j++) {
            int node = o->node[i];
            uint64_t own = node < 0 ? 0 : clocks_of(&c->asked, i)[node];
            bool same = o->process[i] == o->process[j] && o->sequence[i] == o->sequence[j];
            o->before[i][j] = own && !same && clocks_of(&c->asked, j)[node] >= own;
        }
    for (size_t i = 0; i < o->count; i++)
        for (size_t j = 0; j < o->count; j++) {
            bool between = false;
            for (size_t k = 0; k < o->count; k++)
                between |= o->before[i][k] && o->before[k][j];
            o->direct[i][j] = o->before[i][j] && !between;
        }
}

bool order_find(struct order *o, struct store *s, const struct run_nodes *nodes, struct drd_error *e)
{
    struct ordering c = {.order = o, .nodes = nodes};
    const struct feed_listener listener = {
        .context = &c, .event = on_event, .sent = on_sent, .received = on_received, .lost = on_lost, .after = on_after,
        .wants_probed = true,
    };
    clocks_init(&c.now, nodes->count, nodes->count);
    clocks_init(&c.asked, ORDER_MAX, nodes->count);
    bool good = feed_run(s, nodes, &listener, e);
    if (good)
        compare(o, &c);
    clocks_fini(&c.now);
    clocks_fini(&c.asked);
    return good;
}
