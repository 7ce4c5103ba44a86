/* Finds the acknowledgement: the client's last receive before the time that it has reported. */
#include <string.h>

#include "copies/tracker.h"
#include "formats/http.h"
#include "util/alloc.h"
#include "util/text.h"

#define LATEST_NOTICE UINT64_C(100000000) /* ns that a client may take from the receive to reading its clock */
#define ROUNDING UINT64_C(1000)           /* ns: of an age with six decimals */
#define TOO_CLOSE UINT64_C(50000)         /* ns between answers of two nodes, within which either may be meant */

static void receipt_note(struct receipt *r, struct copies_event at, const char *node, const struct copies_answer *a)
{
    if (r->node && strcmp(r->node, node) != 0)
        r->rival = r->at.time;
    r->at = at;
    r->node = node;
    r->answer = *a;
}

static void answer_see(struct tracker *t, struct copies_answer *a, const uint8_t *data, size_t length)
{
    a->sent = t->now;
    if (a == t->overtaken) {
        t->on_connection.answer.sent = t->now;
        t->overtaken = NULL;
    }
    const int status = http_status(data, length);
    if (!status)
        return;
    text_number((uint64_t)status, a->status, sizeof a->status);
    if (a->is_awaited && *a->status == '2')
        t->all->answer = *a;
    a->is_awaited &= *a->status == '1';
}

static void request_see(const struct tracker *t, struct copies_answer *a, const uint8_t *data, size_t length)
{
    a->has_key |= *t->query->key && memmem(data, length, t->query->key, strlen(t->query->key));
    if (!memmem(data, length, t->query->value, t->length))
        return;
    a->asked = a->asked.process ? a->asked : t->now;
    a->is_awaited = true;
}

void receipts_see(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length)
{
    struct tracker *t = context;
    const struct flow_connection *c = end->connection;
    if (!c || !t->now.process)
        return;

    struct copies_answer *a = map_get(&t->answers, c->id);
    if (t->is_of_node) {
        if (a && way == FLOW_SENT)
            answer_see(t, a, data, length);
        return;
    }
    if (!a)
        map_put(&t->answers, c->id, a = xcalloc(1, sizeof *a));
    if (way == FLOW_SENT && data)
        request_see(t, a, data, length);
    if (way == FLOW_SENT || t->now.time > t->query->acknowledged + ROUNDING)
        return;

    const struct flow_end *other = c->end[!end->side];
    const struct store_process *peer =
        other ? store_process_find(t->process, t->processes, other->opened.process) : NULL;
    if (!peer || store_process_is_helper(peer))
        return;
    receipt_note(t->now.process->number == t->query->client ? &t->of_client : &t->of_helper, t->now, peer->node, a);
    if (!a->asked.process)
        return;
    receipt_note(&t->on_connection, t->now, peer->node, a);
    t->overtaken = other->offset[FLOW_SENT] < end->offset[FLOW_RECEIVED] + length ? a : NULL;
}

void receipts_finish(struct tracker *t)
{
    /* A script's requests are made by its child processes. */
    const struct receipt *best_first[] = {&t->on_connection, &t->of_client, &t->of_helper};
    for (size_t i = 0; i < sizeof best_first / sizeof *best_first; i++) {
        const struct receipt *r = best_first[i];
        if (!r->node || r->at.time + LATEST_NOTICE < t->query->acknowledged)
            continue;
        if (r->rival + TOO_CLOSE < r->at.time) {
            t->all->acknowledgement = r->at;
            t->all->acknowledger = r->node;
            if (r->answer.asked.process && !*r->answer.status)
                t->all->answer = r->answer;
        }
        return;
    }
}
