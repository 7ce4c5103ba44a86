#include "promise/requests.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "copies/similar.h"
#include "history/of_clients.h"
#include "promise/loss.h"
#include "promise/promise.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/conclusion.h"

#define TIME_LAG (2 * MILLISECOND) /* between the time stamps of two processes */
#define READ_WITHIN (5 * SECOND)   /* of the report; an older request for the key was not the workload's check */

struct request_search {
    struct promise_requests *out;
    const struct promise *promise;
    const struct run *run;
    uint64_t reported; /* ns */
    char key[PROMISE_KEY];
    bool is_replaced;          /* A later request had the key and a similar value. */
    struct served other_write; /* of a similar value */
};

static void served_search(struct request_search *s, served_observer see)
{
    if (!redact_is(s->run->store))
        served_read(s->run, s->reported + TIME_LAG, see, s);
}

static bool is_in_question(const struct request_search *s, const char *node)
{
    return !*s->promise->line->node || text_is(node, s->promise->line->node);
}

/* ---- from a history ---- */

static const struct operation *put_find(const struct operations *all, const char *value)
{
    for (const struct operation *op = all->item; op < all->item + all->count; op++) {
        if (op->kind == OPERATION_PUT && text_is(op->value, value))
            return op;
    }
    return NULL;
}

/* The last answered read of the key that did not return `value`. */
static const struct operation *miss_find(const struct request_search *s, const char *key, const char *value)
{
    const struct operations *all = &s->out->history;
    for (size_t i = all->count; i-- > 0;) {
        const struct operation *op = &all->item[i];
        const bool is_answered = op->outcome <= OPERATION_REFUSED && op->end <= s->reported;
        const bool lacks_value = !*value || !text_is(op->value, value);
        if (op->kind == OPERATION_GET && is_answered && lacks_value && text_is(op->key, key) &&
            is_in_question(s, op->node))
            return op;
    }
    return NULL;
}

/* The last write after the one that `read` returned, which a client had seen acknowledged or had read before. */
static const struct operation *replacement_find(const struct operations *all, const struct operation *read)
{
    const struct operation *replaced = put_find(all, read->value);
    const struct operation *found = NULL;
    for (const struct operation *op = all->item; replaced && op < read; op++) {
        const bool is_known = op->outcome == OPERATION_DONE && op->end <= read->start && text_is(op->key, read->key);
        const struct operation *write = is_known ? put_find(all, op->value) : NULL;
        if (write && write > (found ?: replaced))
            found = write;
    }
    return found;
}

static void served_offer(struct promise_request *r, const struct served *x)
{
    if (x->exchange.asked.time > r->served.exchange.asked.time)
        served_keep(&r->served, x);
}

static bool is_during(const struct served *x, const struct operation *op)
{
    return op && x->exchange.asked.time + TIME_LAG >= op->start && x->exchange.answered.time <= op->end + TIME_LAG;
}

/* Returns the bits SIMILAR_SAME and SIMILAR_OTHER. */
static uint64_t values_find(const struct buffer *head, const char *value)
{
    return similar_search(value, head->data, head->length) & (SIMILAR_SAME | SIMILAR_OTHER);
}

static bool has_value(const struct buffer *head, const char *value)
{
    return values_find(head, value) & SIMILAR_SAME;
}

/* A request with the key and a similar value is another write. */
static bool is_read_of(const struct served *x, const char *key, const char *value)
{
    return served_has_word(x, key) && !values_find(&x->exchange.request, value);
}

/* A client program may send a write to any node. Several clients may read one key at once, each from its own node. */
static void operation_see(void *context, const struct served *x)
{
    struct promise_requests *r = ((struct request_search *)context)->out;
    const struct operation *read = r->read.op;
    if (is_during(x, r->write.op) && has_value(&x->exchange.request, r->write.op->value))
        served_offer(&r->write, x);
    if (is_during(x, read) && text_is(x->node, read->node) && is_read_of(x, read->key, r->write.op->value))
        served_offer(&r->read, x);
}

static void history_search(struct request_search *s)
{
    struct promise_requests *r = s->out;
    const char *value = s->promise->line->data;
    if (*value) {
        r->write.op = put_find(&r->history, value);
        const struct operation *read = r->write.op ? miss_find(s, r->write.op->key, value) : NULL;
        r->read.op = read && read > r->write.op ? read : NULL;
    } else {
        r->read.op = miss_find(s, s->key, "");
        r->write.op = r->read.op ? replacement_find(&r->history, r->read.op) : NULL;
    }
    if (r->write.op)
        served_search(s, operation_see);
}

/* ---- from the bytes of the requests ---- */

/* The search for copies finds the answer only to a request that has the value as plain bytes. */
static bool may_be_acknowledgement(const struct exchange *x, const struct loss *l)
{
    const struct copies_event *sent = &l->copies.answer.sent;
    if (!sent->process)
        return x->answered.time <= l->acknowledged + TIME_LAG;
    return sent->process->number == x->answered.process && x->answered.sequence <= sent->sequence &&
           sent->sequence <= x->last.sequence;
}

static void write_see(void *context, const struct served *x)
{
    struct request_search *s = context;
    const struct loss *l = s->promise->loss;
    const uint64_t values = values_find(&x->exchange.request, l->value);
    if (values & SIMILAR_SAME && may_be_acknowledgement(&x->exchange, l))
        served_offer(&s->out->write, x);
    else if (values == SIMILAR_OTHER && !s->other_write.node)
        served_keep(&s->other_write, x);
}

/* The key is the first word in which two writes differ. Ports and lengths differ too, but have no letter. */
static void key_infer(struct request_search *s)
{
    const struct buffer *own = &s->out->write.served.exchange.request;
    const char *text = s->promise->loss->value;
    const uint8_t *value = own->data ? memmem(own->data, own->length, text, strlen(text)) : NULL;
    *s->key = '\0';
    for (const uint8_t *at = own->data; value && s->other_write.node && at < value; at++) {
        const uint8_t *start = at;
        bool has_letter = false;
        for (; at < value && isalnum(*at); at++)
            has_letter |= isalpha(*at) != 0;
        snprintf(s->key, sizeof s->key, "%.*s", (int)(at - start), start);
        if (has_letter && !served_has_word(&s->other_write, s->key))
            return;
        *s->key = '\0';
    }
}

static void read_see(void *context, const struct served *x)
{
    struct request_search *s = context;
    const bool follows_write = x->exchange.asked.time >= s->out->write.served.exchange.answered.time;
    if (!follows_write || !served_has_word(x, s->key))
        return;
    const uint64_t values = values_find(&x->exchange.request, s->promise->loss->value);
    s->is_replaced |= values == SIMILAR_OTHER;
    if (!values && is_in_question(s, x->node))
        served_offer(&s->out->read, x);
}

/* Whether the last request for the key can be the one on which the workload based its report. After another write of
 * the key, a read may rightly lack the value. */
static bool is_miss(const struct request_search *s, const struct exchange *x)
{
    const struct store_process *node = store_process_find(s->run->process, s->run->processes, x->answered.process);
    const bool is_recent = node && x->asked.time + READ_WITHIN >= s->reported && node->end + TIME_LAG >= s->reported;
    const bool is_whole = x->answer.length < EXCHANGE_HEAD;
    return is_recent && is_whole && !s->is_replaced && !has_value(&x->answer, s->promise->loss->value);
}

static void operation_add(struct promise_requests *r, struct operation op, const struct served *x)
{
    if (x->node) {
        op.node = x->node;
        op.start = x->exchange.asked.time;
        op.end = x->exchange.answered.time;
    }
    operations_add(&r->history, &op);
}

static void bytes_search(struct request_search *s)
{
    struct promise_requests *r = s->out;
    const struct loss *l = s->promise->loss;
    const struct copies_event *sent = &l->copies.answer.sent;
    if (!sent->process && !l->acknowledged)
        return;

    served_search(s, write_see);
    const bool is_named = served_has_word(&r->write.served, s->key) && !strstr(s->key, l->value);
    if (!is_named)
        key_infer(s);
    if (*s->key)
        served_search(s, read_see);
    if (r->read.served.node && !is_miss(s, &r->read.served.exchange))
        served_fini(&r->read.served);
    if (!is_named && !r->read.served.node) /* Only a read confirms the word, which may be the id of a request. */
        *s->key = '\0';

    const struct operation write = {.kind = OPERATION_PUT,
                                    .node = sent->process ? sent->process->node : l->copies.acknowledger,
                                    .key = s->key,
                                    .value = l->value,
                                    .end = sent->process ? sent->time : l->acknowledged};
    operation_add(r, write, &r->write.served);
    if (r->read.served.node)
        operation_add(r, (struct operation){.kind = OPERATION_GET, .key = s->key}, &r->read.served);
    r->write.op = &r->history.item[0];
    r->read.op = r->read.served.node ? &r->history.item[1] : NULL;
}

struct promise_requests *promise_requests_find(const struct promise *p, const struct run *run)
{
    if (!*p->line->data && !*p->key)
        return NULL;

    struct promise_requests *r = xcalloc(1, sizeof *r);
    struct request_search s = {r, p, run, .reported = store_processes_begin(run->process, run->processes) + p->time};
    text_copy(p->key, s.key, sizeof s.key);
    operations_of_clients(&r->history, run, &(struct drd_error){0});
    if (r->history.count)
        history_search(&s);
    else if (p->loss)
        bytes_search(&s);
    served_fini(&s.other_write);
    if (r->write.op)
        return r;
    promise_requests_free(r);
    return NULL;
}

void promise_requests_free(struct promise_requests *r)
{
    if (!r)
        return;
    served_fini(&r->write.served);
    served_fini(&r->read.served);
    operations_fini(&r->history);
    free(r);
}

uint64_t promise_request_end(const struct promise_request *r)
{
    return r->served.node ? r->served.exchange.answered.time : r->op->end;
}
