#include "explore/census.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "program/go.h"
#include "tracer/tracer.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/text.h"

#define PROCESSES_MOST 7
#define SECONDS_MOST 60 /* for one replay */

struct function {
    uint64_t entry;
    const char *file;
    unsigned line;
    uint32_t visits, calls;
    struct census_call *listed[2]; /* by `is_by_leader` */
};

/* The replay of one process. */
struct count {
    struct call_census *out;
    const struct opening_finder *finder;
    const struct store_process *process;
    uint64_t from;
    uint64_t *time; /* of each event up to the end of the period, since the run began */
    size_t events;
    struct function *function;
    size_t functions;
};

/* A function literal shares its first line with the code around it, whose visits would be counted too. */
static bool is_wanted(const char *name, const char *file)
{
    const bool is_of_raft = strcasestr(name, "raft") || !strncmp(name, "main.", strlen("main."));
    const bool is_generated = strstr(name, "wrap") || strstr(name, "-fm") || strstr(name, ".init") ||
                              strstr(name, ".func") || strstr(file, ".pb.go") || !strstr(file, ".go");
    return is_of_raft && !is_generated && go_library(name) == GO_PROGRAM;
}

static void functions_list(struct count *c, const struct go_program *go, uint64_t base)
{
    struct pclntab_function f;
    for (uint64_t i = 0; pclntab_function_at(&go->table, i, &f); i++) {
        unsigned line;
        const char *file = pclntab_line(&go->table, &f, f.entry, &line);
        if (file && is_wanted(pclntab_name(&go->table, &f), file))
            *ARRAY_ADD(c->function, c->functions) =
                (struct function){.entry = base + f.entry, .file = text_base_name(file), .line = line};
    }
}

static void times_read(struct count *c, struct store *s, uint64_t begin, uint64_t until)
{
    struct trace_event event;
    struct stream *st = stream_open(s, c->process->number, NULL);
    while (st && stream_next(st, &event, NULL) > 0 && event.time <= begin + until)
        *ARRAY_ADD(c->time, c->events) = event.time > begin ? event.time - begin : 0;
    stream_close(st);
}

static bool is_listed(const struct call_census *all, const struct census_call *call)
{
    for (const struct census_call *other = all->call; other < all->call + all->count; other++)
        if (other->is_by_leader == call->is_by_leader && !strcmp(other->place, call->place))
            return true;
    return false;
}

static void call_note(struct count *c, struct function *f, uint64_t event)
{
    const uint64_t time = event && event <= c->events ? c->time[event - 1] : 0;
    const char *leader = opening_finder_leader(c->finder, time);
    f->visits++;
    if (time < c->from || !leader)
        return;

    f->calls++;
    struct census_call call = {.process = c->process->number, .visit = f->visits, .time = time};
    call.is_by_leader = !strcmp(leader, c->process->node);
    snprintf(call.place, sizeof call.place, "%s:%u", f->file, f->line);
    text_copy(leader, call.leader, sizeof call.leader);
    if (c->out->count == CENSUS_CALLS || is_listed(c->out, &call))
        return;
    f->listed[call.is_by_leader] = &c->out->call[c->out->count];
    c->out->call[c->out->count++] = call;
}

/* Runs until a function is given up. False at the end of the period. */
static bool calls_count(struct count *c, struct tracer *t)
{
    struct tracer_point *point = xcalloc(c->functions, sizeof *point);
    size_t *armed = xcalloc(c->functions, sizeof *armed);
    size_t points = 0;
    for (size_t i = 0; i < c->functions; i++) {
        if (c->function[i].visits < CENSUS_OFTEN) {
            armed[points] = i;
            point[points++].address = c->function[i].entry;
        }
    }

    bool goes_on = tracer_set_points(t, point, points, NULL);
    for (bool is_same = true; goes_on && is_same;) {
        const struct tracer_stop *stop = tracer_continue(t, c->events, NULL);
        goes_on = stop && stop->reason == TRACER_HIT;
        if (!goes_on)
            break;
        struct function *f = &c->function[armed[stop->hit[0]]];
        call_note(c, f, stop->event);
        is_same = f->visits < CENSUS_OFTEN;
    }
    free(armed);
    free(point);
    return goes_on;
}

static void process_replay(struct count *c, struct store *s, const struct store_process *all, size_t count,
                           const struct go_program *go)
{
    const struct tracer_options options = {.process = c->process->number, .is_implicit = true, .longest = SECONDS_MOST};
    struct tracer *t = tracer_open(s, all, count, &options, NULL);
    const struct tracer_object *program;
    if (t && tracer_objects(t, &program))
        functions_list(c, go, program->base);
    while (c->functions && calls_count(c, t)) {
    }
    tracer_close(t);

    for (const struct function *f = c->function; f < c->function + c->functions; f++)
        for (size_t role = 0; role < 2; role++)
            if (f->listed[role])
                f->listed[role]->calls = f->visits < CENSUS_OFTEN ? f->calls : CENSUS_OFTEN;
}

void call_census_take(struct call_census *out, const char *path, const struct opening_finder *finder, uint64_t from,
                      uint64_t until)
{
    struct store_process *all = NULL;
    size_t count = 0;
    struct store *s = store_open(path, STORE_READ, NULL);
    if (!s || !store_processes(s, &all, &count, NULL)) {
        store_close(s);
        return;
    }

    const uint64_t begin = store_processes_begin(all, count);
    size_t replays = 0;
    for (const struct store_process *p = all; p < all + count && replays < PROCESSES_MOST; p++) {
        const bool is_alive = p->start < begin + until && (!p->end || p->end > begin + from);
        const bool is_node = p->number && !p->forked && !store_process_is_helper(p);
        struct go_program *go = is_alive && is_node ? go_open(p->exe, 0) : NULL;
        if (!go)
            continue;

        struct count c = {out, finder, p, .from = from};
        times_read(&c, s, begin, until);
        process_replay(&c, s, all, count, go);
        replays++;
        free(c.time);
        free(c.function);
        go_close(go);
    }
    store_processes_free(all, count);
    store_close(s);
}
