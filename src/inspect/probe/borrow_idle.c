#include "probe/borrow_idle.h"

#include <assert.h>
#include <string.h>

#include "probe/borrows.h"
#include "probe/table.h"
#include "tracer/queue.h"
#include "util/alloc.h"

/* A skipped borrow is followed less exactly, so an ordinary program is not skipped. A thousand stops take about 15 ms.
 */
#define IDLE_FIRST 1000
#define IDLE_AGAIN 100 /* in a process that has had a busy loop */
/* A function that each node enters once, such as its `run`, is no part of a loop. */
#define REPEATS_LEAST 16

/* ---- calls ----
 * A call with another node must not be skipped: that node may not be watched yet, or may be watched at a place from
 * which it has moved. */

static uint64_t call_key(const struct hit *h, struct hook_object at)
{
    const uint64_t *registers = h->machine.stop->registers.value;
    uint64_t object = registers[at.number - 1];
    if (at.is_indirect && !reader_word(h->reader, object, &object))
        object = 0;
    return hook_call_key(registers[RIP], registers[RSP], object);
}

static bool is_known_call(const struct borrow_idle *idle, const struct hit *h)
{
    const struct repeated_site *s = map_get(&idle->sites, h->machine.stop->registers.value[RIP]);
    if (!s || !s->object.number)
        return true;
    const uint64_t key = call_key(h, s->object);
    return idle->call[hook_call_find(idle->call, key)] == key;
}

/* Rust has no fixed calling convention, so the register is found by its value. A guard begins with the address of its
 * lock. */
static struct hook_object object_find(struct hit *h, enum node_use use)
{
    static const uint8_t arguments[] = {RDI, RSI, RDX, RCX, R8, R9};
    struct value holder;
    uint64_t address;
    if (!hit_find(h, h->reader, BORROW_HOLDER, &holder) || holder.type->size != sizeof address ||
        !value_copy(h->reader, holder, 0, &address, sizeof address))
        return (struct hook_object){0};
    for (size_t i = 0; i < sizeof arguments; i++) {
        if (h->machine.stop->registers.value[arguments[i]] == address)
            return (struct hook_object){(uint8_t)(arguments[i] + 1), use == USE_LOCK};
    }
    return (struct hook_object){0};
}

static void call_add(struct borrow_idle *idle, struct repeated_site *s, struct hit *h)
{
    const struct hook_object object = object_find(h, s->site->use);
    if (!s->hits)
        s->object = object;
    s->is_unclear |= !object.number || object.number != s->object.number;
    if (s->is_unclear || idle->calls == HOOK_CALLS / 2)
        return;

    const uint64_t key = call_key(h, object);
    uint64_t *place = &idle->call[hook_call_find(idle->call, key)];
    idle->calls += *place != key;
    *place = key;
}

/* ---- while hits are skipped ---- */

/* 1 + a thread that is writing through a guard, preferably that of the hit; 0: none is. */
static uint64_t writer_find(const struct borrow_idle *idle, const struct hit *h)
{
    uint64_t writer = 0;
    for (size_t i = 0; i < idle->guards.capacity && writer != h->thread + 1; i++)
        writer = (uintptr_t)idle->guards.slot[i].value ?: writer;
    return writer;
}

static void skipping_end(struct nodes *n, struct hit *h)
{
    struct borrow_idle *idle = &n->now->borrows->idle;
    const uint64_t writer = writer_find(idle, h);
    struct action a;
    session_skip_end(h->session);
    action_init(&a, n, h);
    if (writer)
        borrows_assume_guard(&a, (uint32_t)(writer - 1));
    borrows_resume(&a, idle->place);

    idle->was_busy |= idle->skipped >= IDLE_FIRST;
    idle->place = NULL;
    idle->hits = 0;
    map_fini(&idle->guards);
}

static void guard_see(struct borrow_idle *idle, const struct hit *h)
{
    const uint64_t *registers = h->machine.stop->registers.value;
    const struct repeated_site *s = map_get(&idle->sites, registers[RIP]);
    const enum node_use use = s ? s->site->use : USE_NONE;
    if (use == USE_LOCK)
        map_put(&idle->guards, registers[RDI], (void *)((uintptr_t)h->thread + 1));
    else if (use == USE_UNLOCK)
        map_remove(&idle->guards, registers[RDI]);
}

static bool skips(void *nodes, struct hit *h, bool is_plain)
{
    struct nodes *n = nodes;
    struct borrow_idle *idle = &n->now->borrows->idle;
    const bool was_queued = tracer_hit_was_queued(h->machine.tracer);
    assert(idle->place);

    if (!was_queued) {
        const bool leaves_loop = h->site && (!is_plain || !is_known_call(idle, h));
        const bool has_run_out = n->now->stops >= STOPS_WITHOUT_PROGRESS;
        if (leaves_loop || has_run_out || !read_words_hold(h->reader, idle->words.word, idle->words.count)) {
            skipping_end(n, h);
            return false;
        }
        if (!is_plain) /* A borrow from before has ended. */
            return false;
        n->now->stops++;
    }
    guard_see(idle, h);
    idle->skipped++;
    return true;
}

/* ---- hits that are not skipped ---- */

/* The other functions begin, move or end a life. */
static bool may_skip(const struct borrow_site *s)
{
    const bool borrows = s->use == USE_BORROW || s->use == USE_POLL || s->use == USE_LOOK;
    return borrows ? s->purpose == PURPOSE_WORK : s->use == USE_LOCK || s->use == USE_UNLOCK || s->use == USE_PASS;
}

static void skipping_begin(struct action *a, const struct bound_place *p)
{
    struct borrows *b = a->nodes->now->borrows;
    struct borrow_idle *idle = &b->idle;
    idle->hits = 0;
    if (!borrows_words(b, a->hit->reader, &idle->words))
        return;

    struct tracer *tracer = a->hit->machine.tracer;
    struct map addresses = {0};
    for (const struct map_slot *at = idle->sites.slot; at < idle->sites.slot + idle->sites.capacity; at++) {
        const struct repeated_site *s = at->value;
        if (!s || s->hits < REPEATS_LEAST || s->is_unclear || !may_skip(s->site))
            continue;
        map_put(&addresses, at->key, idle);
        tracer_queue_by_object(tracer, at->key, s->object);
    }
    if (!addresses.count)
        return;

    idle->place = p;
    idle->skipped = 0;
    session_skip_begin(a->hit->session, (void *)(uintptr_t)p, &addresses, skips);
    tracer_queue_calls(tracer, idle->call);
    tracer_queue_while(tracer, idle->words.word, idle->words.count);
    map_fini(&addresses);
}

static uint64_t found_count(const struct nodes *n)
{
    const struct table *table = n->sampled == table_add ? n->context : NULL;
    return n->facts + n->lives + n->now->borrows->moves + (table ? table->rows.length : 0);
}

void borrow_idle_see(struct action *a, const struct bound_place *p)
{
    struct borrows *b = a->nodes->now->borrows;
    struct borrow_idle *idle = &b->idle;
    const struct hit *h = a->hit;
    const bool has_found = idle->found != found_count(a->nodes);
    if (has_found) {
        if (idle->place)
            skipping_end(a->nodes, a->hit);
        idle->found = found_count(a->nodes);
        idle->hits = 0;
        borrow_idle_fini(idle);
        return;
    }
    if (idle->place || h->is_after)
        return;

    struct repeated_site *s = map_get(&idle->sites, h->site->address);
    if (!s) {
        s = xmemdup(&(struct repeated_site){.site = &b->site[h->site - p->sites.site]}, sizeof *s);
        map_put(&idle->sites, h->site->address, s);
    }
    if (s->site->use != USE_PASS && s->site->use != USE_UNLOCK)
        call_add(idle, s, a->hit);
    s->hits++;
    if (++idle->hits >= (idle->was_busy ? IDLE_AGAIN : IDLE_FIRST))
        skipping_begin(a, p);
}

void borrow_idle_fini(struct borrow_idle *idle)
{
    map_free(&idle->sites);
    if (idle->calls)
        memset(idle->call, 0, sizeof idle->call);
    idle->calls = 0;
    map_fini(&idle->guards);
}
