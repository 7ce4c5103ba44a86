#include "explore/shrink_units.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "explore/shrinker.h"
#include "util/alloc.h"
#include "util/text.h"

#define NO_STEP SIZE_MAX

static bool takes_down(const struct fault *f)
{
    return f->kind == FAULT_KILL || f->kind == FAULT_CRASH;
}

static struct fault on_one_node(struct fault f, const char *name)
{
    snprintf(f.names, sizeof f.names, "%s", name);
    f.nodes = 1;
    return f;
}

/* Steps at the same time keep their order. */
static void step_insert(struct plan *p, const struct plan_step *step)
{
    plan_append(p, step);
    size_t at = p->count - 1;
    for (; at && p->step[at - 1].kind == PLAN_FAULT && p->step[at - 1].at > step->at; at--)
        p->step[at] = p->step[at - 1];
    p->step[at] = *step;
}

/* Returns the other steps, and then the faults in order of time. `restart n1 n2` becomes two steps, because the
 * simulator would refuse it as a whole in a trial that leaves n1 running. */
static struct plan plan_normalize(const struct plan *plan)
{
    struct plan out = plan_without(plan, step_is_fault);
    for (const struct plan_step *step = plan->step; step < plan->step + plan->count; step++) {
        if (!step_is_fault(step))
            continue;
        if (step->fault.kind != FAULT_RESTART && step->fault.kind != FAULT_RESUME) {
            step_insert(&out, step);
            continue;
        }
        struct plan_step part = *step;
        char name[FAULT_NAME];
        for (const char *rest = step->fault.names; fault_next_name(&rest, name, sizeof name);) {
            part.fault = on_one_node(step->fault, name);
            step_insert(&out, &part);
        }
    }
    return out;
}

static size_t repair_find(const struct plan *p, size_t after, const struct fault *begin)
{
    for (size_t i = after + 1; i < p->count; i++) {
        const struct fault *end = &p->step[i].fault;
        const bool is_reset = !begin->nodes && end->kind == begin->kind && fault_is_repair(end);
        if (is_reset || shrink_undoes(end, begin))
            return i;
    }
    return NO_STEP;
}

static void repair_claim(struct units *u, size_t step, const struct fault *f)
{
    struct unit *unit = &u->unit[u->count - 1];
    const size_t repair = repair_find(&u->plan, step, f);
    if (repair == NO_STEP)
        return;
    u->owners[repair] |= u->owners[step];
    unit->ends = MAX(unit->ends, repair);
}

/* The nodes of a fault may be repaired together or one by one. */
static void repairs_claim(struct units *u, size_t step)
{
    const struct fault *f = &u->plan.step[step].fault;
    char name[FAULT_NAME];
    repair_claim(u, step, f);
    for (const char *rest = f->names; fault_next_name(&rest, name, sizeof name);) {
        const struct fault part = on_one_node(*f, name);
        repair_claim(u, step, &part);
    }
}

/* Damage needs its node to be down, and so joins the unit that took the node down. */
static bool damage_joins(struct units *u, size_t step)
{
    const struct plan_step *damage = &u->plan.step[step];
    for (size_t i = u->count; damage->fault.kind == FAULT_DAMAGE && i-- > u->has_delays;) {
        struct unit *unit = &u->unit[i];
        const struct fault *f = &u->plan.step[unit->begins].fault;
        if (takes_down(f) && fault_has_name(f->names, damage->fault.names)) {
            u->owners[step] = unit_bit(i);
            unit->fault = step;
            return true;
        }
    }
    return false;
}

/* A model stops all nodes with a step for each. */
static bool is_simultaneous(const struct plan_step *a, const struct plan_step *b)
{
    return a->at == b->at && a->fault.kind == b->fault.kind && takes_down(&a->fault);
}

static bool begins_unit(const struct plan_step *step, uint64_t end)
{
    return step_is_fault(step) && !fault_is_repair(&step->fault) && step->at <= end;
}

void units_init(struct units *u, const struct plan *plan, uint64_t end)
{
    *u = (struct units){.plan = plan_normalize(plan), .has_delays = plan_count(plan, plan_is_scheduling) > 0};
    u->owners = xcalloc(u->plan.count + 1, sizeof *u->owners);
    u->count = u->has_delays;
    size_t left = 0;
    for (size_t i = 0; i < u->plan.count; i++) {
        u->owners[i] = plan_is_scheduling(&u->plan.step[i]) ? unit_bit(0) : 0;
        left += begins_unit(&u->plan.step[i], end);
    }

    for (size_t i = 0; i < u->plan.count; i++) {
        const struct plan_step *step = &u->plan.step[i];
        if (!begins_unit(step, end))
            continue;
        const bool must_share = u->count > u->has_delays && u->count + left > UNITS_MOST;
        left--;
        if (damage_joins(u, i))
            continue;
        u->is_merged |= must_share;
        const bool is_part =
            u->count > u->has_delays && is_simultaneous(&u->plan.step[u->unit[u->count - 1].begins], step);
        if (!must_share && !is_part)
            u->unit[u->count++] = (struct unit){.fault = i, .begins = i, .ends = i};
        u->owners[i] = unit_bit(u->count - 1);
        repairs_claim(u, i);
    }
}

void units_fini(struct units *u)
{
    plan_fini(&u->plan);
    free(u->owners);
}

struct plan units_select(const struct units *u, const struct plan *steps, uint64_t kept)
{
    struct plan out = {0};
    for (size_t i = 0; i < steps->count; i++) {
        const struct plan_step *step = &steps->step[i];
        if (u->owners[i] & kept || (!step_is_fault(step) && !plan_is_scheduling(step)))
            plan_append(&out, step);
    }
    return out;
}

struct fault units_describe(const struct units *u, size_t unit)
{
    const struct plan_step *first = &u->plan.step[u->unit[unit].fault];
    struct fault all = first->fault;
    for (const struct plan_step *step = first + 1; step < u->plan.step + u->plan.count; step++) {
        const size_t used = strlen(all.names);
        if (!is_simultaneous(first, step) || used + 1 + strlen(step->fault.names) >= sizeof all.names)
            break;
        all.names[used] = ' ';
        text_copy(step->fault.names, all.names + used + 1, sizeof all.names - used - 1);
        all.nodes += step->fault.nodes;
    }
    return all;
}

void units_damage_drop(struct units *u, size_t unit)
{
    for (size_t i = u->unit[unit].begins + 1; i <= u->unit[unit].fault; i++)
        if (u->plan.step[i].fault.kind == FAULT_DAMAGE)
            u->owners[i] &= ~unit_bit(unit);
    u->unit[unit].fault = u->unit[unit].begins;
}
