#include "simulate/simulate.h"

#include <inttypes.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "simulate/inside.h"
#include "simulate/machine.h"
#include "simulate/plan_holds.h"
#include "simulate/spin.h"
#include "store/host_table.h"
#include "store/workload_index.h"
#include "store/lowered.h"
#include "util/alloc.h"
#include "util/io_error.h"
#include "util/json.h"
#include "util/map.h"
#include "util/text.h"

struct simulation {
    struct machine_options options;
    struct machine *machine;
    struct recorder_notes notes;
    char *const *command;
    uint64_t recovery;
    bool is_unplaced;
    bool has_io_error;
};

/* ---- what the run follows from ---- */

static bool fact(struct simulation *s, const char *name, char *text, struct drd_error *e)
{
    bool ok = s->notes.fact(s->notes.recorder, name, text, e);
    free(text);
    return ok;
}

static char *seed_text(uint64_t seed)
{
    return xasprintf("%" PRIu64, seed);
}

/* It is known by what was recorded; it cannot be simulated from a seed alone, so it has none. */
static bool facts_followed(struct simulation *s, struct drd_error *e)
{
    char command[4096] = "", directory[PATH_MAX] = "";
    follow_fact(s->options.follow, "command", command, sizeof command);
    follow_fact(s->options.follow, "directory", directory, sizeof directory);
    return fact(s, "follow_seed", seed_text(s->options.seed), e) && fact(s, "command", xstrdup(command), e) &&
           fact(s, "directory", xstrdup(directory), e) && (!s->options.plan || fact(s, "plan", plan_text(s->options.plan), e));
}

static bool facts_of_model(struct simulation *s, struct drd_error *e)
{
    const uint64_t digest = map_key(s->options.model, offsetof(struct model, bare));
    return fact(s, SIMULATE_MODEL_FACT, xasprintf("%016" PRIx64, digest), e) &&
           fact(s, SIMULATE_GIVEN_FACT, plan_text(s->options.plan), e);
}

static bool facts_begin(struct simulation *s, struct drd_error *e)
{
    if (s->recovery && !fact(s, SIMULATE_RECOVERY_FACT, xasprintf("%" PRIu64, s->recovery), e))
        return false;
    if (plan_find(s->options.plan, PLAN_WORKLOAD) && !fact(s, WORKLOAD_EXPECTED_FACT, xstrdup("yes"), e))
        return false;
    if (s->options.model && s->options.plan && !facts_of_model(s, e))
        return false;
    if (s->options.follow)
        return facts_followed(s, e);
    return fact(s, "seed", seed_text(s->options.seed), e) && fact(s, "argv", jw_words_text(s->command), e) &&
           (!s->options.plan || fact(s, "plan", plan_text(s->options.plan), e));
}

/* ---- as the recorder asks for it ---- */

static bool begin(void *context, int directory, const struct recorder_notes *notes, struct drd_error *e)
{
    struct simulation *s = context;
    s->notes = *notes;
    s->options.note = notes->fault;
    s->options.note_crash = notes->crash;
    s->options.note_context = notes->recorder;
    s->machine = machine_create(&s->options, directory, e);
    return s->machine && facts_begin(s, e);
}

static bool start(void *context, pid_t pid, const char *program, const char *node, struct drd_error *e)
{
    struct simulation *s = context;
    char directory[PATH_MAX];
    (void)node;
    if (!getcwd(directory, sizeof directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "current directory");
    return machine_start(s->machine, pid, program, directory, e);
}

/* A fault after the plan's end is not needed for a failure. */
static void fact_unmet(struct simulation *s)
{
    const struct plan *p = s->options.plan;
    const struct plan_step *end = plan_find(p, PLAN_END);
    for (size_t i = 0; p && i < p->count; i++) {
        const struct plan_step *step = &p->step[i];
        const bool is_due = step->kind == PLAN_FAULT ? !end || step->at < end->at : step->kind == PLAN_SLEEP;
        if ((!step->met || step->is_idle) && (is_due || plan_names_event(step))) {
            fact(s, SIMULATE_UNMET_FACT, plan_line(step), &(struct drd_error){0});
            return;
        }
    }
}

/* How many changes of the plan at events came to nothing, where there are any: whoever asked for them must know. */
static void fact_missed(struct simulation *s)
{
    const struct plan *p = s->options.plan;
    struct drd_error e = {0};
    unsigned missed = 0;
    char text[16];
    for (size_t i = 0; p && i < p->count; i++)
        missed += !p->step[i].met && !plan_at_moment(&p->step[i]);
    snprintf(text, sizeof text, "%u", missed);
    if (missed)
        fact(s, "plan_missed", xstrdup(text), &e);
}

const char *const simulate_end_names[SIMULATE_ENDS] = {
    [SIMULATE_GOES_ON] = "",    [SIMULATE_WAITS] = "waits", [SIMULATE_SPINS] = "spins",
    [SIMULATE_UNFIT] = "unfit", [SIMULATE_FAILS] = "fails", [SIMULATE_LIMIT] = "limit",
    [SIMULATE_UNPLACED] = "unplaced", [SIMULATE_CRAWLS] = "crawls",
    [SIMULATE_BROKEN] = "broken", [SIMULATE_MEMORY] = "memory",
};

static enum simulate_end end_of(const struct simulation *s)
{
    const struct machine *m = s->machine;
    if (s->has_io_error)
        return SIMULATE_UNFIT;
    if (s->is_unplaced)
        return SIMULATE_UNPLACED;
    if (m->workload.is_broken)
        return SIMULATE_BROKEN;
    if (m->memory.is_reached && m->memory.is_planned)
        return SIMULATE_MEMORY;
    if (m->is_overdue)
        return SIMULATE_LIMIT;
    if (m->failure.exit_code)
        return m->crawls ? SIMULATE_CRAWLS : SIMULATE_UNFIT;
    if (m->waits)
        return SIMULATE_WAITS;
    return m->spins ? SIMULATE_SPINS : SIMULATE_FAILS;
}

static void fact_end(struct simulation *s, const char *text)
{
    struct drd_error more = {0};
    fact(s, "world_end", strdup(simulate_end_names[end_of(s)]), &more);
    fact(s, "world_end_text", strdup(text), &more);

    const struct machine *m = s->machine;
    if (m->polls)
        fact(s, SIMULATE_POLLS_FACT, xstrdup("yes"), &more);
    if (end_of(s) == SIMULATE_MEMORY)
        fact(s, SIMULATE_MEMORY_FACT, xasprintf("%u %" PRIu64 " %" PRIu64, m->memory.process, m->memory.allocated, m->memory.most), &more);

    /* The clock advances to the next scheduled event, which may be beyond the limit. */
    const uint64_t elapsed = m->box->now - m->beginning;
    const uint64_t limit = m->is_overdue ? m->limit : m->options.time_limit;
    fact(s, "world_end_ns", xasprintf("%" PRIu64, limit && limit < elapsed ? limit : elapsed), &more);
}

static void facts_of_time(struct simulation *s)
{
    const struct machine *m = s->machine;
    const uint64_t elapsed = m->box->now - m->beginning;
    fact(s, SIMULATE_ELAPSED_FACT, xasprintf("%" PRIu64, elapsed), &(struct drd_error){0});
    fact(s, STORE_TIMED_SLEEPS_FACT, xstrdup("yes"), &(struct drd_error){0});
    if (2 * m->box->charged > elapsed)
        fact(s, SIMULATE_CHARGED_FACT, xasprintf("%" PRIu64, m->box->charged), &(struct drd_error){0});
}

static void nodes_report(struct simulation *s)
{
    const struct machine *m = s->machine;
    for (size_t i = 0; i < m->servers.streams; i++)
        s->notes.name(s->notes.recorder, m->servers.stream[i].stream, m->node[m->servers.stream[i].node].name);
    if (m->hosts.nodes)
        fact(s, HOST_TABLE_FACT, hosts_text(m), &(struct drd_error){0});

    bool wants_faults = s->options.names_servers;
    for (int k = 0; s->options.model && k < MODEL_KINDS; k++)
        wants_faults |= s->options.model->kind[k].weight != 0;
    if (wants_faults && !m->has_struck && !inside_faults(m))
        fact(s, SIMULATE_UNSTRUCK_FACT, xstrdup("yes"), &(struct drd_error){0});
}

static bool resume(struct simulation *s, struct drd_error *e)
{
    return follow_go(s->options.follow, s->machine, e) &&
           fact(s, SIMULATE_RESUMED_FACT, xasprintf("%" PRIu64, s->machine->box->now), e);
}

static bool run(void *context, struct drd_error *e)
{
    struct simulation *s = context;
    bool ok = (!s->options.follow || resume(s, e)) && machine_run(s->machine, e);
    struct drd_error more = {0};
    s->is_unplaced = !plan_holds_check(s->machine, e);
    s->has_io_error = !io_error_check(e); /* The command may have taken DRD's error for that of its own file. */
    ok = ok && !s->is_unplaced && !s->has_io_error;
    if (!ok)
        fact_end(s, e->message);
    fact_missed(s);
    fact_unmet(s);
    facts_of_time(s);
    nodes_report(s);
    if (s->machine->effects.count)
        fact(s, DISK_EFFECTS_FACT, disk_effects_text(&s->machine->effects), &more);
    if (s->machine->project_lines)
        fact(s, SCHEDULE_LINES_FACT, xstrdup(s->machine->project_lines), &more);
    if ((s->machine->crawls || s->machine->stopped) && spin_loop(s->machine))
        fact(s, SIMULATE_LOOP_FACT, xstrdup(spin_loop(s->machine)), &more);
    if (s->machine->lowered)
        fact(s, LOWERED_FACT, s->machine->lowered, &more);
    if (inside_faults(s->machine))
        fact(s, INSIDE_FACT, xasprintf("%u", inside_faults(s->machine)), &more);
    inside_end(s->machine);
    if (s->machine->cut_short)
        fact(s, "cut_short", xstrdup("by its plan"), &more);
    for (size_t i = 0; i < s->machine->drawns; i++)
        plan_add(s->options.plan, s->machine->drawn[i], &more);
    if (s->machine->drawns && fact(s, "plan", plan_text(s->options.plan), &more))
        return ok;
    return ok && (!more.exit_code || error_set(e, DRD_EXIT_CANNOT, "%s", more.message));
}

static void stop(void *context)
{
    const struct simulation *s = context;
    if (s->machine)
        machine_stop(s->machine);
}

static int status(void *context)
{
    const struct simulation *s = context;
    return s->machine && s->machine->root ? s->machine->root->status : 0;
}

static bool shares_host(const struct recorder_options *options)
{
    char *const *environment = options->environment ? options->environment : environ;
    return text_is_any(HOSTS_VARIABLE "=" HOSTS_SHARED, (const char *const *)environment);
}

bool simulate_run(struct recorder_options *options, const struct simulate_options *simulate, struct recorder_result *result,
                  struct drd_error *e)
{
    struct simulation s = {.command = options->command, .recovery = simulate->recovery,
                           .options = {.seed = simulate->seed, .plan = simulate->plan, .model = simulate->model, .overlay = simulate->overlay,
                                       .time_limit = simulate->time_limit, .newest_file = simulate->newest_file,
                                       .patience = simulate->patience, .ends_if_crawling = simulate->ends_if_crawling, .follow = simulate->follow,
                                       .shares_host = shares_host(options), .host_trial = simulate->host_trial,
                                       .names_servers = simulate->names_servers, .ignored = options->ignored, .warn = options->warn}};
    const struct recorder_world world = {.context = &s, .begin = begin, .start = start, .run = run, .stop = stop, .starts = simulate->follow != NULL, .status = status};
    if (simulate->model && simulate->model->is_from_ready) /* The stored plan must repeat the run without the model. */
        plan_set(simulate->plan, &(struct plan_step){.kind = PLAN_WORKLOAD});
    cpu_set_t before, one;
    int processor = sched_getaffinity(0, sizeof before, &before) ? -1 : sched_getcpu();
    if (processor >= 0) { /* one thread of all runs at a time: going on to another is far cheaper on the same processor */
        CPU_ZERO(&one);
        CPU_SET(processor, &one);
        sched_setaffinity(0, sizeof one, &one);
    }
    char first[PATH_MAX] = "";
    if (simulate->overlay && options->command)
        snprintf(first, sizeof first, "%s" SIMULATE_FIRST "%s", simulate->overlay, text_base_name(*options->command));
    options->program = access(first, F_OK) ? NULL : first;
    options->world = &world;
    if (simulate->follow || simulate->overlay)
        options->files = simulate->follow ? COMMIT_FILES_RESUMED : COMMIT_FILES_REPLACED;
    plan_holds_init(&options->holds, simulate->follow ? NULL : simulate->plan);
    options->holds.find_sites = simulate->find_sites;
    if (plan_find(simulate->plan, PLAN_SETTINGS))
        options->holds.find_settings = simulate->find_settings;
    options->holds.visit_log = simulate->visit_log;
    bool ok = recorder_run(options, result, e);
    plan_holds_fini(&options->holds);
    if (processor >= 0)
        sched_setaffinity(0, sizeof before, &before);
    options->world = NULL;
    options->program = NULL;
    if (ok && s.machine->cut_short)
        result->exit_code = DRD_EXIT_TIMEOUT;
    machine_destroy(s.machine);
    return ok;
}
