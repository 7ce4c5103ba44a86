/* What of a recording must be known before it is gone through. Times say only that a record was not made earlier: a process that was
 * kept from running writes down what it knew before. So which connects were accepted is looked up, not concluded from times. */
#include "simulate/follow_internal.h"

#include <stdlib.h>
#include <string.h>

#include "store/connection.h"
#include "util/alloc.h"

/* ---- pairs ---- */

void pairs_add(struct pairs *all, struct trace_bytes from, struct trace_bytes to)
{
    ARRAY_GROW(all->pair, all->count + 1, all->capacity);
    struct pair *p = &all->pair[all->count];
    all->count += connection_address(from, p->from) && connection_address(to, p->to);
}

static int by_bytes(const void *left, const void *right)
{
    return memcmp(left, right, sizeof(struct pair));
}

void pairs_sort(struct pairs *all)
{
    if (all->count)
        qsort(all->pair, all->count, sizeof *all->pair, by_bytes);
}

bool pairs_have(const struct pairs *all, struct trace_bytes from, struct trace_bytes to)
{
    struct pair p;
    return all->count && connection_address(from, p.from) && connection_address(to, p.to) &&
           bsearch(&p, all->pair, all->count, sizeof p, by_bytes) != NULL;
}

/* ---- the recording ---- */

static void event_scan(struct follow *f, const struct trace_event *event)
{
    if (event->code == TRACE_EXEC)
        f->faults_inside |= exec_is_fault(event);
    if (event->code != TRACE_CONNECTION || event->field[1] > 2)
        return;
    if (event->field[1] == 2) {
        pairs_add(&f->listened, event->field_bytes[2], event->field_bytes[2]);
        return;
    }
    bool accepted = event->field[1] == 1;
    struct trace_bytes here = event->field_bytes[2], there = event->field_bytes[3];
    pairs_add(accepted ? &f->accepted : &f->connected, accepted ? there : here, accepted ? here : there);
}

/* A process that loses the processor just after a connect or accept writes a stamp before the TRACE_CONNECTION. */
void notes_scan(struct lane *l, int32_t previous_code, const struct trace_event *event)
{
    const uint64_t stamp = event->sequence - 1;
    if (previous_code == TRACE_TIME && event->code == TRACE_CONNECTION)
        buffer_add(&l->inner_stamps, &stamp, sizeof stamp);
}

bool note_is_next(const struct lane *l)
{
    for (size_t at = 0; l->next.code == TRACE_TIME && at < l->inner_stamps.length; at += sizeof l->next.sequence) {
        if (!memcmp(l->inner_stamps.data + at, &l->next.sequence, sizeof l->next.sequence))
            return true;
    }
    const int32_t code = l->next.code;
    return code == TRACE_CONNECTION || code == TRACE_MAPPED || code == TRACE_CONTENT || code == TRACE_COMMON;
}

static bool stream_scan(struct follow *f, struct lane *l, struct drd_error *e)
{
    struct stream *s = stream_open(f->store, l->row->number, e);
    struct trace_event event;
    int more = s ? 1 : -1;
    for (int32_t previous = TRACE_START; more == 1 && (more = stream_next(s, &event, e)) == 1; previous = event.code) {
        event_scan(f, &event);
        notes_scan(l, previous, &event);
        greetings_scan(&l->greetings, &event);
    }
    stream_close(s);
    return more >= 0;
}

bool follow_scan(struct follow *f, struct drd_error *e)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->row[i].number && f->row[i].events && !stream_scan(f, &f->lane[i], e))
            return false;
    pairs_sort(&f->accepted);
    pairs_sort(&f->connected);
    pairs_sort(&f->listened);
    return true;
}
