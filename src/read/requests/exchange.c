#include "requests/exchange.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "formats/http.h"
#include "util/alloc.h"
#include "util/text.h"

#define NOT_READ UINT64_MAX

struct talk {
    struct exchange view[2]; /* by enum flow_side */
    uint64_t request_offset; /* of the client's request in its bytes */
    uint64_t answer_offset;  /* what the server had sent when it read that request */
};

static void report_to(const struct exchange_listener *l, const struct exchange *x)
{
    if (!l->is_done && (x->request.length || x->end != EXCHANGE_OPEN))
        l->see(l->context, x);
}

static void report(const struct exchanges *all, const struct exchange *x)
{
    for (const struct exchange_listener *l = all->listener; l; l = l->next)
        report_to(l, x);
}

void exchanges_see_event(struct exchanges *all, const struct flow_at *at)
{
    for (struct exchange_listener *l = all->listener; l; l = l->next) {
        const bool is_before = at->process && (at->process != l->until.process || at->sequence < l->until.sequence);
        if (l->is_done || is_before)
            continue;
        for (size_t i = 0; i < all->talks.capacity; i++) {
            const struct talk *t = all->talks.slot[i].value;
            for (size_t side = 0; t && side < 2; side++)
                report_to(l, &t->view[side]);
        }
        l->until.time = at->time;
        l->until.thread = at->thread;
        l->is_done = true;
    }
}

/* A server that hangs or has crashed accepts nothing. The process that last accepted at its address stands for it. */
static uint32_t server_at(const struct exchanges *all, const char *address)
{
    return (uint32_t)(uintptr_t)map_get(&all->servers, map_text_key(address));
}

void exchanges_see_refusal(struct exchanges *all, const char *address, const struct flow_at *at)
{
    struct exchange x = {
        .end = EXCHANGE_REFUSED, .asked = *at, .client = at->process, .server = server_at(all, address)};
    text_copy(address, x.address, sizeof x.address);
    report(all, &x);
}

static struct talk *talk_of(struct exchanges *all, const struct flow_connection *c)
{
    struct talk *t = map_get(&all->talks, c->id);
    if (!t)
        map_put(&all->talks, c->id, t = xcalloc(1, sizeof *t));
    return t;
}

void exchanges_see_open(struct exchanges *all, const struct flow_end *end)
{
    struct exchange *view = talk_of(all, end->connection)->view;
    struct exchange *x = &view[end->side];
    x->side = end->side;
    x->connection = end->connection->id;
    flow_address_text(end->side == FLOW_ACCEPTED ? &end->local : &end->peer, x->address, sizeof x->address);
    if (end->side == FLOW_ACCEPTED) {
        x->server = view[FLOW_CONNECTED].server = end->opened.process;
        map_put(&all->servers, map_text_key(x->address), (void *)(uintptr_t)x->server);
    } else {
        x->client = view[FLOW_ACCEPTED].client = end->opened.process;
    }
}

static void head_add(struct buffer *head, const uint8_t *data, size_t length)
{
    if (!data || head->length == EXCHANGE_HEAD)
        return;
    buffer_add(head, data, MIN(length, EXCHANGE_HEAD - head->length));
    buffer_add(head, "", 1);
    head->length--;
}

static void request_see(struct exchanges *all, struct talk *t, const struct flow_end *end, const uint8_t *data,
                        size_t length, const struct flow_at *at)
{
    struct exchange *x = &t->view[end->side];
    if (x->end == EXCHANGE_ANSWERED || !x->request.length || http_target_length(data, length)) {
        report(all, x);
        x->end = EXCHANGE_OPEN;
        x->asked = *at;
        x->request.length = x->answer.length = 0;
        if (end->side == FLOW_CONNECTED) {
            t->request_offset = end->offset[FLOW_SENT];
            t->answer_offset = NOT_READ;
        }
    }
    head_add(&x->request, data, length);
    const bool reads_request = end->side == FLOW_ACCEPTED && end->offset[FLOW_RECEIVED] + length > t->request_offset;
    if (reads_request && t->answer_offset == NOT_READ)
        t->answer_offset = end->offset[FLOW_SENT];
}

static void answer_see(struct talk *t, const struct flow_end *end, const uint8_t *data, size_t length,
                       const struct flow_at *at)
{
    struct exchange *x = &t->view[end->side];
    if (end->side == FLOW_ACCEPTED) {
        x->served = t->view[FLOW_CONNECTED].served = *at;
        if (length > strlen("HTTP/1.1 100") && http_status(data, length) == 100)
            return;
    }

    /* Bytes that the server sent before it read the request, such as a greeting, are no answer to it. */
    const bool has_both_ends = end->side == FLOW_CONNECTED && end->connection->end[FLOW_ACCEPTED];
    const uint64_t offset = end->offset[FLOW_RECEIVED];
    const uint64_t early = has_both_ends && x->request.length ? MAX(t->answer_offset, offset) - offset : 0;
    if (early >= length)
        return;
    head_add(&x->answer, data ? data + early : NULL, length - early);
    x->answered = x->end == EXCHANGE_ANSWERED ? x->answered : *at;
    x->last = *at;
    x->end = EXCHANGE_ANSWERED;
}

const struct exchange *exchanges_see_bytes(struct exchanges *all, const struct flow_end *end, enum flow_way way,
                                           const uint8_t *data, size_t length, const struct flow_at *at)
{
    struct talk *t = talk_of(all, end->connection);
    struct exchange *x = &t->view[end->side];
    if (!x->server)
        x->server = server_at(all, x->address);
    if ((way == FLOW_SENT) == (end->side == FLOW_CONNECTED))
        request_see(all, t, end, data, length, at);
    else
        answer_see(t, end, data, length, at);
    return x;
}

void exchanges_see_close(struct exchanges *all, const struct flow_end *end, const struct flow_at *at)
{
    const struct flow_end *server = end->connection->end[FLOW_ACCEPTED];
    if (end->side == FLOW_CONNECTED && !(server && server->closed))
        talk_of(all, end->connection)->view[FLOW_CONNECTED].abandoned = at->time;
}

void exchanges_see_free(struct exchanges *all, const struct flow_connection *c)
{
    struct talk *t = map_remove(&all->talks, c->id);
    for (size_t side = 0; t && side < 2; side++) {
        report(all, &t->view[side]);
        free(t->view[side].request.data);
        free(t->view[side].answer.data);
    }
    free(t);
}

void exchanges_fini(struct exchanges *all)
{
    map_fini(&all->talks);
    map_fini(&all->servers);
}
