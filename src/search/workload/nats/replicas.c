/* Compares what servers hold with what was acknowledged. */
#include "workload/nats/nats.h"

#include <inttypes.h>

#include "util/alloc.h"

#define READERS_MOST 80 /* Five replicas are all chosen by then, except once in ten million checks. */
#define FAILURES_MOST 20

/* A former leader may still answer, so only the gaps below its last sequence count. */
static void stream_audit(struct nats_client *k, struct nats_stream *s)
{
    if (!nats_stream_info(k, s, NULL))
        return;
    const struct nats_group g = nats_group_of(k->nats, k->answer);
    const json_t *state = json_object_get(k->answer, "state"), *deleted = json_object_get(state, "deleted");
    if (jr_uint(state, "first_seq"))
        nats_ledger_check_gap(&s->ledger, 1, jr_uint(state, "first_seq") - 1, g.leader);
    for (size_t i = 0; i < json_array_size(deleted); i++) {
        const uint64_t first = (uint64_t)json_integer_value(json_array_get(deleted, i));
        uint64_t last = first;
        for (; (uint64_t)json_integer_value(json_array_get(deleted, i + 1)) == last + 1; i++)
            last++;
        nats_ledger_check_gap(&s->ledger, first, last, g.leader);
    }
}

void nats_audit_step(void *client, struct chance *c)
{
    struct nats_client *k = client;
    struct nats_consumer *consumer = &k->nats->consumer[chance_below(c, k->nats->consumers)];
    stream_audit(k, consumer->stream); /* A consumer rightly skips a message that its stream has lost. */
    if (consumer->asset.is_standing && nats_consumer_info(k, consumer, NULL))
        nats_consumer_check_floor(consumer, jr_uint(json_object_get(k->answer, "ack_floor"), "stream_seq"),
                                  nats_group_of(k->nats, k->answer).leader);
}

/* Reads all messages from the reader that `k->answer` describes. */
static bool copy_read(struct nats_client *k, struct nats_stream *s, struct nats_copy *copy, struct drd_error *e)
{
    char subject[200], request[64];
    snprintf(subject, sizeof subject, "$JS.API.CONSUMER.MSG.NEXT.%s.%s", s->asset.name, jr_text(k->answer, "name"));
    snprintf(request, sizeof request, "{\"batch\":%zu,\"expires\":%" PRIu64 "}", 4 * s->ledger.count + 1, SECOND / 2);
    if (!nats_request_many(&k->link, subject, request, e))
        return false;
    struct nats_frame f;
    for (copy->count = 0; nats_next(&k->link, workload_now() + NATS_PATIENCE, &f, e);) {
        struct nats_delivery d;
        if (!nats_delivery_read(&d, f.reply))
            return f.status == 408 || error_set(e, DRD_EXIT_CANNOT, "a pull ended with status %d", f.status);
        const struct nats_message *m = nats_ledger_read(&s->ledger, d.sequence, f.payload, f.size, copy->node);
        *ARRAY_ADD(copy->stored, copy->count) = (struct nats_stored){d.sequence, m};
    }
    return false;
}

/* A consumer with one replica reads the copy on its own server, as the ordered consumers and watchers of client
 * libraries do. The cluster chooses that server at random. */
unsigned nats_replicas_read(struct nats_client *k, struct nats_stream *s, unsigned nodes, struct drd_error *e)
{
    struct nats_copy copy[WORKLOAD_NODES] = {0};
    size_t copies = 0;
    for (int reader = 0, failures = 0; nodes && reader < READERS_MOST && failures < FAILURES_MOST; reader++) {
        json_t *body =
            json_pack("{ss s{ss si sb sI}}", "stream_name", s->asset.name, "config", "ack_policy", "none",
                      "num_replicas", 1, "mem_storage", true, "inactive_threshold", (json_int_t)(600 * SECOND));
        if (!nats_api(k, body, e, "CONSUMER.CREATE.%s", s->asset.name)) {
            failures++;
            workload_sleep(SECOND / 2);
            continue;
        }
        const int node = copy[copies].node = nats_group_of(k->nats, k->answer).leader;
        error_set(e, DRD_EXIT_CANNOT, "the cluster places no consumer there");
        if (nodes & 1u << node && copy_read(k, s, &copy[copies], e)) {
            nodes &= ~(1u << node);
            copies++;
        }
    }
    nats_ledger_check_copies(&s->ledger, copy, copies);
    for (size_t i = 0; i < WORKLOAD_NODES; i++)
        free(copy[i].stored);
    if (nodes)
        error_wrap(e, "cannot read stream %s on n%d", s->asset.name, __builtin_ctz(nodes));
    return nodes;
}
