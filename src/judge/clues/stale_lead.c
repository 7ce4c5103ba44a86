#include "clues/stale_lead.h"

#include "history/http_reads.h"
#include "promise/lost_entry.h"
#include "util/alloc.h"
#include "verdict/observed.h"

void stale_lead_find(struct conclusion *c, const struct conclusion_run *run)
{
    struct stale_read found;
    const bool is_lost = lost_entry_is_gone(c->verdict.promise); /* Each later read misses it. */
    const bool is_unexplained = c->kind == CONCLUSION_CHECK && !c->verdict.finding && !is_lost;
    const bool has_cluster =
        c->model->nodes || verdict_gap(&c->verdict, GAP_UNREAD_NODES) || verdict_gap(&c->verdict, GAP_LIBRARY);
    const struct observed *o = is_unexplained && has_cluster ? conclusion_requests(c, run, &c->moment.at) : NULL;
    if (o && http_history_check(o->history, &found))
        c->verdict.stale_read = xmemdup(&found, sizeof found);
}

const char *stale_lead_event(const struct verdict *v, const struct http_quote *q, char out[STALE_LEAD_EVENT])
{
    const struct store_process *p = store_process_find(v->process, v->processes, q->answered.process);
    *out = 0;
    if (p)
        event_name(p, q->answered.sequence, out, STALE_LEAD_EVENT);
    return out;
}

static void quote_json(const struct verdict *v, const struct http_quote *q, const char *key, struct json_writer *j)
{
    char event[STALE_LEAD_EVENT];
    jw_put_object(j, key);
    jw_put_string(j, "request", q->request);
    jw_put_uint(j, "status", q->status);
    jw_put_string(j, "value", q->value);
    jw_put_string(j, "event", stale_lead_event(v, q, event));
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
