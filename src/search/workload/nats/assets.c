/* Creates and updates streams and consumers, and notes which configurations they may have. */
#include "workload/nats/nats.h"

#include <assert.h>

#define ACK_WAIT (4 * SECOND)
#define SMALL_BLOCKS_LIMIT 127000 /* With at most this max_bytes, a server uses its smallest blocks, of 32 kB. */

struct nats_stream *nats_stream_add(struct nats *n, const char *name, const char *prefix)
{
    assert(n->streams < NATS_STREAMS);
    struct nats_stream *s = &n->stream[n->streams++];
    text_copy(name, s->asset.name, sizeof s->asset.name);
    text_copy(prefix, s->prefix, sizeof s->prefix);
    s->ledger = (struct nats_ledger){.stream = s->asset.name, .setting = n->setting};
    s->single_until = n->replicas == 1 ? UINT64_MAX : 0;
    return s;
}

struct nats_consumer *nats_consumer_add(struct nats *n, struct nats_stream *s, const char *name)
{
    assert(n->consumers < NATS_CONSUMERS);
    struct nats_consumer *c = &n->consumer[n->consumers++];
    text_copy(name, c->asset.name, sizeof c->asset.name);
    c->stream = s;
    return c;
}

static uint64_t version_bit(unsigned version)
{
    return UINT64_C(1) << version % 64;
}

/* The set-up repeats a request, which must then be the same. */
static json_t *version_next(struct nats_asset *a)
{
    if (a->existence != NATS_IN_DOUBT)
        a->version++;
    return json_sprintf("%u", a->version);
}

static bool outcome_note(struct nats_asset *a, bool is_done)
{
    if (is_done) {
        a->existence = NATS_EXISTS;
        a->acknowledged_version = a->version;
    } else if (a->existence == NATS_EXISTS) {
        a->doubtful_versions |= version_bit(a->version);
    } else {
        a->existence = NATS_IN_DOUBT;
    }
    return is_done;
}

bool nats_asset_may_have(const struct nats_asset *a, const json_t *info)
{
    const unsigned version = (unsigned)strtoul(jr_text(json_object_get(info, "config"), "description"), NULL, 10);
    return version == a->acknowledged_version || a->doubtful_versions & version_bit(version);
}

static json_t *stream_config(struct nats_stream *s, int replicas)
{
    static const char *const retention[] = {
        [NATS_LIMITS] = "limits", [NATS_INTEREST] = "interest", [NATS_WORK_QUEUE] = "workqueue"};
    /* With "discard: new", a full stream declines messages instead of dropping old ones. */
    json_t *config =
        json_pack("{ss so s[o] ss ss ss si sI}", "name", s->asset.name, "description", version_next(&s->asset),
                  "subjects", json_sprintf("%s.>", s->prefix), "storage", "file", "retention", retention[s->retention],
                  "discard", "new", "num_replicas", replicas, "duplicate_window", (json_int_t)(3600 * SECOND));
    if (s->has_small_blocks)
        json_object_set_new(config, "max_bytes", json_integer(SMALL_BLOCKS_LIMIT));
    if (s->ledger.history)
        json_object_update_new(config, json_pack("{si sb sb sb}", "max_msgs_per_subject", (int)s->ledger.history,
                                                 "allow_direct", true, "allow_rollup_hdrs", true, "deny_delete", true));
    return config;
}

bool nats_stream_create(struct nats_client *k, struct nats_stream *s, struct drd_error *e)
{
    return outcome_note(&s->asset,
                        nats_api(k, stream_config(s, k->nats->replicas), e, "STREAM.CREATE.%s", s->asset.name));
}

bool nats_stream_update(struct nats_client *k, struct nats_stream *s, int replicas, struct drd_error *e)
{
    if (replicas == 1)
        s->single_until = UINT64_MAX;
    const bool is_done = nats_api(k, stream_config(s, replicas), e, "STREAM.UPDATE.%s", s->asset.name);
    s->may_become_single |= replicas == 1 && !is_done;
    return outcome_note(&s->asset, is_done);
}

bool nats_consumer_put(struct nats_client *k, struct nats_consumer *c, struct drd_error *e)
{
    const char *stream = c->stream->asset.name;
    json_t *body = json_pack("{ss s{ss so ss sI ss}}", "stream_name", stream, "config", "durable_name", c->asset.name,
                             "description", version_next(&c->asset), "ack_policy", "explicit", "ack_wait",
                             (json_int_t)ACK_WAIT, "filter_subject", c->filter);
    return outcome_note(&c->asset, nats_api(k, body, e, "CONSUMER.DURABLE.CREATE.%s.%s", stream, c->asset.name));
}
