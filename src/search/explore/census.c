#include "explore/census.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "program/owner.h"
#include "tracer/inspector.h"
#include "util/alloc.h"
#include "util/text.h"

#define PROCESSES_MOST 7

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
    struct inspector *in;
    struct function *function;
    size_t functions;
};

/* A function literal shares its first line with the code around it, whose visits would be counted too. */
static bool is_wanted(const struct go_program *go, const char *name, const char *file)
{
    const bool is_of_raft = strcasestr(name, "raft") || text_starts(name, "main.");
    const enum code_owner owner = program_owner(go, file, name);
    const bool is_declared = !strstr(name, "-fm") && !strstr(name, ".init") && !strstr(name, ".func") &&
                             !strstr(name, ".deferwrap") && text_ends(file, ".go");
    return is_of_raft && is_declared && (owner == CODE_PROJECT || owner == CODE_DEPENDENCY);
}

static void functions_list(struct count *c, const struct go_program *go)
{
    struct pclntab_function f;
    for (uint64_t i = 0; pclntab_function_at(&go->table, i, &f); i++) {
        unsigned line;
        const char *file = pclntab_line(&go->table, &f, f.entry, &line);
        if (file && is_wanted(go, pclntab_name(&go->table, &f), file))
            *ARRAY_ADD(c->function, c->functions) =
                (struct function){.entry = f.entry, .file = text_base_name(file), .line = line};
    }
}

static bool is_listed(const struct call_census *all, const struct census_call *call)
{
    for (const struct census_call *other = all->call; other < all->call + all->count; other++)
        if (other->is_by_leader == call->is_by_leader && !strcmp(other->place, call->place))
            return true;
    return false;
}

static void call_note(struct count *c, struct function *f)
{
    const uint64_t time = inspector_now(c->in);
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
static bool calls_count(struct count *c, uint64_t end)
{
    inspector_keep_points(c->in, 0);
    for (size_t i = 0; i < c->functions; i++)
        if (c->function[i].visits < CENSUS_OFTEN)
            inspector_point(c->in, (struct tracer_point){.address = c->function[i].entry}, i);

    while (inspector_next_hit(c->in, end)) {
        struct function *f = &c->function[inspector_hit_tag(c->in, 0)];
        call_note(c, f);
        if (f->visits == CENSUS_OFTEN)
            return true;
    }
    return false;
}

static void process_replay(struct count *c, uint64_t until)
{
    struct inspector *in = c->in;
    functions_list(c, in->go);
    inspector_read_times(in);
    const bool outlives_period = in->events && in->time[in->events - 1] > until;
    const uint64_t end = outlives_period ? inspector_event_at(in, until + 1) : in->events;
    while (c->functions && calls_count(c, end)) {
    }

    for (const struct function *f = c->function; f < c->function + c->functions; f++)
        for (size_t role = 0; role < 2; role++)
            if (f->listed[role])
                f->listed[role]->calls = f->visits < CENSUS_OFTEN ? f->calls : CENSUS_OFTEN;
}

void call_census_take(struct call_census *out, const char *path, const struct opening_finder *finder, uint64_t after,
                      uint64_t length)
{
    const uint64_t change = opening_finder_leader_change(finder, after);
    out->is_postponed = !change;
    if (!change)
        return;

    const uint64_t from = change - MIN(change - after, length / 3);
    const uint64_t until = from + length;
    RUN_SCOPED *run = run_open(path, NULL);
    if (!run) {
        return;
    }

    const uint64_t begin = store_processes_begin(run->process, run->processes);
    size_t replays = 0;
    for (const struct store_process *p = run->process; p < run->process + run->processes && replays < PROCESSES_MOST;
         p++) {
        const bool is_alive = p->start < begin + until && (!p->end || p->end > begin + from);
        const bool is_node = p->number && !p->forked && !store_process_is_helper(p);
        struct go_program *go = is_alive && is_node ? go_open(p->exe, 0) : NULL;
        if (!go)
            continue;
        go_close(go);

        const struct tracer_options options = {.process = p->number,
                                               .is_implicit = true,
                                               .allowance =
                                                   allowance_begin("the lines that ran", run->process, run->processes)};
        struct count c = {out, finder, p, from, .in = inspector_open(run, &options, NULL)};
        if (c.in && c.in->go)
            process_replay(&c, until);
        replays++;
        inspector_close(c.in);
        free(c.function);
    }
}
