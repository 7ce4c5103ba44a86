/* The table of records: folding of repeats, and the bound on memory. */
#include <stdlib.h>
#include <string.h>

#include "incident/collector.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/search.h"

#define SHAPE_WORDS 8
#define SILENCE MILLISECONDS(5000) /* after this long, a repeat begins a new record */
#define SILENCE_DIALING MILLISECONDS(31000)
#define SILENCE_DISTURBED MILLISECONDS(1000) /* the same, if a fault or a signal came in between */

uint64_t shape_of_words(const char *text)
{
    static const char separators[] = " \t\"'=,:;()[]{}";
    uint64_t shape = 0;
    for (size_t words = 0; *text && words < SHAPE_WORDS;) {
        text += strspn(text, separators);
        const size_t length = strcspn(text, separators);
        if (length && strcspn(text, "0123456789/") >= length) {
            shape = map_pair_key(shape, map_key(text, length));
            words++;
        }
        text += length;
    }
    return shape;
}

static struct record *add(struct collector *c, enum incident_kind kind, const struct store_process *p,
                          const struct flow_at *at)
{
    struct record_ring *ring = &c->ring[kind];
    struct record **slot = &ring->record[ring->added++ % INCIDENTS_KEPT];
    if (!*slot)
        *slot = xmalloc(sizeof **slot);
    else if (map_get(&c->open, (*slot)->key) == *slot)
        map_remove(&c->open, (*slot)->key);

    **slot = (struct record){
        .incident = {.kind = kind, .process = p, .at = *at, .last = *at, .count = 1, .until = INCIDENT_NEVER}};
    return *slot;
}

struct incident *records_add(struct collector *c, enum incident_kind kind, const struct store_process *p,
                             const struct flow_at *at)
{
    return &add(c, kind, p, at)->incident;
}

uint64_t records_key(const struct collector *c, enum incident_kind kind, const struct store_process *p, uint64_t what)
{
    uint64_t subject = 0;
    if (collector_is_server(c, p))
        subject = collector_state(c, p)->life->first->number;
    else if (p && p->exe)
        subject = map_text_key(p->exe);
    return map_pair_key(map_pair_key(kind, subject), what);
}

/* A long record tolerates a long silence, because programs retry with exponential backoff. */
static bool is_over(const struct collector *c, const struct incident *i, uint64_t now)
{
    if (i->kind == INCIDENT_CONNECTED || i->kind == INCIDENT_PROGRAM || now <= i->last.time)
        return false;

    const uint64_t silence = now - i->last.time;
    if (i->last.time < c->disturbed && silence > SILENCE_DISTURBED)
        return true;
    /* A server may dial its peers only every few seconds. A success closes that record, so it can wait longer. */
    const bool is_dialing = i->kind == INCIDENT_CALL_FAILED && i->call == SYS_connect;
    return silence > (is_dialing ? SILENCE_DIALING : SILENCE) && silence > i->last.time - i->at.time;
}

struct incident *records_fold(struct collector *c, enum incident_kind kind, const struct store_process *p, uint64_t key,
                              const struct flow_at *at)
{
    struct record *r = map_get(&c->open, key);
    if (!r || is_over(c, &r->incident, at->time)) {
        r = add(c, kind, p, at);
        r->key = key;
        map_put(&c->open, key, r);
        return &r->incident;
    }

    if (r->attempt != c->teardown.attempt) {
        r->attempt = c->teardown.attempt;
        r->saved_count = r->incident.count;
        r->saved_last = r->incident.last;
    }
    r->incident.count++;
    if (at->time >= r->incident.last.time)
        r->incident.last = *at;
    return &r->incident;
}

struct incident *records_find(const struct collector *c, uint64_t key)
{
    struct record *r = map_get(&c->open, key);
    return r ? &r->incident : NULL;
}

void records_close(struct collector *c, uint64_t key, uint64_t time)
{
    struct record *r = map_remove(&c->open, key);
    if (r)
        r->incident.until = time;
}

struct incident *records_at(const struct collector *c, enum incident_kind kind, size_t index)
{
    const struct record_ring *ring = &c->ring[kind];
    const uint64_t position = (ring->added > INCIDENTS_KEPT ? ring->added - INCIDENTS_KEPT : 0) + index;
    return position < ring->added ? &ring->record[position % INCIDENTS_KEPT]->incident : NULL;
}

static int by_time(const void *left, const void *right)
{
    const struct incident *a = left, *b = right;
    if (a->at.time != b->at.time)
        return NUMBER_ORDER(a->at.time, b->at.time);
    if (a->at.process != b->at.process)
        return NUMBER_ORDER(a->at.process, b->at.process);
    if (a->at.sequence != b->at.sequence)
        return NUMBER_ORDER(a->at.sequence, b->at.sequence);
    return NUMBER_ORDER(a->kind, b->kind);
}

static void keep(const struct collector *c, struct record *r, struct incidents *all)
{
    struct incident *i = &r->incident;
    if (!i->count || i->at.time > all->end || (all->has_teardown && i->at.time == all->end))
        return;

    if (all->has_teardown && r->attempt == c->teardown.attempt) {
        i->count = r->saved_count;
        i->last = r->saved_last;
    }
    if (i->until > all->end || (all->has_teardown && i->until == all->end))
        i->until = INCIDENT_NEVER;
    i->shape = map_pair_key(i->kind, i->shape);
    i->is_server = collector_is_server(c, i->process);
    i->other_is_server = collector_is_server(c, i->other);
    *ARRAY_ADD(all->item, all->count) = *i;
}

void records_finish(struct collector *c, struct incidents *all)
{
    for (size_t kind = 0; kind < INCIDENT_KINDS; kind++) {
        all->left_out += c->ring[kind].added > INCIDENTS_KEPT ? c->ring[kind].added - INCIDENTS_KEPT : 0;
        for (size_t i = 0; i < INCIDENTS_KEPT && c->ring[kind].record[i]; i++) {
            keep(c, c->ring[kind].record[i], all);
            free(c->ring[kind].record[i]);
        }
    }
    all->left_out += c->left_out;
    map_fini(&c->open);
    if (all->count)
        qsort(all->item, all->count, sizeof *all->item, by_time);
}
