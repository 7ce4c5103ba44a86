/* The checks after the last fault: the cluster serves again, and every server has what was acknowledged. */
#include "workload/nats/nats.h"

#include <inttypes.h>

/* A server deletes the streams and consumers that it takes for orphans 30 s after its start. */
#define ORPHANS_DELETED 33
/* A replica of a queue may keep an acknowledged message until its next sweep, which comes every 120 to 150 s. */
#define QUEUES_SWEPT (150 * SECOND)

struct check {
    struct nats_client *client;
    struct nats *nats;
    struct nats_stream *stream;
    json_t *view[WORKLOAD_NODES + 1]; /* NULL: the server is down */
    unsigned caught_up;               /* the replicas of `stream` */
    unsigned read[NATS_STREAMS];      /* the replicas whose messages are checked */
    struct promise promise;           /* that the last attempt found broken */
    bool awaits_sweep;                /* A sweep of the queue may still keep that promise. */
};

/* Under damage, a minority of the servers may refuse to start, or to run a stream or a consumer. */
static int refusals_allowed(const struct nats *n, int servers)
{
    return n->options->profile == PROFILE_DAMAGE ? (servers - 1) / 2 : 0;
}

static struct drd_error *blame(struct check *c, const char *name, int node, struct drd_error *e)
{
    c->promise = (struct promise){.name = name, .node = node, .setting = c->nats->setting};
    return e;
}

#define BROKEN(c, name, node, e, ...) error_set(blame(c, name, node, e), DRD_EXIT_DIFFERS, __VA_ARGS__)

static void require(struct check *c, bool (*attempt)(void *check, struct drd_error *e))
{
    struct drd_error e = {0};
    if (!workload_within(NATS_RECOVERY, attempt, c, &e))
        workload_broken(&c->promise, "%s", e.message);
}

/* It restarts a server that has exited, as a service manager would. */
static bool views_read(void *check, struct drd_error *e)
{
    struct check *c = check;
    int down = 0, last = 0;
    for (int node = 1; node <= c->nats->options->nodes; node++) {
        json_decref(c->view[node]);
        c->view[node] = node == c->nats->retired ? NULL : nats_view(node, e);
        if (!c->view[node] && node != c->nats->retired) {
            down++;
            last = node;
        }
    }
    if (down <= refusals_allowed(c->nats, c->nats->options->nodes))
        return true;
    cluster_fault(NULL, "restart n%d", last);
    c->promise = (struct promise){.name = "server-down", .node = last};
    return error_wrap(e, "a server does not run again after the faults");
}

/* The stream does not answer. That is a loss if the cluster does not know it, or most of its servers have deleted it.
 */
static bool stream_fails(struct check *c, struct drd_error *e)
{
    const struct nats_ledger *l = &c->stream->ledger;
    int running = 0, holders = 0, replicas = c->nats->replicas;
    for (int node = 1; node <= c->nats->options->nodes; node++) {
        const json_t *own = nats_view_stream(c->view[node], c->stream);
        running += c->view[node] != NULL;
        holders += own != NULL;
        if (own)
            replicas = (int)jr_uint(json_object_get(own, "config"), "num_replicas");
    }
    const int most_holders = holders + c->nats->options->nodes - running;
    if (c->client->code != NATS_NO_STREAM && 2 * most_holders > replicas)
        return error_wrap(blame(c, "stream-unavailable", 0, e), "stream %s does not serve again after the faults",
                          l->stream);

    const struct nats_message *lost = NULL;
    for (size_t i = 0; i < l->count; i++)
        if (nats_ledger_must_keep(l, l->message[i]))
            lost = l->message[i];
    c->promise = nats_ledger_promise(l, "stream-lost", 0, holders ? NULL : lost);
    if (holders)
        return error_set(e, DRD_EXIT_DIFFERS, "stream %s does not answer, and is left on only %d of its %d servers",
                         l->stream, holders, replicas);
    if (lost)
        return error_set(e, DRD_EXIT_DIFFERS, "stream %s is gone, with the acknowledged \"%s\"", l->stream, lost->id);
    return error_set(e, DRD_EXIT_DIFFERS, "stream %s is gone, although its creation was acknowledged", l->stream);
}

static bool write_attempt(void *check, struct drd_error *e)
{
    struct check *c = check;
    if (nats_stream_info(c->client, c->stream, e) && nats_publish(c->client, c->stream, e))
        return true;
    return c->client->code == NATS_STORE_FAILED && c->stream->has_small_blocks; /* It may be full. */
}

static uint64_t state_of(const json_t *info, const char *key)
{
    return jr_uint(json_object_get(info, "state"), key);
}

static bool catch_up_attempt(void *check, struct drd_error *e)
{
    struct check *c = check;
    const char *name = c->stream->asset.name;
    c->caught_up = 0;
    c->awaits_sweep = false;
    if (!views_read(c, e))
        return false;
    if (!nats_stream_info(c->client, c->stream, e))
        return stream_fails(c, e);
    const json_t *info = c->client->answer;
    const struct nats_group g = nats_group_of(c->nats, info);
    const int wanted = (int)jr_uint(json_object_get(info, "config"), "num_replicas");
    int refusals = g.size - __builtin_popcount(g.members);
    bool is_caught_up = true;
    for (int node = 1; node <= c->nats->options->nodes; node++) {
        if (!(g.members & 1u << node) || node == c->nats->retired)
            continue;
        const json_t *own = nats_view_stream(c->view[node], c->stream);
        if (own && state_of(own, "last_seq") == state_of(info, "last_seq"))
            c->caught_up |= 1u << node;
        else if (++refusals <= refusals_allowed(c->nats, g.size))
            continue;
        else if (!own)
            is_caught_up = BROKEN(c, "replica-missing", node, e, "n%d is a replica of stream %s, but does not have it",
                                  node, name);
        else
            is_caught_up = BROKEN(c, "replica-stuck", node, e,
                                  "n%d stays at sequence %" PRIu64 " of stream %s, while the leader n%d is at %" PRIu64,
                                  node, state_of(own, "last_seq"), name, g.leader, state_of(info, "last_seq"));
    }
    if (is_caught_up && g.size != wanted && !c->stream->may_lack_peers)
        return BROKEN(c, "replica-count", g.leader, e, "stream %s has %d replicas, but is configured to have %d", name,
                      g.size, wanted);
    return is_caught_up;
}

static bool consumer_agrees(struct check *c, const struct nats_consumer *consumer, struct drd_error *e)
{
    const struct nats_asset *a = &consumer->asset;
    int refusals = 0, leader = 0;
    for (int node = 1; node <= c->nats->options->nodes; node++) {
        if (!(c->caught_up & 1u << node))
            continue;
        const json_t *own = nats_view_consumer(c->view[node], consumer);
        const bool is_missing = !own && a->existence == NATS_EXISTS;
        if (own && a->existence == NATS_ABSENT)
            return BROKEN(c, "consumer-back", node, e, "n%d has consumer %s, whose deletion was acknowledged", node,
                          a->name);
        if (is_missing && ++refusals > refusals_allowed(c->nats, c->nats->replicas))
            return BROKEN(c, "consumer-lost", node, e, "n%d lacks consumer %s, whose creation was acknowledged", node,
                          a->name);
        if (!own)
            continue;
        if (!nats_asset_may_have(a, own))
            return BROKEN(c, "update-lost", node, e, "n%d lacks the acknowledged update %u of consumer %s", node,
                          a->acknowledged_version, a->name);
        if (nats_group_of(c->nats, own).leader != node)
            continue;
        const struct nats_leaders l = leader ? nats_consumer_leaders(c->nats, consumer) : (struct nats_leaders){0};
        if (l.other)
            return BROKEN(c, "two-leaders", l.other, e, "consumer %s%s has two leaders, n%d and n%d", a->name, l.group,
                          l.leader, l.other);
        leader = node;
    }
    if (!leader && a->existence == NATS_EXISTS)
        return BROKEN(c, "consumer-stuck", 0, e, "consumer %s has no leader after the faults", a->name);
    return true;
}

static bool agreement_attempt(void *check, struct drd_error *e)
{
    struct check *c = check;
    if (!catch_up_attempt(c, e))
        return false;
    const struct nats_asset *a = &c->stream->asset;
    const json_t *info = c->client->answer;
    const int leader = nats_group_of(c->nats, info).leader;
    for (int node = 1; node <= c->nats->options->nodes; node++) {
        if (!(c->caught_up & 1u << node))
            continue;
        const json_t *own = nats_view_stream(c->view[node], c->stream);
        if (state_of(own, "messages") != state_of(info, "messages")) {
            c->awaits_sweep = c->stream->retention != NATS_LIMITS;
            return BROKEN(c, "replicas-differ", node, e,
                          "n%d has %" PRIu64 " messages of stream %s, but the leader n%d has %" PRIu64, node,
                          state_of(own, "messages"), a->name, leader, state_of(info, "messages"));
        }
        if (!nats_asset_may_have(a, own))
            return BROKEN(c, "update-lost", node, e, "n%d lacks the acknowledged update %u of stream %s", node,
                          a->acknowledged_version, a->name);
    }
    for (const struct nats_consumer *k = c->nats->consumer; k < c->nats->consumer + c->nats->consumers; k++)
        if (k->stream == c->stream && k->asset.existence != NATS_IN_DOUBT && !consumer_agrees(c, k, e))
            return false;
    return true;
}

static bool absence_attempt(void *check, struct drd_error *e)
{
    struct check *c = check;
    if (!views_read(c, e))
        return false;
    for (int node = 1; node <= c->nats->options->nodes; node++)
        if (nats_view_stream(c->view[node], c->stream))
            return BROKEN(c, "stream-back", node, e, "n%d has stream %s, whose deletion was acknowledged", node,
                          c->stream->asset.name);
    return true;
}

/* A queue accepts no reader, but its consumer shows a loss. Returns the replicas that could not be read. */
static unsigned copies_check(struct check *c, unsigned nodes, struct drd_error *e)
{
    const unsigned unread =
        c->stream->retention == NATS_LIMITS ? nats_replicas_read(c->client, c->stream, nodes, e) : 0;
    c->read[c->stream - c->nats->stream] |= nodes & ~unread;
    return unread;
}

/* A lost message says more than replicas that are stuck or differ. */
static void replicas_require(struct check *c, bool (*attempt)(void *check, struct drd_error *e))
{
    struct drd_error e = {0};
    if (workload_within(NATS_RECOVERY, attempt, c, &e))
        return;
    if (c->awaits_sweep && workload_within(QUEUES_SWEPT, attempt, c, &e))
        return;
    copies_check(c, c->caught_up, NULL);
    workload_broken(&c->promise, "%s", e.message);
}

static void agreement_check(struct check *c)
{
    struct drd_error e = {0};
    replicas_require(c, agreement_attempt);
    const unsigned unread = copies_check(c, c->caught_up & ~c->read[c->stream - c->nats->stream], &e);
    if (__builtin_popcount(unread) > refusals_allowed(c->nats, __builtin_popcount(c->caught_up)))
        workload_unchecked("%s", e.message);
}

static void messages_check(struct check *c)
{
    struct drd_error e = {0};
    if (!workload_within(NATS_RECOVERY, write_attempt, c, &e)) {
        views_read(c, NULL);
        stream_fails(c, &e);
        workload_broken(&c->promise, "%s", e.message);
    }
    replicas_require(c, catch_up_attempt);
    copies_check(c, c->caught_up, NULL); /* agreement_check tries again if this fails. */
}

static void orphans_await(const struct nats *n)
{
    int least = ORPHANS_DELETED;
    for (int node = 1; node <= n->options->nodes; node++) {
        json_t *variables = nats_monitor(node, "/varz", NULL);
        char *unit; /* The uptime is "12s", or begins with larger units: "1m2s". */
        const long seconds = strtol(jr_text(variables, "uptime"), &unit, 10);
        if (*unit == 's' && seconds < least)
            least = (int)seconds;
        json_decref(variables);
    }
    workload_sleep((uint64_t)(ORPHANS_DELETED - least) * SECOND);
}

void nats_recovery_check(struct nats_client *k)
{
    struct nats *n = k->nats;
    struct check c = {.client = k, .nats = n};
    require(&c, views_read);
    for (c.stream = n->stream; c.stream < n->stream + n->streams; c.stream++)
        if (c.stream->asset.existence == NATS_EXISTS)
            messages_check(&c);
    for (struct nats_consumer *consumer = n->consumer; consumer < n->consumer + n->consumers; consumer++)
        if (consumer->asset.is_standing)
            nats_consumer_drain(k, consumer);
    if (n->options->nodes > 1)
        orphans_await(n);
    for (c.stream = n->stream; c.stream < n->stream + n->streams; c.stream++) {
        if (c.stream->asset.existence == NATS_EXISTS)
            agreement_check(&c);
        else if (c.stream->asset.existence == NATS_ABSENT)
            require(&c, absence_attempt);
    }
}
