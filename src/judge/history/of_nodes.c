/* collect.c pairs the same facts for the checker, but keeps only digests, so that a run can have millions. */
#include "history/of_nodes.h"

#include <inttypes.h>
#include <stdlib.h>

#include "raft/read.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define DIGEST_TEXT sizeof "#0123456789abcdef"

struct pairing {
    struct operations *out;
    const struct raft_model *model;
    struct map open; /* 1 + the index of a request without a result, by its node and name */
};

/* Marks give only the digest of a value. */
static const char *value_text(const struct client_operation *c, char out[DIGEST_TEXT])
{
    if (*c->text || c->value == CLIENT_VALUE_UNKNOWN || c->value == CLIENT_VALUE_ABSENT)
        return c->text;
    snprintf(out, DIGEST_TEXT, "#%016" PRIx64, c->value);
    return out;
}

static void request_add(struct pairing *p, const struct raft_observation *seen, uint64_t name)
{
    static const enum operation_kind kinds[CLIENT_KINDS] = {
        [CLIENT_GET] = OPERATION_GET, [CLIENT_PUT] = OPERATION_PUT, [CLIENT_DELETE] = OPERATION_DELETE};
    const struct raft_message *m = seen->fact->message;
    char digest[DIGEST_TEXT];
    operations_add(p->out, &(struct operation){.source = OPERATION_OF_NODE,
                                               .kind = kinds[m->client.kind],
                                               .outcome = OPERATION_UNANSWERED,
                                               .client = m->from,
                                               .node = p->model->node[seen->node].name,
                                               .key = m->client.key,
                                               .value = value_text(&m->client, digest),
                                               .request = m->name,
                                               .start = seen->fact->time});
    map_put(&p->open, name, (void *)p->out->count);
}

static void text_replace(const char **text, const char *with)
{
    free((char *)*text);
    *text = xstrdup(with);
}

static void result_add(struct operation *op, const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    char digest[DIGEST_TEXT];
    op->outcome = m->success && m->client.outcome == CLIENT_DONE ? OPERATION_DONE : OPERATION_REFUSED;
    op->index = m->success ? m->match : 0;
    op->end = f->time;
    op->ended = (struct flow_at){f->process, f->sequence, f->time, f->thread};
    text_replace(&op->answer, m->name);
    if (op->kind == OPERATION_GET)
        text_replace(&op->value, value_text(&m->client, digest));
}

static void fact_see(void *context, const struct raft_observation *seen)
{
    struct pairing *p = context;
    const struct raft_fact *f = seen->fact;
    if (seen->node < 0 || !f->message || f->message->type < RAFT_CLIENT_REQUEST || !*f->message->client.request)
        return;

    const uint64_t name = map_pair_key(map_text_key(f->message->client.request), (uint64_t)seen->node);
    const bool is_request = f->message->type == RAFT_CLIENT_REQUEST;
    if (is_request && f->kind == RAFT_FACT_RECEIVED) {
        request_add(p, seen, name);
    } else if (!is_request && f->kind == RAFT_FACT_SENT) {
        const size_t number = (uintptr_t)map_remove(&p->open, name);
        if (number)
            result_add(&p->out->item[number - 1], f);
    }
}

bool operations_of_nodes(struct operations *out, const struct run *run, const struct raft_model *model,
                         struct drd_error *e)
{
    struct pairing p = {.out = out, .model = model};
    const struct raft_observer observer = {&p, .see = fact_see};
    const struct raft_reading all = {run, &observer, 1, .skip_rules = true, .like = model};
    struct raft_model *read = raft_read(&all, e);
    const bool is_read = read != NULL;
    raft_model_destroy(read);
    map_fini(&p.open);
    return is_read;
}
