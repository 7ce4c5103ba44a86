#include "probe/session.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "replay/mapped.h"
#include "replay/recorded_by.h"
#include "trace/slow.h"
#include "tracer/queue.h"
#include "util/alloc.h"
#include "util/text.h"

#define CALL_SIZE 5
#define KEPT_MOST 4096 /* bytes of an argument that is kept until the return */

struct point {
    struct site *site; /* NULL: a return address */
    bool is_after;
    void *cookie; /* NULL: a return address */
    bool is_removed;
};

/* A call whose return is awaited. Go moves stacks, so its depth is counted from the top of the stack. */
struct call {
    struct call *next; /* of the same task, the innermost first */
    struct point point;
    uint64_t returns_to, depth;
    uint64_t stack[2]; /* the goroutine's, at the call */
    struct kept_value argument[];
};

struct session {
    const struct probe_run *run;
    const struct session_client *client;
    struct tracer *tracer;
    struct program *program;
    uint64_t program_key;
    struct map barren; /* programs without sites, by barren_key */
    uint64_t done, total;

    struct point *point;
    struct tracer_point *place; /* of each point */
    size_t points, places;
    bool has_changed;
    struct point *unloaded; /* Their code is not mapped yet. */
    size_t unloaded_points;
    uint64_t loaded; /* ld.so calls this address after it has mapped a library; 0: no point waits */
    uint64_t from, until;
    struct map returns;  /* addresses that have a point: 1 + the number of calls that will return there */
    struct map added;    /* the struct tracer_visit of the call that has added such a point */
    struct map calls;    /* by task */
    session_skips skips; /* NULL: no hit is skipped */
    struct map plain;    /* meanwhile: the addresses of the sites that may be */
    struct visit_counter visits;
    struct reader reader;
};

void kept_value_set(struct kept_value *k, struct reader *r, struct value v)
{
    uint8_t *bytes = v.type && v.type->size <= KEPT_MOST && !v.is_local ? xcalloc(v.type->size + 1, 1) : NULL;
    if (bytes && !value_copy(r, v, 0, bytes, v.type->size)) {
        free(bytes);
        bytes = NULL;
    }
    free(k->bytes);
    *k = (struct kept_value){v.type, bytes};
}

static void point_add(struct session *s, struct point point, struct tracer_point place)
{
    *ARRAY_ADD(s->point, s->points) = point;
    *ARRAY_ADD(s->place, s->places) = place;
    s->has_changed = true;
}

void session_await_libraries(struct session *s)
{
    struct sites found = {0};
    symbols_resolve_libc(s->program, "_dl_debug_state", &found);
    s->loaded = found.count ? found.site->address : 0;
    if (s->loaded)
        point_add(s, (struct point){0}, (struct tracer_point){.address = s->loaded});
    sites_fini(&found);
}

void session_add(struct session *s, struct site *site, bool is_after, void *cookie)
{
    uint8_t byte;
    if (s->loaded && !tracer_read(s->tracer, site->address, &byte, 1)) {
        *ARRAY_ADD(s->unloaded, s->unloaded_points) = (struct point){site, is_after, .cookie = cookie};
        return;
    }
    point_add(s, (struct point){site, is_after, .cookie = cookie}, (struct tracer_point){.address = site->address});
}

void session_add_all(struct session *s, const struct sites *sites, bool is_after, void *cookie)
{
    for (size_t i = 0; i < sites->count; i++)
        session_add(s, &sites->site[i], is_after, cookie);
}

static void unloaded_retry(struct session *s)
{
    struct point *point = s->unloaded;
    const size_t count = s->unloaded_points;
    s->unloaded = NULL;
    s->unloaded_points = 0;
    for (size_t i = 0; i < count; i++)
        session_add(s, point[i].site, point[i].is_after, point[i].cookie);
    free(point);
}

void session_remove(struct session *s, session_filter is_removed, void *context)
{
    for (struct point *p = s->point; p < s->point + s->points; p++) {
        p->is_removed |= p->cookie && is_removed(context, p->site, p->cookie);
        s->has_changed |= p->is_removed;
    }
}

void session_from(struct session *s, uint64_t event)
{
    s->from = event;
}

void session_until(struct session *s, uint64_t event)
{
    s->until = event;
}

void session_mute_until(struct session *s, void *cookie, uint64_t event)
{
    for (size_t i = 0; i < s->points; i++) {
        if (s->point[i].cookie == cookie)
            tracer_mute_until(s->tracer, s->place[i].address, event);
    }
}

/* ---- variables ---- */

static bool variable_get(struct hit *h, size_t i, struct reader *r, struct value *out)
{
    const struct variable *v = &h->site->variable[i];
    if (!h->call || v->is_result || v->is_global)
        return variable_read(h->site, v, h->machine.stop ? &h->machine : NULL, r, out);
    *out = (struct value){h->call->argument[i].type, .bytes = h->call->argument[i].bytes};
    return out->bytes || reader_fails(r, PROBLEM_OPTIMIZED, NULL);
}

static size_t variable_index(const struct hit *h, const char *name)
{
    for (size_t i = h->site ? h->site->variables : 0; i-- > 0;) {
        const struct variable *v = &h->site->variable[i];
        if ((h->is_after || !v->is_result) && text_is(v->name, name))
            return i;
    }
    return SIZE_MAX;
}

bool hit_find(void *hit, struct reader *r, const char *name, struct value *out)
{
    struct hit *h = hit;
    size_t i = variable_index(h, name);
    if (i != SIZE_MAX)
        return variable_get(h, i, r, out);

    uint64_t offset;
    const size_t self = variable_index(h, "this");
    if (self != SIZE_MAX && type_field_find(type_ready(h->site->variable[self].type)->element, name, &offset))
        return variable_get(h, self, r, out) && value_field(r, *out, name, out);
    /* Globals are looked up once, by the dry run that precedes the replay. */
    if (h->site && !h->machine.stop && dwarf_global_find(h->program, h->site, name))
        return variable_get(h, h->site->variables - 1, r, out);
    r->problem_name = name;
    return reader_fails(r, PROBLEM_NAME, NULL);
}

/* ---- calls and returns ---- */

static void call_free(struct call *c)
{
    for (size_t i = 0; i < c->point.site->variables; i++)
        free(c->argument[i].bytes);
    free(c);
}

static size_t points_at(const struct session *s, uint64_t address, const void *cookie)
{
    size_t count = 0;
    for (size_t i = 0; i < s->points; i++)
        count += s->place[i].address == address && (!cookie || s->point[i].cookie == cookie);
    return count;
}

static bool is_awaited(const struct session *s, uint64_t address)
{
    return (uintptr_t)map_get(&s->returns, address) > 1;
}

/* Other paths may lead to a return address, and far more often. But a skipped call may have changed something, and its
 * return is the first chance to see that. */
static void return_arm(struct session *s, uint64_t address)
{
    if (!s->client->counts_visits)
        tracer_mute(s->tracer, address, !is_awaited(s, address) && !s->skips);
    if (s->skips)
        tracer_queue_set(s->tracer, address, !is_awaited(s, address) && points_at(s, address, NULL) == 1);
}

static void returns_count(struct session *s, uint64_t address, int change)
{
    if (!address)
        return;
    const uintptr_t stored = (uintptr_t)map_get(&s->returns, address);
    const uintptr_t awaited = (stored ? stored - 1 : 0) + (uintptr_t)change;
    map_put(&s->returns, address, (void *)(1 + awaited));
    if (!stored)
        point_add(s, (struct point){0}, (struct tracer_point){.address = address});
    else
        return_arm(s, address);
}

static void calls_set(struct session *s, uint64_t task, struct call *first)
{
    if (first)
        map_put(&s->calls, task, first);
    else
        map_remove(&s->calls, task);
}

static uint64_t depth_of(struct hit *h, uint64_t base, uint64_t stack[2])
{
    if (!h->program->go || !reader_read(h->reader, h->task, stack, 2 * sizeof *stack))
        stack[0] = stack[1] = 0;
    return stack[1] - base;
}

/* Calls that are deeper than the current one were left by a panic or an exception. */
static struct call *calls_unwind(struct session *s, uint64_t task, uint64_t depth)
{
    struct call *c = map_get(&s->calls, task);
    while (c && c->depth > depth) {
        struct call *next = c->next;
        returns_count(s, c->returns_to, -1);
        call_free(c);
        c = next;
    }
    calls_set(s, task, c);
    return c;
}

static void call_push(struct session *s, struct call *c, uint64_t task, const struct hit *h)
{
    c->next = calls_unwind(s, task, c->depth);
    calls_set(s, task, c);
    if (s->client->counts_visits && !map_get(&s->returns, c->returns_to) && !points_at(s, c->returns_to, NULL))
        map_put(&s->added, c->returns_to, xmemdup(&h->visit, sizeof h->visit));
    returns_count(s, c->returns_to, 1);
}

/* After a return, the caller's next call overwrites the return address. */
bool session_await_return(struct hit *h, uint32_t thread, struct site *site, void *cookie, uint64_t base)
{
    struct session *s = h->session;
    uint64_t returns_to;
    assert(!h->program->go);
    const bool is_outside = h->site ? base > h->machine.base : base >= h->machine.stop->registers.value[RSP];
    if (thread == h->thread && !is_outside)
        return false;
    if (!reader_word(h->reader, base - 8, &returns_to) || !map_get(&s->returns, returns_to))
        return false;

    struct call *c = xcalloc(1, sizeof *c + site->variables * sizeof *c->argument);
    c->point = (struct point){site, true, .cookie = cookie};
    c->depth = depth_of(h, base, c->stack);
    c->returns_to = returns_to;
    call_push(s, c, thread + 1, h);
    return true;
}

static void call_begin(struct session *s, struct point point, struct hit *h)
{
    struct call *c = xcalloc(1, sizeof *c + point.site->variables * sizeof *c->argument);
    c->point = point;
    c->depth = depth_of(h, h->machine.base, c->stack);
    c->returns_to = point.site->address + CALL_SIZE;
    if (!point.site->is_call && !reader_word(h->reader, h->machine.base - 8, &c->returns_to))
        c->returns_to = 0;
    for (size_t i = 0; i < point.site->variables; i++) {
        struct value v;
        const struct variable *variable = &point.site->variable[i];
        if (!variable->is_result && !variable->is_global && variable_get(h, i, h->reader, &v))
            kept_value_set(&c->argument[i], h->reader, v);
    }
    call_push(s, c, h->task, h);
}

/* An argument that pointed into the old stack must point into the new one. */
static void arguments_move(struct call *c, uint64_t top)
{
    for (size_t i = 0; top != c->stack[1] && i < c->point.site->variables; i++) {
        const struct kept_value *k = &c->argument[i];
        for (uint64_t at = 0, word; k->bytes && k->type->kind > TYPE_FLOAT && at + 8 <= k->type->size; at += 8) {
            memcpy(&word, k->bytes + at, 8);
            word += word >= c->stack[0] && word < c->stack[1] ? top - c->stack[1] : 0;
            memcpy(k->bytes + at, &word, 8);
        }
    }
}

static enum session_next call_end(struct session *s, struct hit *h, struct drd_error *e)
{
    uint64_t stack[2];
    const uint64_t *registers = h->machine.stop->registers.value;
    enum session_next next = SESSION_GO_ON;
    if (!map_get(&s->calls, h->task))
        return next;
    const uint64_t depth = depth_of(h, registers[RSP], stack);
    struct call *c;
    while (!next && (c = calls_unwind(s, h->task, depth)) && c->depth == depth && c->returns_to == registers[RIP]) {
        struct hit after = *h;
        calls_set(s, h->task, c->next);
        arguments_move(c, stack[1]);
        after.site = c->point.site;
        after.is_after = true;
        after.call = c;
        const struct tracer_visit *first_call = map_get(&s->added, c->returns_to);
        if (first_call && first_call->event == h->visit.event) {
            after.since_call = (struct relative_visit){first_call->pc, first_call->number, h->visit.number};
            after.visit.number = 0;
        }
        after.machine.base = registers[RSP];
        next = s->client->hit(s->client->context, c->point.cookie, &after, e);
        returns_count(s, c->returns_to, -1);
        call_free(c);
    }
    return next;
}

/* ---- skipped hits ---- */

static void returns_arm(struct session *s)
{
    for (size_t i = 0; i < s->returns.capacity; i++) {
        if (s->returns.slot[i].value)
            return_arm(s, s->returns.slot[i].key);
    }
}

void session_skip_begin(struct session *s, void *cookie, const struct map *addresses, session_skips skips)
{
    assert(!s->skips && !s->plain.count);
    s->skips = skips;
    for (size_t i = 0; i < addresses->capacity; i++) {
        const uint64_t address = addresses->slot[i].key;
        if (!addresses->slot[i].value || points_at(s, address, cookie) != points_at(s, address, NULL))
            continue;
        map_put(&s->plain, address, s);
        tracer_queue_set(s->tracer, address, true);
    }
    returns_arm(s);
}

void session_skip_end(struct session *s)
{
    tracer_queue_while(s->tracer, NULL, 0);
    for (size_t i = 0; i < s->plain.capacity; i++) {
        if (s->plain.slot[i].value)
            tracer_queue_set(s->tracer, s->plain.slot[i].key, false);
    }
    map_fini(&s->plain);
    s->skips = NULL;
    returns_arm(s);
}

static void hit_site_set(struct hit *h, struct site *site)
{
    const uint64_t *registers = h->machine.stop->registers.value;
    h->site = site;
    if (site)
        h->machine.base =
            site->base_register < REPLAY_REGISTERS ? registers[site->base_register] + (uint64_t)site->base_offset : 0;
}

static bool is_skipped(struct session *s, struct hit hit)
{
    struct hit *h = &hit;
    const struct tracer_stop *stop = h->machine.stop;
    for (size_t i = 0; i < stop->hits && !h->site; i++)
        hit_site_set(h, s->point[stop->hit[i]].site);
    const uint64_t address = stop->registers.value[RIP];
    const bool is_idle_return = stop->hits == 1 && map_get(&s->returns, address) && !is_awaited(s, address);
    return s->skips(s->client->context, h, is_idle_return || map_get(&s->plain, address));
}

/* ---- processes ---- */

static enum session_next stop_handle(struct session *s, const struct store_process *p, const struct tracer_stop *stop,
                                     struct drd_error *e)
{
    const uint64_t *registers = stop->registers.value;
    const bool has_goroutines = s->program->go && s->program->go->table.version >= PCLNTAB_1_18;
    struct hit h = {s,
                    p,
                    stop->event < p->events ? stop->event : p->events - 1,
                    stop->thread,
                    has_goroutines ? registers[R14] : stop->thread + 1,
                    &s->reader,
                    s->program,
                    .machine = {s->tracer, stop, 0}};
    reader_reset(&s->reader);
    if (registers[RIP] == s->loaded)
        unloaded_retry(s);
    if (s->client->counts_visits)
        h.visit = visit_count(&s->visits, (struct tracer_point){.address = registers[RIP]}, stop);
    if (s->skips && is_skipped(s, h))
        return SESSION_GO_ON;
    enum session_next next = map_get(&s->returns, registers[RIP]) ? call_end(s, &h, e) : SESSION_GO_ON;
    for (size_t i = 0; !next && i < stop->hits; i++) {
        const struct point point = s->point[stop->hit[i]];
        hit_site_set(&h, point.site);
        if (point.is_after)
            call_begin(s, point, &h);
        else if (point.cookie)
            next = s->client->hit(s->client->context, point.cookie, &h, e);
    }
    return next;
}

static bool points_update(struct session *s, struct drd_error *e)
{
    if (!s->has_changed)
        return true;

    size_t kept = 0;
    for (size_t i = 0; i < s->points; i++) {
        s->point[kept] = s->point[i];
        s->place[kept] = s->place[i];
        kept += !s->point[i].is_removed;
    }
    s->points = s->places = kept;
    s->has_changed = false;
    return tracer_set_points(s->tracer, s->place, s->points, e);
}

static bool trace(struct session *s, const struct store_process *p, struct drd_error *e)
{
    if (s->from && !tracer_goto(s->tracer, s->from, e))
        return false;
    for (enum session_next next = SESSION_GO_ON;;) {
        if (!points_update(s, e))
            return false;
        const struct tracer_stop *stop = tracer_continue(s->tracer, s->until, e);
        if (!stop)
            return false;
        if (stop->reason == TRACER_DIVERGED)
            return error_set(e, DRD_EXIT_CANNOT, "the replay diverged at event %llu: %s",
                             (unsigned long long)(p->event_base + stop->event), stop->what);
        if (stop->reason != TRACER_HIT)
            return true;
        next = stop_handle(s, p, stop, e);
        if (next)
            return next == SESSION_LEAVE;
    }
}

static void progress_pass(void *context, uint64_t events)
{
    const struct session *s = context;
    if (s->run->progress)
        s->run->progress(s->done + events, s->total);
}

/* The nodes of a cluster mostly have one program at the same addresses. */
static void program_choose(struct session *s)
{
    const struct tracer_object *file;
    const size_t count = tracer_objects(s->tracer, &file);
    uint64_t key = 1;
    for (size_t i = 0; i < count; i++)
        key = key * 31 + map_key(file[i].path, strlen(file[i].path)) + file[i].base + build_id_key(&file[i].id);
    if (key != s->program_key) {
        program_close(s->program);
        s->program = program_open(file, count);
    }
    s->program_key = key;
    s->program->file = file;
}

static void process_forget(struct session *s)
{
    for (size_t i = 0; i < s->calls.capacity; i++) {
        for (struct call *c = s->calls.slot[i].value, *next; c; c = next) {
            next = c->next;
            call_free(c);
        }
    }
    map_fini(&s->calls);
    map_fini(&s->returns);
    map_free(&s->added);
    map_fini(&s->plain);
    s->skips = NULL;
    map_fini(&s->visits.hits);
    reader_reset(&s->reader);
    free(s->point);
    free(s->place);
    s->point = NULL;
    s->place = NULL;
    free(s->unloaded);
    s->unloaded = NULL;
    s->points = s->places = s->unloaded_points = s->loaded = 0;
}

static bool process_begin(struct session *s, const struct store_process *p, struct drd_error *e)
{
    program_choose(s);
    s->reader = (struct reader){&s->program->types, tracer_reader, s->tracer, .store = s->run->store};
    s->from = 0;
    s->until = TRACER_NO_EVENT;
    return s->client->begin(s->client->context, s, s->program, p, e);
}

struct session *session_enter(const struct probe_run *run, const struct session_client *client, struct tracer *t)
{
    struct session *s = xcalloc(1, sizeof *s);
    s->run = run;
    s->client = client;
    s->tracer = t;
    const bool has_sites = process_begin(s, run->process, NULL) && s->points;
    s->reader.is_in_process = true;
    return has_sites && points_update(s, NULL) ? s : NULL;
}

enum session_next session_step(struct session *s, const struct tracer_stop *stop)
{
    const enum session_next next = stop_handle(s, s->run->process, stop, NULL);
    return next != SESSION_GO_ON || points_update(s, NULL) ? next : SESSION_FAIL;
}

static struct tracer *process_open(struct session *s, const struct store_process *p, struct drd_error *e)
{
    const struct session_client *c = s->client;
    struct tracer_options options = {p->number, s->run->is_implicit, .progress = progress_pass, .context = s};
    options.uses_hooks = !c->avoids_hooks;
    options.stops_often = c->avoids_hooks;
    if (c->question)
        options.allowance = allowance_begin(c->question, s->run->process, s->run->processes);
    return tracer_open(run_of(s->run->store, NULL), &options, e);
}

/* Leaves s->tracer NULL if the process needs no more work. */
static bool process_offer(struct session *s, const struct store_process *p, struct drd_error *e)
{
    struct drd_error why = {0};
    const enum session_offer offer = s->client->offer(s->client->context, s->tracer, p, &why);
    if (offer == OFFER_DECLINED)
        return true;

    tracer_close(s->tracer);
    s->tracer = NULL;
    if (why.exit_code) {
        error_wrap(&why, "%s", p->node);
        return error_copy(e, &why);
    }
    if (offer == OFFER_SPOILED)
        s->tracer = process_open(s, p, e);
    return offer == OFFER_DONE || s->tracer;
}

static void file_key_add(void *key, const char *path, uint64_t base, const struct build_id *id)
{
    (void)base;
    (void)id;
    *(uint64_t *)key = map_pair_key(*(uint64_t *)key, map_text_key(path));
}

/* A server that refuses its options exits before it loads the module with its Raft. */
static uint64_t barren_key(const struct session *s, const struct store_process *p)
{
    const struct store_process *loader = p;
    while (loader && loader->forked && loader->parent < loader->number)
        loader = store_process_find(s->run->process, s->run->processes, loader->parent);
    uint64_t key = map_text_key(p->exe);
    mapped_of_process(s->run->store, loader ?: p, file_key_add, file_key_add, &key);
    return key;
}

static bool process_probe(struct session *s, const struct store_process *p, struct drd_error *e)
{
    const bool is_drd = !p->number || recorded_by_lost_command(s->run->store, p); /* Process 0 holds the faults. */
    if (is_drd || !p->events || (s->barren.count && map_get(&s->barren, barren_key(s, p))))
        return true;
    s->tracer = process_open(s, p, e);
    if (!s->tracer || (s->client->offer && !process_offer(s, p, e)))
        return false;
    if (!s->tracer)
        return true;

    bool is_done = process_begin(s, p, e);
    s->reader.is_uncached = slow_is_chosen(getenv(SLOW_VARIABLE), "reads");
    if (is_done && !s->points)
        map_put(&s->barren, barren_key(s, p), s);
    else if (is_done && !trace(s, p, e))
        is_done = error_wrap(e, "%s", p->node);
    process_forget(s);
    s->client->end(s->client->context);
    tracer_close(s->tracer);
    return is_done;
}

bool session_run(const struct probe_run *run, const bool *wanted, const struct session_client *client,
                 struct drd_error *e)
{
#ifndef __x86_64__
    if (run)
        return error_set(e, DRD_EXIT_CANNOT, "probes work only on x86-64");
#endif
    struct session *s = xcalloc(1, sizeof *s);
    bool is_done = true;
    s->run = run;
    s->client = client;
    for (size_t i = 0; i < run->processes; i++)
        s->total += wanted[i] ? run->process[i].events : 0;
    for (size_t i = 0; is_done && i < run->processes; i++) {
        is_done = !wanted[i] || process_probe(s, &run->process[i], e);
        s->done += wanted[i] ? run->process[i].events : 0;
    }
    program_close(s->program);
    map_fini(&s->barren);
    free(s);
    return is_done;
}

bool session_run_one(const struct probe_run *run, const struct store_process *process,
                     const struct session_client *client, struct drd_error *e)
{
    assert(process >= run->process && process < run->process + run->processes);
    bool *wanted = xcalloc(run->processes, sizeof *wanted);
    wanted[process - run->process] = true;
    const bool is_done = session_run(run, wanted, client, e);
    free(wanted);
    return is_done;
}
