/* Clients that write to streams and to the key-value bucket. */
#include "workload/nats/nats.h"

#include <inttypes.h>

#define PADDING 900 /* Then 35 messages fill a small block. */
#define ATTEMPTS 3
#define BURST 3
#define KEYS 2

static bool store(struct nats_client *k, struct nats_stream *s, struct nats_message *m, struct drd_error *e)
{
    char headers[120] = "", payload[sizeof m->id + PADDING] = "";
    if (m->is_conditional)
        snprintf(headers, sizeof headers, "Nats-Expected-Last-Subject-Sequence: %" PRIu64 "\r\n", m->expected);
    else if (m->is_rollup)
        snprintf(headers, sizeof headers, "KV-Operation: PURGE\r\nNats-Rollup: sub\r\n");
    else if (!s->ledger.history)
        snprintf(headers, sizeof headers, "Nats-Msg-Id: %s\r\n", m->id);
    memset(stpcpy(payload, m->id), NATS_PADDING, s->has_small_blocks ? PADDING : 0);
    if (!nats_call(k, m->subject, headers, payload, e))
        return false;
    nats_ledger_acknowledge(&s->ledger, m, jr_uint(k->answer, "seq"), k->nats->options->nodes == 1);
    return true;
}

static struct nats_message *message_add(struct nats_stream *s, const char *token)
{
    char subject[48];
    snprintf(subject, sizeof subject, "%s.%s", s->prefix, token);
    return nats_ledger_add(&s->ledger, subject);
}

bool nats_publish(struct nats_client *k, struct nats_stream *s, struct drd_error *e)
{
    return store(k, s, message_add(s, s->ledger.history ? "k2" : "a"), e);
}

static void publish_new(struct nats_client *k, struct chance *c)
{
    struct nats_message *m = message_add(k->stream, chance_below(c, 3) ? "a" : "b");
    for (int attempt = 0; attempt < ATTEMPTS && !store(k, k->stream, m, NULL); attempt++)
        workload_sleep(SECOND / 2);
}

/* A publisher repeats a message that got no acknowledgement. Sometimes it repeats an old message, or the newest, which
 * another publisher may just be sending. */
void nats_publisher_step(void *client, struct chance *c)
{
    struct nats_client *k = client;
    const struct nats_ledger *l = &k->stream->ledger;
    const bool is_burst = chance_below(c, 2);
    if (is_burst)
        nats_rendezvous();
    if (chance_below(c, 6) || !l->count) {
        for (uint64_t left = is_burst ? 1 + chance_below(c, BURST) : 1; left; left--)
            publish_new(k, c);
        return;
    }
    struct nats_message *old = l->message[is_burst ? l->count - 1 : chance_below(c, l->count)];
    if (!old->acknowledged || nats_ledger_must_keep(l, old))
        store(k, k->stream, old, NULL);
}

/* Any replica answers a direct get, so the value may be stale. The revision is 0 if the key has no value. */
static bool revision_read(struct nats_client *k, const char *key, uint64_t *revision)
{
    struct nats_stream *s = k->stream;
    char subject[100];
    snprintf(subject, sizeof subject, "$JS.API.DIRECT.GET.%s.%s.%s", s->asset.name, s->prefix, key);
    struct nats_frame f;
    *revision = 0;
    if (!nats_request(&k->link, subject, "", "", &f, NULL))
        return f.status == 404;
    *revision = nats_frame_number(&f, "Nats-Sequence");
    const struct nats_message *m = nats_ledger_read(&s->ledger, *revision, f.payload, f.size, 0);
    if (!text_is(m->subject + strlen(s->prefix) + 1, key))
        workload_broken(&(struct promise){.name = "wrong-key"}, "a get of key \"%s\" returned \"%s\", a value of %s",
                        key, m->id, m->subject);
    return true;
}

void nats_bucket_step(void *client, struct chance *c)
{
    struct nats_client *k = client;
    char key[8];
    snprintf(key, sizeof key, "k%d", (int)chance_below(c, KEYS));
    const bool is_conditional = chance_below(c, 3), is_rollup = !chance_below(c, 4);
    uint64_t revision = 0;
    if (is_conditional && !revision_read(k, key, &revision))
        return;
    if (chance_below(c, 4))
        nats_rendezvous();
    struct nats_message *m = message_add(k->stream, key);
    m->is_conditional = is_conditional;
    m->is_rollup = is_rollup && !is_conditional;
    m->expected = revision;
    store(k, k->stream, m, NULL);
}
