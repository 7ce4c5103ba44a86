/* What operators do to a running cluster. Like the nats command, most actions first ask for the current state. */
#include "workload/nats/nats.h"

#include <signal.h>

#include "util/alloc.h"

#define PAUSE (2 * SECOND)

struct console {
    struct nats *nats;
    struct nats_client *user, *admin;
    uint64_t end;
};

static void begin(int node)
{
    nats_rendezvous();
    action_begin(node);
}

static int node_draw(unsigned nodes, struct chance *c)
{
    for (uint64_t skipped = chance_below(c, (uint64_t)__builtin_popcount(nodes)); skipped; skipped--)
        nodes &= nodes - 1;
    return nodes ? __builtin_ctz(nodes) : 0;
}

static unsigned servers_of(const struct nats *n)
{
    return ((1u << n->options->nodes) - 1) << 1 & ~(1u << n->retired);
}

static bool is_healthy(const struct nats_group *g)
{
    return __builtin_popcount(g->current) == g->size;
}

static int replicas_in(const json_t *info)
{
    return (int)jr_uint(json_object_get(info, "config"), "num_replicas");
}

static bool stream_inspect(struct console *o, struct nats_stream *s, struct nats_group *g)
{
    if (s->asset.existence != NATS_EXISTS || !nats_stream_info(o->user, s, NULL))
        return false;
    *g = nats_group_of(o->nats, o->user->answer);
    return true;
}

/* Half of the actions go to the stream that has most clients. NULL: the stream does not answer. */
static struct nats_stream *stream_draw(struct console *o, struct chance *c, struct nats_group *g)
{
    struct nats_stream *s = &o->nats->stream[chance_below(c, 2) ? 0 : chance_below(c, o->nats->streams)];
    return stream_inspect(o, s, g) ? s : NULL;
}

static struct nats_consumer *consumer_draw(struct console *o, struct chance *c, struct nats_group *g)
{
    struct nats_consumer *k = &o->nats->consumer[chance_below(c, o->nats->consumers)];
    if (k->asset.existence != NATS_EXISTS || !nats_consumer_info(o->user, k, NULL))
        return NULL;
    *g = nats_group_of(o->nats, o->user->answer);
    return k;
}

/* ---- Leaders ---- */

static bool meta_step_down(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    json_t *view = nats_monitor(node_draw(servers_of(o->nats), c), "/jsz", NULL);
    json_t *info = json_pack("{sO*}", "cluster", json_object_get(view, "meta_cluster"));
    const int leader = nats_group_of(o->nats, info).leader;
    json_decref(info);
    json_decref(view);
    if (!leader)
        return false;
    nats_link_close(&o->admin->link); /* Its server may have restarted since the last use. */
    begin(leader);
    return nats_api(o->admin, NULL, e, "META.LEADER.STEPDOWN");
}

static bool stream_step_down(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_group g;
    const struct nats_stream *s = stream_draw(o, c, &g);
    if (!s || g.size < 2)
        return false;
    begin(g.leader);
    return nats_api(o->user, NULL, e, "STREAM.LEADER.STEPDOWN.%s", s->asset.name);
}

static bool consumer_step_down(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_group g;
    const struct nats_consumer *k = consumer_draw(o, c, &g);
    if (!k || g.size < 2)
        return false;
    begin(g.leader);
    return nats_api(o->user, NULL, e, "CONSUMER.LEADER.STEPDOWN.%s.%s", k->stream->asset.name, k->asset.name);
}

/* ---- Configurations and peers ---- */

static bool stream_update(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_group g;
    struct nats_stream *s = stream_draw(o, c, &g);
    if (!s)
        return false;
    begin(g.leader);
    return nats_stream_update(o->user, s, replicas_in(o->user->answer), e);
}

static bool consumer_update(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_group g;
    struct nats_consumer *k = consumer_draw(o, c, &g);
    if (!k)
        return false;
    begin(g.leader);
    return nats_consumer_put(o->user, k, e);
}

/* Consumers follow their stream to its new replicas a little later. */
static void replication_note(struct console *o, struct nats_stream *s)
{
    workload_sleep(SECOND);
    for (const struct nats_consumer *k = o->nats->consumer; k < o->nats->consumer + o->nats->consumers; k++) {
        if (k->stream != s || !k->asset.is_standing)
            continue;
        if (!nats_consumer_info(o->user, k, NULL))
            return;
        const struct nats_group g = nats_group_of(o->nats, o->user->answer);
        if (g.size < 2 || !is_healthy(&g))
            return;
    }
    s->single_until = workload_now();
}

static bool scale(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_group g;
    struct nats_stream *s = stream_draw(o, c, &g);
    /* With fewer replicas, the damaged servers could be a majority of the stream. */
    if (!s || o->nats->options->profile == PROFILE_DAMAGE)
        return false;
    static const int choice[] = {1, 1, 2, 3, 5};
    const int old = replicas_in(o->user->answer), servers = __builtin_popcount(servers_of(o->nats));
    int replicas = old == o->nats->replicas ? old : o->nats->replicas;
    while (replicas == old || replicas > servers)
        replicas = choice[chance_below(c, sizeof choice / sizeof *choice)];
    workload_log("Stream %s goes from %d to %d replicas.", s->asset.name, old, replicas);
    begin(g.leader);
    if (!nats_stream_update(o->user, s, replicas, e))
        return false;
    if (replicas > 1 && s->single_until == UINT64_MAX && !s->may_become_single)
        replication_note(o, s);
    return true;
}

/* Whether another server can replace `node`, while the other replicas have all messages */
static bool can_spare(const struct console *o, const struct nats_group *g, int node)
{
    return g->size >= 3 && g->size < __builtin_popcount(servers_of(o->nats)) &&
           __builtin_popcount(g->current & ~(1u << node)) >= g->size - !!(g->members & 1u << node);
}

static bool peer_remove(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_group g;
    struct nats_stream *s = stream_draw(o, c, &g);
    const int node = s ? node_draw(g.members & ~g.current ?: g.members, c) : 0;
    if (!s || !can_spare(o, &g, node))
        return false;
    begin(node);
    const bool is_done = nats_api(o->user, json_pack("{so}", "peer", json_sprintf("n%d", node)), e,
                                  "STREAM.PEER.REMOVE.%s", s->asset.name);
    s->may_lack_peers |= !is_done; /* A server may remove the peer, and then report that it found no new one. */
    return is_done;
}

static bool stream_move(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_group g;
    const struct nats_stream *s = stream_draw(o, c, &g);
    if (!s || !is_healthy(&g) || g.size >= __builtin_popcount(servers_of(o->nats)))
        return false;
    const int node = node_draw(g.members, c);
    nats_link_close(&o->admin->link);
    begin(node);
    return nats_api(o->admin, json_pack("{so}", "server", json_sprintf("n%d", node)), e, "ACCOUNT.STREAM.MOVE.$G.%s",
                    s->asset.name);
}

static bool server_remove(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats *n = o->nats;
    const int node = node_draw(servers_of(n), c);
    if (n->retired)
        return false;
    for (struct nats_stream *s = n->stream; s < n->stream + n->streams; s++) {
        struct nats_group g;
        if (s->asset.existence == NATS_ABSENT)
            continue;
        /* A failed update may still scale the stream down to this server. */
        if (s->asset.doubtful_versions || !stream_inspect(o, s, &g) || !can_spare(o, &g, node))
            return false;
    }
    begin(node);
    n->retired = node;
    for (struct nats_stream *s = n->stream; s < n->stream + n->streams; s++)
        s->may_lack_peers = true;
    cluster_configure(node, NULL);
    cluster_stop(node, NULL);
    bool is_done = false;
    for (int attempt = 0; attempt < 5 && !is_done; attempt++) {
        workload_sleep(SECOND);
        is_done = nats_api(o->admin, json_pack("{so}", "peer", json_sprintf("n%d", node)), e, "SERVER.REMOVE");
    }
    return is_done;
}

/* ---- Messages ---- */

/* One of the older half of the messages that the first stream must have. NULL: none is left, or it does not answer. */
static struct nats_message *victim_draw(struct console *o, struct chance *c, struct nats_group *g)
{
    const struct nats_ledger *l = &o->nats->stream->ledger;
    if (!stream_inspect(o, o->nats->stream, g))
        return NULL;
    for (size_t i = chance_below(c, l->count / 2); i < l->count; i++)
        if (nats_ledger_must_keep(l, l->message[i]))
            return l->message[i];
    return NULL;
}

static bool purge_all(struct console *o, struct nats_ledger *l, struct drd_error *e)
{
    const uint64_t began = workload_now();
    l->open_purges++;
    if (!nats_api(o->user, NULL, e, "STREAM.PURGE.%s", l->stream))
        return false;
    l->open_purges--;
    for (size_t i = 0; i < l->count; i++) {
        struct nats_message *m = l->message[i];
        m->removal = m->acknowledged && m->acknowledged < began ? NATS_REMOVED : NATS_MAYBE_REMOVED;
    }
    return true;
}

static bool purge(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_ledger *l = &o->nats->stream->ledger;
    struct nats_group g;
    const struct nats_message *last = victim_draw(o, c, &g);
    if (!last)
        return false;
    begin(g.leader);
    if (!chance_below(c, 4))
        return purge_all(o, l, e);
    const uint64_t below = l->purged_below = last->sequence + 1;
    if (!nats_api(o->user, json_pack("{sI}", "seq", (json_int_t)below), e, "STREAM.PURGE.%s", l->stream))
        return false;
    for (size_t i = 0; i < l->count; i++)
        if (l->message[i]->sequence && l->message[i]->sequence < below)
            l->message[i]->removal = NATS_REMOVED;
    return true;
}

static bool message_delete(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats_group g;
    struct nats_message *m = victim_draw(o, c, &g);
    if (!m)
        return false;
    begin(g.leader);
    m->removal = NATS_MAYBE_REMOVED;
    if (!nats_api(o->user, json_pack("{sI sb}", "seq", (json_int_t)m->sequence, "no_erase", (int)chance_below(c, 2)), e,
                  "STREAM.MSG.DELETE.%s", o->nats->stream->asset.name))
        return false;
    m->removal = NATS_REMOVED;
    return true;
}

/* ---- Streams and consumers that come and go. A name that was deleted is used again. ---- */

static bool deletion_note(struct nats_asset *a, bool is_done)
{
    /* A failed update of a consumer may still create it again. */
    a->existence = is_done && !a->doubtful_versions ? NATS_ABSENT : NATS_IN_DOUBT;
    return is_done;
}

static bool is_temporary(const struct nats_asset *a)
{
    return !a->is_standing && a->existence != NATS_IN_DOUBT;
}

static bool consumer_create_or_delete(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats *n = o->nats;
    struct nats_group g;
    if (!stream_inspect(o, n->stream, &g))
        return false;
    struct nats_consumer *k = NULL;
    for (size_t i = 0; i < n->consumers; i++)
        if (is_temporary(&n->consumer[i].asset) && chance_below(c, 3))
            k = &n->consumer[i];
    if (!k && n->consumers == NATS_CONSUMERS)
        return false;
    if (!k) {
        char name[24];
        snprintf(name, sizeof name, "extra%zu", n->consumers);
        k = nats_consumer_add(n, n->stream, name);
    }
    const bool exists = k->asset.existence == NATS_EXISTS;
    workload_log("Consumer %s is %s.", k->asset.name, exists ? "deleted" : "created");
    begin(0);
    if (!exists)
        return nats_consumer_put(o->user, k, e);
    return deletion_note(&k->asset,
                         nats_api(o->user, NULL, e, "CONSUMER.DELETE.%s.%s", n->stream->asset.name, k->asset.name));
}

static bool stream_create_or_delete(void *context, struct chance *c, struct drd_error *e)
{
    struct console *o = context;
    struct nats *n = o->nats;
    struct nats_group g;
    if (!stream_inspect(o, n->stream, &g))
        return false;
    struct nats_stream *s = NULL;
    for (size_t i = 0; i < n->streams; i++)
        if (is_temporary(&n->stream[i].asset) && chance_below(c, 6))
            s = &n->stream[i];
    if (!s && n->streams == NATS_STREAMS)
        return false;
    if (!s) {
        char name[24];
        snprintf(name, sizeof name, "EXTRA%zu", n->streams);
        s = nats_stream_add(n, name, name);
    }
    const bool exists = s->asset.existence == NATS_EXISTS;
    workload_log("Stream %s is %s.", s->asset.name, exists ? "deleted" : "created");
    begin(0);
    if (exists)
        return deletion_note(&s->asset, nats_api(o->user, NULL, e, "STREAM.DELETE.%s", s->asset.name));
    s->ledger.count = 0;
    if (!nats_stream_create(o->user, s, e))
        return false;
    /* A message without an acknowledgement could arrive in the next stream of this name, so this stream then stays. */
    for (int i = 0; i < 2 && !s->asset.is_standing; i++)
        s->asset.is_standing = !nats_publish(o->user, s, NULL);
    return true;
}

/* ---- Servers ---- */

static bool signal_and_restart(int node, int signal, struct drd_error *e)
{
    return cluster_signal(node, signal, e) && cluster_restart(node, e);
}

static bool restart(void *context, struct chance *c, struct drd_error *e)
{
    const int node = node_draw(servers_of(((struct console *)context)->nats), c);
    begin(node);
    return signal_and_restart(node, SIGTERM, e);
}

/* The server hands over its groups and its clients before it exits. */
static bool lame_duck(void *context, struct chance *c, struct drd_error *e)
{
    const int node = node_draw(servers_of(((struct console *)context)->nats), c);
    begin(node);
    return signal_and_restart(node, SIGUSR2, e);
}

static bool rolling_restart(void *context, struct chance *c, struct drd_error *e)
{
    const struct console *o = context;
    begin(0);
    for (unsigned left = servers_of(o->nats); left && workload_now() < o->end;) {
        const int node = node_draw(left, c);
        left &= ~(1u << node);
        if (!nats_server_restart(node, e))
            return false;
    }
    return true;
}

static bool reload(void *context, struct chance *c, struct drd_error *e)
{
    const int node = node_draw(servers_of(((struct console *)context)->nats), c);
    if (!nats_server_is_healthy(node, NULL)) /* SIGHUP kills a server that is still starting. */
        return false;
    begin(node);
    return cluster_signal(node, SIGHUP, e);
}

void nats_operate(struct nats *n, struct chance *c, uint64_t end)
{
    static const struct action table[] = {
        {"meta-step-down", 2, meta_step_down},
        {"stream-step-down", 2, stream_step_down},
        {"consumer-step-down", 2, consumer_step_down},
        {"stream-update", 1, stream_update},
        {"consumer-update", 1, consumer_update},
        {"scale", 2, scale},
        {"peer-remove", 4, peer_remove},
        {"stream-move", 4, stream_move},
        {"server-remove", 4, server_remove},
        {"purge", 1, purge},
        {"message-delete", 1, message_delete},
        {"consumer-create-or-delete", 1, consumer_create_or_delete},
        {"stream-create-or-delete", 1, stream_create_or_delete},
        {"restart", 1, restart},
        {"lame-duck", 1, lame_duck},
        {"rolling-restart", 2, rolling_restart},
        {"reload", 1, reload},
        {0},
    };
    struct console *o = xmalloc(sizeof *o);
    *o = (struct console){.nats = n, .user = nats_client_create(n, c), .end = end};
    o->admin = nats_client_create(n, c);
    o->admin->link.is_admin = true;
    workload_operate(n->options, table, c, end, PAUSE, o);
}
