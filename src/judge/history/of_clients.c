#include "history/of_clients.h"

#include <stdlib.h>
#include <string.h>

#include "store/workload_index.h"
#include "trace/numbers.h"
#include "trace/request_mark.h"
#include "util/alloc.h"
#include "util/text.h"

#define CLIENTS_MOST 64
#define QUOTED_COLUMNS 160

struct reader {
    struct operations *out;
    size_t first;                          /* the place of request 0 */
    struct flow_at received[CLIENTS_MOST]; /* by thread, since its request */
};

/* The caller frees the result. */
static char *part_take(struct trace_bytes *text)
{
    if (!text->data || !text->length)
        return xstrdup("");
    const uint8_t *tab = memchr(text->data, '\t', text->length);
    const size_t length = tab ? (size_t)(tab - text->data) : text->length;
    char *part = text_visible((const char *)text->data, length, QUOTED_COLUMNS);
    text->data += length + (tab != NULL);
    text->length -= length + (tab != NULL);
    return part;
}

static void part_replace(const char **old, struct trace_bytes *text)
{
    free((char *)*old);
    *old = part_take(text);
}

static void request_add(struct reader *r, const struct trace_event *mark)
{
    char client[TEXT_MAX];
    snprintf(client, sizeof client, "c%u", mark->thread);
    const struct operation begun = {.source = OPERATION_OF_CLIENT,
                                    .kind = mark->field[2] == OPERATION_PUT ? OPERATION_PUT : OPERATION_GET,
                                    .outcome = OPERATION_UNANSWERED,
                                    .client = client,
                                    .start = mark->time};
    struct operation *op = operations_add(r->out, &begun);
    struct trace_bytes text = mark->field_bytes[4];
    part_replace(&op->node, &text);
    part_replace(&op->key, &text);
    part_replace(&op->value, &text);
    part_replace(&op->request, &text);
    r->received[mark->thread] = (struct flow_at){0};
}

static void answer_add(const struct reader *r, struct operation *op, const struct trace_event *mark)
{
    struct trace_bytes text = mark->field_bytes[4];
    if (op->kind == OPERATION_GET)
        part_replace(&op->value, &text);
    else
        free(part_take(&text));
    part_replace(&op->answer, &text);
    op->end = mark->time;
    op->ended = r->received[mark->thread].process ? r->received[mark->thread] : flow_at(mark);
}

static void mark_read(struct reader *r, const struct trace_event *mark)
{
    const uint64_t number = (uint64_t)mark->field[1];
    const uint64_t outcome = (uint64_t)mark->field[2];
    const size_t requests = r->out->count - r->first;
    if (mark->field[0] == MARK_REQUEST && number == requests)
        request_add(r, mark);
    if (mark->field[0] == MARK_REQUEST || number >= requests || outcome > OPERATION_UNSENT)
        return;

    struct operation *op = &r->out->item[r->first + number];
    op->outcome = (enum operation_outcome)outcome;
    if (mark->field[0] == MARK_ANSWER)
        answer_add(r, op, mark);
}

static bool is_receive(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_read || call == SYS_recvfrom;
}

static bool client_read(struct operations *out, struct store *s, uint32_t process, struct drd_error *e)
{
    struct stream *st = stream_open(s, process, e);
    if (!st)
        return false;

    struct reader r = {.out = out, .first = out->count};
    struct trace_event event;
    int more;
    while ((more = stream_next_wanted(st, &event, is_receive, NULL, e)) == 1) {
        if (event.thread >= CLIENTS_MOST)
            continue;
        if (event.code == TRACE_MARK && mark_is_of_request(event.field[0]))
            mark_read(&r, &event);
        else if (is_receive(NULL, event.call) && event.complete && event.result > 0)
            r.received[event.thread] = flow_at(&event);
    }
    stream_close(st);
    return more == 0;
}

bool operations_of_clients(struct operations *out, const struct run *run, struct drd_error *e)
{
    if (!workload_is_of_service(run->store))
        return true;
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        if (!p->forked && workload_is_own_process(p))
            return client_read(out, run->store, p->number, e);
    }
    return true;
}
