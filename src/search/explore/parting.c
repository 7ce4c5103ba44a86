#include "explore/parting.h"

#include <stdio.h>
#include <string.h>

#include "store/store.h"

struct parting {
    bool (*is_same)(const struct trace_event *a, const struct trace_event *b);
    uint64_t time; /* ns, in its run: only an earlier difference counts */
    char *words;
    size_t size;
};

/* "read = 5", or that there is nothing any more. */
static void event_words(const struct trace_event *e, char *out, size_t size)
{
    if (!e)
        snprintf(out, size, "no further event");
    else if (e->code == TRACE_START)
        snprintf(out, size, "start");
    else if (e->code >= 0 && e->complete)
        snprintf(out, size, "%s = %lld", trace_code_name(e->code), (long long)e->result);
    else
        snprintf(out, size, "%s", trace_code_name(e->code));
}

/* Do both do the same, with the same result? */
static bool is_alike(const struct trace_event *a, const struct trace_event *b)
{
    const bool has_result = a && a->code >= 0 && a->complete;
    return a && b && a->code == b->code && a->complete == b->complete && (!has_result || a->result == b->result);
}

static void note(struct parting *p, const struct store_process *process, const struct trace_event *a,
                 const struct trace_event *b)
{
    char name[160], first[96], again[96];
    uint64_t time = a ? a->time : b->time;
    if (time >= p->time)
        return;
    p->time = time;
    event_name(process, a ? a->sequence : b->sequence, name, sizeof name);
    event_words(a, first, sizeof first);
    event_words(b, again, sizeof again);
    bool start = a && b && a->code == TRACE_START && b->code == TRACE_START;
    if (start)
        snprintf(p->words, p->size, "%s: it is started with a different program, arguments, environment or ignored signals", name);
    else if (is_alike(a, b))
        snprintf(p->words, p->size, "%s: %s, with different contents", name, first);
    else
        snprintf(p->words, p->size, "%s: %s, again: %s", name, first, again);
}

static bool is_same_call(const struct trace_event *a, const struct trace_event *b)
{
    return a->code == b->code;
}

/* -1: one of them is damaged. */
static int streams_compare(struct parting *p, const struct store_process *process, struct stream *x, struct stream *y,
                           struct drd_error *e)
{
    struct trace_event a, b;
    for (;;) {
        int more = stream_next(x, &a, e), again = stream_next(y, &b, e);
        if (more < 0 || again < 0)
            return -1;
        if (!more && !again)
            return 0;
        if (!more || !again || !p->is_same(&a, &b))
            return note(p, process, more ? &a : NULL, again ? &b : NULL), 0;
        if (a.time > p->time)
            return 0; /* another process parted before */
    }
}

static int compare(struct parting *p, const struct run *first, const struct run *again, struct drd_error *e)
{
    const uint64_t until = p->time;
    int status = 0;
    for (size_t i = 0; status == 0 && (i < first->processes || i < again->processes); i++) {
        const struct store_process *a = i < first->processes ? &first->process[i] : NULL;
        const struct store_process *b = i < again->processes ? &again->process[i] : NULL;
        const struct store_process *one = a ? a : b;
        if (!a || !b) {
            if (one->start < p->time) {
                p->time = one->start;
                snprintf(p->words, p->size, "%.100s is started in only one run", one->node);
            }
            continue;
        }
        struct stream *x = stream_open(first->store, a->number, e), *y = stream_open(again->store, b->number, e);
        status = x && y ? streams_compare(p, a, x, y, e) : -1;
        stream_close(x);
        stream_close(y);
    }
    return status < 0 ? -1 : p->time != until;
}

static int runs_compare(struct parting *p, const char *first, const char *again, struct drd_error *e)
{
    RUN_SCOPED *a = run_open(first, e);
    RUN_SCOPED *b = a ? run_open(again, e) : NULL;
    return b ? compare(p, a, b, e) : -1;
}

int parting_find(const char *first, const char *again, char *words, size_t size, struct drd_error *e)
{
    return runs_compare(&(struct parting){trace_repeats, UINT64_MAX, words, size}, first, again, e);
}

int parting_find_calls(const char *first, const char *again, uint64_t until, char *words, size_t size, struct drd_error *e)
{
    const uint64_t after = until + (until != UINT64_MAX);
    return runs_compare(&(struct parting){is_same_call, after, words, size}, first, again, e);
}
