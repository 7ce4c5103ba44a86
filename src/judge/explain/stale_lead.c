#include "explain/stale_lead.h"

#include <string.h>

#include "explain/observed.h"
#include "history/http_reads.h"
#include "util/alloc.h"
#include "util/text.h"

#define EVENT_NAME 96

void stale_lead_find(struct conclusion *c, const struct conclusion_run *run)
{
    struct stale_read found;
    const bool is_unexplained = c->kind == CONCLUSION_CHECK && !c->verdict.finding;
    const bool has_cluster = c->model->nodes || c->verdict.is_unread || c->verdict.has_library;
    const struct observed *o = is_unexplained && has_cluster ? conclusion_requests(c, run, &c->moment.at) : NULL;
    if (o && http_history_check(o->history, &found))
        c->verdict.stale_read = xmemdup(&found, sizeof found);
}

static const char *event_of(const struct verdict *v, const struct http_quote *q, char out[EVENT_NAME])
{
    const struct store_process *p = store_process_find(v->process, v->processes, q->answered.process);
    *out = 0;
    if (p)
        event_name(p, q->answered.sequence, out, EVENT_NAME);
    return out;
}

static void quote_print(const struct verdict *v, const struct http_quote *q, const char *verb,
                        const struct verdict_style *style, FILE *out)
{
    char value[HTTP_QUOTE], event[EVENT_NAME];
    size_t length = strlen(q->value);
    while (length && q->value[length - 1] == '\n')
        length--;
    verdict_label(SECTION_CONTINUED, style, out);
    text_plain(q->request, out);
    if (q->status == 404)
        fprintf(out, " %s 404", verb);
    else if (length || *verb == 'r')
        fprintf(out, " %s %s", verb, text_quote(q->value, length, value, sizeof value));
    fprintf(out, "  %s", style->faint);
    text_plain(event_of(v, q, event), out);
    fprintf(out, "%s\n", style->plain);
}

void stale_lead_print(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    if (!v->stale_read)
        return;
    verdict_label(SECTION_LEAD, style, out);
    fputs("likely a stale read: it began after this write was acknowledged, and missed it\n", out);
    quote_print(v, &v->stale_read->missed_write, "wrote", style, out);
    quote_print(v, &v->stale_read->read, "returned", style, out);
    verdict_label(SECTION_CONTINUED, style, out);
    fputs("A node must confirm its leadership and apply what is committed before it reads.\n", out);
}

static void quote_json(const struct verdict *v, const struct http_quote *q, const char *key, struct json_writer *j)
{
    char event[EVENT_NAME];
    jw_put_object(j, key);
    jw_put_string(j, "request", q->request);
    jw_put_uint(j, "status", q->status);
    jw_put_string(j, "value", q->value);
    jw_put_string(j, "event", event_of(v, q, event));
    jw_end(j);
}

void stale_lead_json(const struct verdict *v, struct json_writer *j)
{
    if (!v->stale_read)
        return;
    jw_put_object(j, "stale_read");
    quote_json(v, &v->stale_read->missed_write, "write", j);
    quote_json(v, &v->stale_read->read, "read", j);
    jw_end(j);
}
