/* The course of a run: set-up, clients and operator under faults, repair, and the final checks. */
#include "workload/nats/nats.h"

#define FAULTS_END (20 * SECOND) /* `until` in the models */
#define CLIENTS_END (24 * SECOND)
#define OLD_MESSAGES 16

/* A minority of all servers may be damaged, which must also be a minority of each stream. */
static int replicas_draw(const struct workload_options *o, struct chance *c)
{
    const bool wants_five = !chance_below(c, 4) || o->profile == PROFILE_DAMAGE;
    if (o->nodes >= 5 && wants_five)
        return 5;
    return o->nodes < 3 ? o->nodes : 3;
}

/* The first broken promise ends a run. So each run omits some features, or one frequent bug would hide all others. */
static void assets_draw(struct nats *n, struct chance *c)
{
    struct nats_stream *log = nats_stream_add(n, "LOG", "log");
    log->has_small_blocks = !chance_below(c, 3);
    nats_consumer_add(n, log, "work");
    if (chance_below(c, 2))
        strcpy(nats_consumer_add(n, log, "filtered")->filter, "log.b");

    static const size_t history[] = {1, 3, 64};
    const size_t kept = history[chance_below(c, sizeof history / sizeof *history)];
    if (chance_below(c, 3))
        nats_stream_add(n, "KV_b", "$KV.b")->ledger.history = kept;

    const enum nats_retention retention = chance_below(c, 2) ? NATS_INTEREST : NATS_WORK_QUEUE;
    if (!chance_below(c, 3)) {
        struct nats_stream *queue = nats_stream_add(n, "QUEUE", "queue");
        queue->retention = retention;
        nats_consumer_add(n, queue, "worker");
    }
}

static bool is_replicated(const struct nats_client *k, const char *name, struct drd_error *e)
{
    return __builtin_popcount(nats_group_of(k->nats, k->answer).current) == k->nats->replicas ||
           error_set(e, DRD_EXIT_CANNOT, "a replica of %s is not current", name);
}

static bool setup_attempt(void *client, struct drd_error *e)
{
    struct nats_client *k = client;
    struct nats *n = k->nats;
    for (struct nats_stream *s = n->stream; s < n->stream + n->streams; s++) {
        if (s->asset.existence != NATS_EXISTS && !nats_stream_create(k, s, e))
            return error_wrap(e, "cannot create stream %s", s->asset.name);
        s->asset.is_standing = true;
    }
    for (struct nats_consumer *c = n->consumer; c < n->consumer + n->consumers; c++) {
        if (c->asset.existence != NATS_EXISTS && !nats_consumer_put(k, c, e))
            return error_wrap(e, "cannot create consumer %s", c->asset.name);
        c->asset.is_standing = true;
    }
    for (const struct nats_stream *s = n->stream; s < n->stream + n->streams; s++)
        if (!nats_stream_info(k, s, e) || !is_replicated(k, s->asset.name, e))
            return false;
    for (const struct nats_consumer *c = n->consumer; c < n->consumer + n->consumers; c++)
        if (!nats_consumer_info(k, c, e) || !is_replicated(k, c->asset.name, e))
            return false;
    return true;
}

static void setup_await(struct nats_client *k)
{
    struct drd_error e = {0};
    if (!workload_within(30 * SECOND, setup_attempt, k, &e))
        workload_unchecked("the set-up failed: %s", e.message);
}

/* A young server can rebuild everything from its Raft logs, unlike one that has run for some minutes. A server that
 * shuts down writes snapshots and compacts those logs. */
static void cluster_age(struct nats_client *k)
{
    struct nats *n = k->nats;
    struct drd_error e = {0};
    for (struct nats_stream *s = n->stream; s < n->stream + n->streams; s++)
        for (int i = 0; i < (s->ledger.history ? 2 : OLD_MESSAGES); i++)
            nats_publish(k, s, NULL);
    workload_sleep(SECOND); /* Followers learn of the last commit with the next heartbeat. */
    for (int node = 1; node <= n->options->nodes; node++)
        if (!nats_server_restart(node, &e))
            workload_unchecked("the set-up failed: %s", e.message);
    nats_link_close(&k->link);
    setup_await(k);
}

static void clients_start(struct nats *n, struct chance *c, uint64_t end)
{
    for (struct nats_stream *s = n->stream; s < n->stream + n->streams; s++) {
        for (int i = 0; i < (s->retention == NATS_LIMITS ? 2 : 1); i++) {
            struct nats_client *k = nats_client_create(n, c);
            k->stream = s;
            if (s->ledger.history)
                workload_loop(c, end, SECOND, nats_bucket_step, k);
            else
                workload_loop(c, end, 3 * SECOND / 4, nats_publisher_step, k);
        }
    }
    for (struct nats_consumer *consumer = n->consumer; consumer < n->consumer + n->consumers; consumer++) {
        struct nats_client *k = nats_client_create(n, c);
        k->consumer = consumer;
        if (chance_below(c, 4)) /* Otherwise its messages wait for the final check. */
            workload_loop(c, end, SECOND / 2, nats_consumer_step, k);
    }
    workload_loop(c, end, 3 * SECOND, nats_audit_step, nats_client_create(n, c));
}

void nats_workload(const struct workload_options *o, struct chance *c)
{
    if (o->profile == PROFILE_DAMAGE && o->nodes < 3)
        workload_unchecked("with fewer than 3 nodes, a stream promises nothing after damage; use --nodes 3");
    static struct nats n;
    n = (struct nats){.options = o, .replicas = replicas_draw(o, c)};
    nats_servers_start(&n, c);
    assets_draw(&n, c);
    struct nats_client *k = nats_client_create(&n, c);
    setup_await(k);
    if (chance_below(c, 2))
        cluster_age(k);
    nats_link_close(&k->link);

    workload_ready();
    const uint64_t ready = workload_now();
    clients_start(&n, c, ready + CLIENTS_END);
    nats_operate(&n, c, ready + FAULTS_END);
    workload_join();

    cluster_repair();
    workload_log("The final checks begin.");
    nats_recovery_check(k);
}
