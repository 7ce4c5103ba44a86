/* The client's history: every request with its answer. From version 2 on, the run gets it as marks. */
#include "workload/service/service.h"

#include <stdlib.h>
#include <string.h>

#include "drd/drd.h"
#include "trace/request_mark.h"
#include "util/alloc.h"

#define PART_MOST 400 /* bytes of a request or an answer in a mark */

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
    if (!x->node->service->is_sparing)
        return;
    workload_now();
    drd_mark(kind, x->number, detail, 0, text, strlen(text));
}

static enum operation_outcome outcome_of(const struct exchange *x)
{
    if (x->answer.kind == ANSWER_UNSENT)
        return OPERATION_UNSENT;
    if (x->answer.kind == ANSWER_NONE)
        return OPERATION_UNANSWERED;
    const bool is_done = x->kind == OPERATION_PUT
                             ? acknowledgements_match(&x->node->service->acknowledgements, &x->answer)
                             : x->answer.kind == ANSWER_GIVEN;
    return is_done ? OPERATION_DONE : OPERATION_REFUSED;
}

void exchange_begin(struct exchange *x, const char *request)
{
    struct service *s = x->node->service;
    x->number = s->exchanges;
    x->call = ++s->moment;
    x->outcome = OPERATION_UNANSWERED;
    *ARRAY_ADD(s->exchange, s->exchanges) = x;

    char text[DRD_MARK_TEXT_MAX];
    char *line = words_flatten(request);
    snprintf(text, sizeof text, "%s\t%s\t%s\t%.*s", x->node->line->name, x->write->key,
             x->kind == OPERATION_PUT ? x->write->value : "", part_length(line), line);
    free(line);
    mark_leave(MARK_REQUEST, x, x->kind, text);
}

void exchange_end(struct exchange *x, struct answer a)
{
    struct service *s = x->node->service;
    x->answer = a;
    x->answered = ++s->moment;
    x->outcome = outcome_of(x);
    x->shown = x->kind == OPERATION_GET ? write_shown(&a, x->write) : NULL;

    char text[DRD_MARK_TEXT_MAX];
    char *line = answer_line(x->kind == OPERATION_PUT ? s->put_kind : s->get_kind, &a);
    snprintf(text, sizeof text, "%s\t%.*s", x->shown ? x->shown->value : "", part_length(line), line);
    free(line);
    mark_leave(MARK_ANSWER, x, x->outcome, text);
}

void acknowledgement_add(const struct write *sample)
{
    struct service *s = sample->put.node->service;
    acknowledgements_learn(&s->acknowledgements, &sample->put.answer);
    for (size_t i = 0; i < s->writes; i++) {
        struct exchange *x = &s->write[i]->put;
        if (!x->answered || outcome_of(x) == x->outcome)
            continue;
        x->outcome = outcome_of(x);
        mark_leave(MARK_OUTCOME, x, x->outcome, "");
    }
}
