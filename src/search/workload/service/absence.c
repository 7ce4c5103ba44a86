/* What a read without the value proves. Only some answers say that the key lacks it. After any other answer, the node
 * gets its whole time to recover. */
#include "workload/service/service.h"

#include <assert.h>

#include "store/workload_line.h"
#include "util/map.h"

#define UNANSWERED "%s serves new keys, but never returns the acknowledged key \"%s\": %s"

enum http_status {
    HTTP_REDIRECTS = 300,
    HTTP_CLIENT_ERRORS = 400,
    HTTP_NOT_FOUND = 404,
    HTTP_GONE = 410,
    HTTP_TOO_MANY_REQUESTS = 429,
    HTTP_BAD_GATEWAY = 502,
    HTTP_GATEWAY_TIMEOUT = 504,
};

/* Status 400 and 500 are not among these, because many services report a missing key with them. */
static bool asks_for_retry(int status)
{
    const bool is_redirect = status >= HTTP_REDIRECTS && status < HTTP_CLIENT_ERRORS;
    const bool is_unavailable = status >= HTTP_BAD_GATEWAY && status <= HTTP_GATEWAY_TIMEOUT;
    return is_redirect || is_unavailable || status == HTTP_TOO_MANY_REQUESTS;
}

bool read_is_unanswered(const struct exchange *read)
{
    assert(read->kind == OPERATION_GET);
    const struct answer *a = &read->answer;
    return a->kind < ANSWER_REFUSED || (exchange_kind(read) == REQUEST_HTTP && asks_for_retry(a->status));
}

/* A user's client may print an error, and still report success. */
static bool is_conclusive(const struct exchange *read)
{
    const enum request_kind kind = exchange_kind(read);
    const struct answer *a = &read->answer;
    if (read->shown)
        return true;
    if (kind == REQUEST_HTTP && a->kind == ANSWER_REFUSED)
        return a->status == HTTP_NOT_FOUND || a->status == HTTP_GONE;
    return kind < REQUEST_COMMAND && a->kind == ANSWER_GIVEN;
}

static bool node_has_decided(const struct node *n, const struct write *last, bool is_overdue)
{
    const struct exchange *latest = NULL;
    bool has_shown = false;
    for (const struct exchange *x = n->service->first; x; x = x->next) {
        const bool reads_key = x->kind == OPERATION_GET && x->write == last;
        if (!reads_key || x->node != n || x->call <= n->service->faults_ended)
            continue;
        latest = x;
        has_shown |= x->shown != NULL;
    }
    if (!latest || is_conclusive(latest))
        return true;
    return is_overdue && !has_shown; /* A node that limits its rate refuses a key only sometimes. */
}

bool key_is_decided(const struct write *last, struct write *const *marks, uint64_t waited)
{
    const struct service *s = last->put->node->service;
    for (size_t i = 0; i < s->nodes; i++) {
        if (marks[i] && !node_has_decided(&s->node[i], last, waited > RECOVERY_SECONDS * SECOND))
            return false;
    }
    return true;
}

void reads_report(const struct service *s)
{
    struct map keys = {0};
    for (const struct exchange *x = s->first; x; x = x->next) {
        const bool is_read_back = x->call > s->faults_ended && x->write->put->call <= s->faults_ended;
        if (is_read_back && write_is_acknowledged(x->write))
            map_put(&keys, map_text_key(x->write->key), x->write);
    }
    workload_log("DRD done " WORKLOAD_READ_BACK " count=%zu", keys.count);
    map_fini(&keys);
}

/* Nothing shows that the value is lost, so this is not the promise `durable`. */
void unanswered_report(struct node *n, struct write *w)
{
    const struct exchange *read = service_get(n, w);
    if (!read_is_unanswered(read))
        workload_unchecked("%s answered a read of \"%s\" only after its time to recover", n->line->name, w->key);
    workload_broken(&(struct promise){.name = WORKLOAD_READABLE, .node_name = n->line->name}, UNANSWERED, n->line->name,
                    w->key, exchange_words(read, (char[WORDS_SIZE]){0}));
}

void unanswered_note(struct node *n, struct write *w)
{
    const struct exchange *read = service_get(n, w);
    if (read_is_unanswered(read))
        workload_log("DRD failed " WORKLOAD_READABLE " node=%s: " UNANSWERED, n->line->name, n->line->name, w->key,
                     exchange_words(read, (char[WORDS_SIZE]){0}));
}
