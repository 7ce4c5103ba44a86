/* Requests to JetStream, and the parts that its answers have in common. */
#include "workload/nats/nats.h"

#include <stdarg.h>

#include "util/alloc.h"

#define DIGITS_MOST 18

struct nats_client *nats_client_create(struct nats *n, struct chance *c)
{
    struct nats_client *k = xcalloc(1, sizeof *k);
    k->nats = n;
    nats_link_init(&k->link, n->options->nodes, c);
    return k;
}

void nats_rendezvous(void)
{
    workload_sleep(SECOND / 2 - workload_now() % (SECOND / 2));
}

/* A server writes "unlimited" as 2^64 - 1, which jansson rejects. So long numbers are cut. */
json_t *nats_json_load(const char *text, size_t size)
{
    char *copy = xmemdup(text, size);
    for (size_t i = 0, digits = 0; i < size; i++) {
        digits = copy[i] >= '0' && copy[i] <= '9' ? digits + 1 : 0;
        if (digits > DIGITS_MOST)
            copy[i] = ' ';
    }
    json_t *document = json_loadb(copy, size, 0, NULL);
    free(copy);
    return document;
}

bool nats_call(struct nats_client *k, const char *subject, const char *headers, const char *payload,
               struct drd_error *e)
{
    json_decref(k->answer);
    k->answer = NULL;
    k->code = 0;
    struct nats_frame f;
    if (!nats_request(&k->link, subject, headers, payload, &f, e)) {
        nats_link_close(&k->link); /* This server may be the one that is partitioned. */
        return false;
    }
    k->answer = nats_json_load(f.payload, f.size);
    if (!k->answer)
        return error_set(e, DRD_EXIT_CANNOT, "the answer is not JSON");
    const json_t *problem = json_object_get(k->answer, "error");
    if (!problem)
        return true;
    k->code = (int)jr_uint(problem, "err_code");
    if (jr_uint(problem, "code") == 503)
        nats_link_close(&k->link);
    return error_set(e, DRD_EXIT_CANNOT, "%s", jr_text(problem, "description"));
}

bool nats_api(struct nats_client *k, json_t *body, struct drd_error *e, const char *format, ...)
{
    char subject[200] = "$JS.API.";
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(subject + strlen(subject), sizeof subject - strlen(subject), format, arguments);
    va_end(arguments);
    char *payload = body ? json_dumps(body, JSON_COMPACT) : NULL;
    json_decref(body);
    const bool is_done = nats_call(k, subject, "", payload ?: "", e);
    free(payload);
    return is_done;
}

bool nats_stream_info(struct nats_client *k, const struct nats_stream *s, struct drd_error *e)
{
    json_t *body = s->ledger.history ? NULL : json_pack("{sb}", "deleted_details", true);
    return nats_api(k, body, e, "STREAM.INFO.%s", s->asset.name) &&
           (nats_group_of(k->nats, k->answer).leader || error_set(e, DRD_EXIT_CANNOT, "it has no leader"));
}

bool nats_consumer_info(struct nats_client *k, const struct nats_consumer *c, struct drd_error *e)
{
    return nats_api(k, NULL, e, "CONSUMER.INFO.%s.%s", c->stream->asset.name, c->asset.name) &&
           (nats_group_of(k->nats, k->answer).leader || error_set(e, DRD_EXIT_CANNOT, "it has no leader"));
}

static int node_of(const struct nats *n, const char *name)
{
    const bool is_node = name[0] == 'n' && name[1] >= '1' && name[1] <= '0' + n->options->nodes && !name[2];
    return is_node ? name[1] - '0' : 0;
}

struct nats_group nats_group_of(const struct nats *n, const json_t *info)
{
    const json_t *cluster = json_object_get(info, "cluster"), *replicas = json_object_get(cluster, "replicas");
    struct nats_group g = {.leader = n->options->nodes == 1 ? 1 : node_of(n, jr_text(cluster, "leader"))};
    g.members = g.current = g.leader ? 1u << g.leader : 0;
    g.size = (g.leader != 0) + (int)json_array_size(replicas);
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        const json_t *replica = json_array_get(replicas, i);
        const int node = node_of(n, jr_text(replica, "name"));
        if (node)
            g.members |= 1u << node;
        if (node && jr_bool(replica, "current") && !jr_bool(replica, "offline"))
            g.current |= 1u << node;
    }
    return g;
}
