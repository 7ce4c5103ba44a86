#include "explore/shrink_suspects.h"

#include <stdlib.h>
#include <string.h>

#include "promise/loss.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define RECENT (2 * SECOND) /* A fault that was repaired so shortly before the harm may still have had an effect. */

static bool is_near(uint64_t a, uint64_t b)
{
    return llabs((int64_t)(a - b)) < (int64_t)MILLISECOND;
}

static void nodes_read(struct suspects *x, const struct store_process *process, size_t count)
{
    for (const struct store_process *p = process; p < process + count; p++) {
        size_t i = 0;
        while (i < x->nodes && strcmp(x->node[i], p->node) != 0)
            i++;
        if (i == x->nodes && !store_process_is_helper(p))
            text_copy(p->node, *ARRAY_ADD(x->node, x->nodes), sizeof *x->node);
    }
}

static void loss_see(struct suspects *x, const struct loss *l, uint64_t begin)
{
    if (l->last && l->last->fault.kind)
        x->linked[x->links++] = l->last->fault.time - begin;
    if (l->harmed)
        x->linked[x->links++] = l->harmed->fault.time - begin;
    if (l->suspect)
        x->suspected = l->suspect->time - begin;
    if (l->last)
        x->harmed = l->last->ended.time - begin;
    if (l->node)
        text_copy(l->node, x->harmed_node, sizeof x->harmed_node);
}

/* An event has another number in each trial, so a power failure at an event gets that event's time. */
static void crashes_time(struct plan *plan, const struct run *run)
{
    const uint64_t begin = store_processes_begin(run->process, run->processes);
    for (struct plan_step *step = plan->step; step < plan->step + plan->count; step++) {
        const struct store_process *p = store_process_find(run->process, run->processes, step->process);
        if (step->kind != PLAN_CRASH || !p || store_process_is_helper(p) || !p->end)
            continue;
        uint64_t time = p->end;
        if (step->event < p->events)
            stream_time(run->store, p->number, step->event, &time, NULL);
        *step = (struct plan_step){.kind = PLAN_FAULT, .at = time - begin};
        step->fault = fault_of(FAULT_CRASH, p->node, NULL);
    }
}

/* A seed would choose another file and place in each trial, as the files change. */
static void damage_pin(struct plan *plan, const struct disk_effect *effect, uint64_t begin)
{
    const bool is_damage = effect->kind == DISK_FLIPPED || effect->kind == DISK_TRUNCATED;
    if (!is_damage || strlen(effect->path) >= FAULT_FILE || strpbrk(effect->path, " \t\r\n#*?[\\"))
        return;
    for (struct plan_step *step = plan->step; step < plan->step + plan->count; step++) {
        struct fault *f = &step->fault;
        if (step->kind != PLAN_FAULT || f->kind != FAULT_DAMAGE || !is_near(step->at, effect->time - begin))
            continue;
        if (!fault_has_name(f->names, effect->node) || !fault_damages_path(f, effect->path))
            continue;
        text_copy(effect->path, f->file, sizeof f->file);
        f->has_offset = true;
        f->offset = effect->from;
        *f->how = '\0';
    }
}

static void damages_pin(struct plan *plan, struct store *s, uint64_t begin)
{
    struct disk_effects all = {0};
    disk_effects_load(&all, s);
    for (size_t i = 0; i < all.count; i++)
        damage_pin(plan, &all.item[i], begin);
    disk_effects_fini(&all);
}

void suspects_read(struct suspects *x, const char *path, const struct plan *plan, const struct explore_outcome *out)
{
    struct workload_log log = {0};
    RUN_SCOPED *run = run_open(path, NULL);
    *x = (struct suspects){.plan = plan_copy(plan), .failed = out->failed ? out->failed : out->world};
    if (run && workload_log_read(&log, run, NULL)) {
        const uint64_t begin = store_processes_begin(run->process, run->processes);
        struct loss *loss = loss_read(run, &log, "");
        x->ready = log.ready ? log.ready->time - begin : 0;
        x->harmed = x->failed = log.broken ? log.broken->time - begin : x->failed;
        text_copy(log.broken ? log.broken->line.node : out->result.node, x->harmed_node, sizeof x->harmed_node);
        if (loss)
            loss_see(x, loss, begin);
        nodes_read(x, run->process, run->processes);
        crashes_time(&x->plan, run);
        damages_pin(&x->plan, run->store, begin);
        loss_free(loss);
        workload_log_fini(&log);
    }
}

void suspects_fini(struct suspects *x)
{
    plan_fini(&x->plan);
    free(x->node);
}

bool suspects_link(const struct suspects *x, const struct units *u, size_t unit)
{
    if (u->has_delays && !unit)
        return false;
    const struct plan_step *harm = &u->plan.step[u->unit[unit].fault];
    for (size_t i = 0; i < x->links; i++)
        if (is_near(x->linked[i], harm->at))
            return true;
    return false;
}

static bool lasts_until(const struct units *u, size_t unit, uint64_t time)
{
    return unit_from(u, unit) <= time && time <= unit_until(u, unit) + RECENT;
}

static double kind_weight(enum fault_kind kind)
{
    switch (kind) {
    case FAULT_OPERATE:
    case FAULT_DAMAGE: return 4;
    case FAULT_KILL:
    case FAULT_CRASH: return 2;
    case FAULT_SKEW:
    case FAULT_JUMP: return 0.5;
    default: return 1;
    }
}

double suspects_weigh(const struct suspects *x, const struct units *u, size_t unit)
{
    if (u->has_delays && !unit)
        return 1;

    const struct fault f = units_describe(u, unit);
    bool is_recent = lasts_until(u, unit, x->harmed);
    for (size_t i = 0; i < x->links; i++)
        is_recent |= lasts_until(u, unit, x->linked[i]);
    double weight = kind_weight(f.kind);
    weight *= suspects_link(x, u, unit) ? 20 : 1;
    weight *= x->suspected && is_near(x->suspected, u->plan.step[u->unit[unit].fault].at) ? 5 : 1;
    weight *= is_recent ? 3 : 1;
    weight *= fault_has_name(f.names, x->harmed_node) ? 2 : 1;
    weight *= unit_from(u, unit) > x->harmed ? 0.3 : 1;
    return weight;
}
