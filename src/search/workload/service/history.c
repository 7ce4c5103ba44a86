/* The client's history: every request with its answer. The run gets it as marks. */
#include "workload/service/service.h"

#include <stdlib.h>
#include <string.h>

#include "drd/drd.h"
#include "trace/request_mark.h"
#include "util/alloc.h"

#define PART_MOST 400 /* bytes of a request or an answer in a mark */
#define POOL_SIZE 32768

/* A heap that grows makes system calls, which the run would have to store. */
struct exchange *exchange_create(struct node *n, enum operation_kind kind, struct write *w)
{
    static struct exchange pool[POOL_SIZE];
    static size_t used;
    struct exchange *x = used < POOL_SIZE ? &pool[used++] : xmalloc(sizeof *x);
    *x = (struct exchange){.kind = kind, .outcome = OPERATION_UNANSWERED, .node = n, .port = n->target, .write = w};
    n->has_had_target |= n->target.number != 0;
    return x;
}

/* ---- marks ---- */

/* A secret is masked only if it is whole, so a long text is cut between words. */
static int part_length(const char *text)
{
    size_t length = strnlen(text, PART_MOST);
    while (length && text[length] && !strchr(" \"',;&", text[length]))
        length--;
    return (int)length;
}

/* An event has the time that its process read last. */
static void mark_leave(int kind, const struct exchange *x, uint64_t detail, const char *text)
{
    workload_now();
    drd_mark(kind, x->number, detail, 0, text, strlen(text));
}

static void request_mark(const struct exchange *x, const char *request)
{
    char text[DRD_MARK_TEXT_MAX];
    char *line = words_flatten(request);
    snprintf(text, sizeof text, "%s\t%s\t%s\t%.*s", x->node->line->name, x->write->key,
             x->kind == OPERATION_PUT ? x->write->value : "", part_length(line), line);
    free(line);
    mark_leave(MARK_REQUEST, x, x->kind, text);
}

static void answer_mark(const struct exchange *x)
{
    char text[DRD_MARK_TEXT_MAX];
    char *line = answer_line(exchange_kind(x), &x->answer);
    snprintf(text, sizeof text, "%s\t%.*s", x->shown ? x->shown->value : "", part_length(line), line);
    free(line);
    mark_leave(MARK_ANSWER, x, x->outcome, text);
}

/* ---- requests and answers ---- */

static enum operation_outcome outcome_of(const struct exchange *x)
{
    const struct service *s = x->node->service;
    if (x->answer.kind == ANSWER_UNSENT)
        return OPERATION_UNSENT;
    if (x->answer.kind == ANSWER_NONE)
        return OPERATION_UNANSWERED;
    if (x->kind == OPERATION_GET)
        return x->answer.kind == ANSWER_GIVEN ? OPERATION_DONE : OPERATION_REFUSED;
    return likeness_matches(&s->likeness, &x->answer) ? OPERATION_DONE : OPERATION_REFUSED;
}

static struct write *write_shown(const struct answer *a, struct write *w)
{
    while (w->replaced_by)
        w = w->replaced_by;
    while (w && !answer_shows(a, w->value))
        w = w->replaces;
    return w;
}

/* A line that has never had a port for clients, such as a worker, is no part of the history. */
void exchange_begin(struct exchange *x, const char *request)
{
    struct service *s = x->node->service;
    if (!x->node->has_had_target)
        return;
    x->number = s->latest ? s->latest->number + 1 : 0;
    x->call = ++s->moment;
    *(s->latest ? &s->latest->next : &s->first) = x;
    s->latest = x;
    request_mark(x, request);
}

static void read_end(struct exchange *x)
{
    struct node *n = x->node;
    x->shown = write_shown(&x->answer, x->write);
    if (x->shown)
        x->shown->was_shown = true;
    if (n->last_read) {
        free(n->last_read->answer.text);
        n->last_read->answer.text = NULL;
    }
    n->last_read = x;
}

void exchange_end(struct exchange *x, struct answer a)
{
    struct service *s = x->node->service;
    x->answer = a;
    x->answered = ++s->moment;
    if (x->kind == OPERATION_GET)
        read_end(x);
    else if (!x->write->replaces) /* An id may come from the key. */
        likeness_learn(&s->likeness, FORM_SEEN, &a);
    x->outcome = outcome_of(x);
    if (x->call)
        answer_mark(x);
}

bool write_is_acknowledged(const struct write *w)
{
    return w->put->outcome == OPERATION_DONE;
}

void writes_judge(struct service *s)
{
    for (struct exchange *x = s->first; x; x = x->next) {
        const enum operation_outcome before = x->outcome;
        if (x->kind == OPERATION_PUT && x->answered && !x->write->is_skipped)
            x->outcome = outcome_of(x);
        if (x->outcome != before)
            mark_leave(MARK_OUTCOME, x, x->outcome, "");
    }
}

void acknowledgement_add(const struct write *sample)
{
    struct service *s = sample->put->node->service;
    likeness_learn(&s->likeness, sample->replaces ? FORM_REPLACING : FORM_SAMPLE, &sample->put->answer);
    writes_judge(s);
}

/* ---- questions ---- */

struct write_counts writes_count(const struct service *s, uint64_t from, uint64_t until)
{
    struct write_counts c = {0};
    for (const struct exchange *x = s->first; x && x->call <= until; x = x->next) {
        if (x->kind != OPERATION_PUT || x->call <= from || x->write->is_filler)
            continue;
        if (x->outcome == OPERATION_DONE) {
            c.acknowledged++;
            c.last_acknowledged = x->write;
        } else if (x->write->was_shown && answer_may_acknowledge(&x->answer)) {
            c.unjudged++;
            c.last_unjudged = x->write;
        }
        if (!c.furthest || x->answer.kind >= c.furthest->put->answer.kind)
            c.furthest = x->write;
    }
    return c;
}

const struct write *node_latest_shown(const struct node *n, uint64_t from)
{
    const struct write *latest = NULL;
    for (const struct exchange *x = n->service->first; x; x = x->next) {
        if (x->node == n && x->shown && x->shown->put->call > (latest ? latest->put->call : from))
            latest = x->shown;
    }
    return latest;
}
