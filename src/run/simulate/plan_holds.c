#include "simulate/plan_holds.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "program/hold_lines.h"
#include "simulate/machine.h"
#include "simulate/steps.h"
#include "simulate/user.h"
#include "store/lowered.h"
#include "trace/java.h"
#include "util/alloc.h"

#define FEW_SLEEPS 3

void plan_holds_init(struct schedule_options *options, const struct plan *plan)
{
    struct schedule_hold *hold = NULL;
    struct schedule_sleep *sleep = NULL;
    *options = (struct schedule_options){
        .list_lines = hold_lines_write, .has_inside = plan_has_inside(plan), .has_paths = plan_has_paths(plan)};
    for (size_t i = 0; plan && i < plan->count; i++) {
        const struct plan_step *s = &plan->step[i];
        switch (s->kind) {
        case PLAN_HOLD: *ARRAY_ADD(hold, options->holds) = s->hold; break;
        case PLAN_SLEEP: *ARRAY_ADD(sleep, options->sleeps) = s->sleep; break;
        case PLAN_LINES: options->has_all_lines = true; break;
        case PLAN_LOOPS: options->has_timed_loops = true; break;
        case PLAN_HOLDS:
            options->kind = s->holds;
            options->seed = (uint64_t)s->value;
            break;
        case PLAN_INSIDE:
            options->has_inside_seed = true;
            options->inside_seed = (uint64_t)s->value;
            break;
        case PLAN_DELAYS:
            options->has_delays = true;
            options->delay_seed = (uint64_t)s->value;
            break;
        default: break;
        }
    }

    options->hold = hold;
    options->sleep = sleep;
    if (hold)
        options->kind = SCHEDULE_ONLY_LISTED;
    const bool needs_points = sleep || options->has_inside || options->has_delays || options->has_timed_loops ||
                              plan_find(plan, PLAN_SETTINGS);
    if (options->kind == SCHEDULE_NONE && needs_points)
        options->kind = SCHEDULE_ONLY_SLEEPS;
}

void plan_holds_fini(struct schedule_options *options)
{
    free((void *)(uintptr_t)options->hold);
    free((void *)(uintptr_t)options->sleep);
    *options = (struct schedule_options){0};
}

struct schedule *plan_holds_map(int spool)
{
    const int fd = openat(spool, &SCHEDULE_FILE[1], O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return NULL;
    void *shared = mmap(NULL, sizeof(struct schedule), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    return shared == MAP_FAILED ? NULL : shared;
}

/* Returns the first step whose line no program had, or NULL. A hold may also name a call, which needs no line. */
static const struct plan_step *states_apply(struct machine *m, const struct schedule *shared)
{
    const struct plan *plan = m->options.plan;
    const struct plan_step *unplaced = NULL;
    size_t holds = 0;
    size_t sleeps = 0;
    for (struct plan_step *s = plan->step; s < plan->step + plan->count; s++) {
        if (s->kind != PLAN_HOLD && s->kind != PLAN_SLEEP)
            continue;

        const uint8_t state = s->kind == PLAN_HOLD ? shared->hold_state[holds++] : shared->sleep_state[sleeps++];
        if (s->kind == PLAN_SLEEP)
            s->met = state == SCHEDULE_HAPPENED;
        if (state == SCHEDULE_UNPLACED && java_is_place(s->words)) /* Classes are loaded on demand. */
            step_warn(m, s, "no loaded class has that line");
        else if (state == SCHEDULE_UNPLACED && strchr(s->words, ':'))
            unplaced = unplaced ? unplaced : s;
        else if (!s->met)
            step_warn(m, s, state == SCHEDULE_UNSEEN ? "there was no such process" : "that visit never came");
    }
    return unplaced;
}

bool plan_holds_check(struct machine *m, struct drd_error *e)
{
    struct schedule *shared = m->options.plan ? plan_holds_map(m->directory) : NULL;
    if (!shared)
        return true;
    const struct plan_step *unplaced = states_apply(m, shared);
    if (shared->has_delays || shared->kind == SCHEDULE_SHORT || shared->kind == SCHEDULE_LONG)
        m->project_lines = shared->has_project_lines ? "some" : "none";
    m->lowered = lowered_fact(shared->lowering, LOWERING_PROGRAMS);
    munmap(shared, sizeof *shared);

    const bool has_ended_early = m->cut_short || m->stopped || m->failure.exit_code; /* Its program may be missing. */
    if (!unplaced || has_ended_early)
        return true;
    *e = (struct drd_error){0};
    return error_set(e, DRD_EXIT_CANNOT,
                     "plan: cannot delay a thread at %s: no program has code at that line; "
                     "%scheck the line, and build C, C++ and Rust with -g",
                     unplaced->words,
                     strchr(unplaced->words, '/') ? "give a folder only if two files share the name, " : "");
}

bool plan_step_is_java_sleep(const struct plan_step *s)
{
    return s->kind == PLAN_SLEEP && !s->sleep.is_timer && !s->sleep.fault.kind && java_is_place(s->words);
}

bool plan_is_few_java_sleeps(const struct plan *p)
{
    const size_t sleeps = plan_count(p, plan_step_is_java_sleep);
    const bool has_seed = plan_find(p, PLAN_DELAYS) || plan_find(p, PLAN_HOLDS) || plan_has_inside(p);
    return sleeps && sleeps <= FEW_SLEEPS && sleeps == plan_delays(p) && !has_seed && !plan_has_faults(p);
}

long plan_holds_answer_java(struct machine *m, struct task *t)
{
    struct java_request request;
    if (!user_get(m, t, &request, t->arg[3], sizeof request))
        return -EFAULT;
    if (request.operation == JAVA_TRIAL) {
        chance_restart(m, (uint64_t)request.value);
        return 0;
    }

    const uint64_t seed = m->random ? (uint64_t)m->random->value : m->seed;
    if (request.operation != JAVA_SEED || t->arg[2] != sizeof seed)
        return -EINVAL;
    return user_put(m, t, t->arg[1], &seed, sizeof seed) ? 0 : -EFAULT;
}
