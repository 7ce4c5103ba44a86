/* Turns a tactic into a plan of ordinary faults, which drd simulate repeats and drd shrink can reduce. */
#include "explore/tactic.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "simulate/plan.h"
#include "util/alloc.h"

#define SIXTEENTHS 16
#define RESETS 5
#define LONG_LEAST 96   /* to which TACTIC_LONG may be shortened */
#define STEP_NS 1000    /* between two steps, so that their order is that of their times */
#define STALL_CUT 48    /* sixteenths of the election timeout: the partition during a stall, */
#define STALL_HEALED 16 /* the time from its end to the end of the stall, */
#define STALL_AFTER 32  /* and from there to the end of a brief run */

struct writer {
    struct plan plan;
    const struct opening *opening;
    const struct model *model;
    uint64_t now, unit;
};

static bool has(const struct model *model, enum model_kind kind)
{
    return model->kind[kind].weight > 0;
}

static bool has_for(const struct model *model, enum model_kind kind, const char *nodes)
{
    char name[FAULT_NAME];
    bool allows = has(model, kind);
    while (allows && fault_next_name(&nodes, name, sizeof name))
        allows = model_allows(model, kind, name);
    return allows;
}

static enum opening_side third_side(enum opening_side side, enum opening_side other)
{
    return SIDE_LEAD + SIDE_PIVOT + SIDE_REST - side - other;
}

static bool is_allowed(const struct move *m, const struct opening *o, const struct model *model)
{
    const char *nodes = o->side[m->side == SIDE_ALLIES ? SIDE_LEAD : m->side];
    switch (m->kind) {
    case MOVE_LINK: return has_for(model, MODEL_CUT, o->side[third_side(m->side, m->other)]);
    case MOVE_CUT: return has_for(model, MODEL_CUT, nodes);
    case MOVE_HOLD: return has_for(model, MODEL_CUT_ONE_WAY, nodes);
    case MOVE_RESET: return has_for(model, MODEL_RESET, nodes);
    case MOVE_CRASH: return has_for(model, has(model, MODEL_CRASH) ? MODEL_CRASH : MODEL_KILL, nodes);
    case MOVE_PAUSE: return has_for(model, MODEL_PAUSE, nodes);
    case MOVE_SLOW_DISK: return has_for(model, MODEL_SLOW, nodes);
    case MOVE_FAIL_DISK: return has_for(model, MODEL_FAIL, nodes);
    default: return true;
    }
}

/* A wait is a quarter shorter to a quarter longer than the table says. */
static uint64_t longest(uint64_t wait)
{
    return wait + wait / 4;
}

/* The most time that the moves from `first` to the last fault need. */
static uint64_t time_needed(const struct move *first, uint64_t timeout)
{
    uint64_t needed = 0;
    for (const struct move *m = first; m->kind != MOVE_REPAIR; m++) {
        needed += longest((m->wait == TACTIC_LONG ? LONG_LEAST : m->wait) * (timeout / SIXTEENTHS));
        if (m->kind == MOVE_DELIVER)
            needed += TACTIC_EARLY_NS;
        if (m->kind == MOVE_RESET)
            needed += RESETS * timeout / 4;
    }
    return needed;
}

bool tactic_fits(const struct tactic *t, const struct opening *o, const struct model *model, uint64_t timeout)
{
    for (const struct move *m = t->move; m->kind != MOVE_REPAIR; m++)
        if (!is_allowed(m, o, model))
            return false;
    return o->time >= model->from && o->time + time_needed(t->move, timeout) < model->until;
}

bool tactic_loses_answer(const struct tactic *t)
{
    const struct move *m = t->move;
    while (m->kind != MOVE_REPAIR && m->kind != MOVE_DELIVER)
        m++;
    while (m->kind != MOVE_REPAIR && m->kind != MOVE_CRASH)
        m++;
    return m->kind == MOVE_CRASH;
}

bool tactic_piles_up(const struct tactic *t)
{
    const struct move *m = t->move;
    while (m->kind != MOVE_REPAIR && m->sync != TACTIC_LONG)
        m++;
    return m->sync == TACTIC_LONG;
}

bool tactic_stall_fits(const struct census_call *call, const struct model *model, uint64_t timeout)
{
    const uint64_t healed = call->time + STALL_CUT * (timeout / SIXTEENTHS);
    return has_for(model, MODEL_CUT, call->leader) && call->time >= model->from && healed < model->until;
}

/* ---- steps ---- */

static void put(struct writer *w, struct fault fault)
{
    w->now += STEP_NS;
    plan_add(&w->plan, &(struct plan_step){.kind = PLAN_FAULT, .at = w->now, .fault = fault}, NULL);
}

static void put_each(struct writer *w, enum fault_kind kind, enum opening_side side, enum fault_disk disk,
                     int64_t value)
{
    char name[FAULT_NAME];
    const char *rest = w->opening->side[side == SIDE_ALLIES ? SIDE_LEAD : side];
    if (side == SIDE_ALLIES)
        fault_next_name(&rest, name, sizeof name);
    while (fault_next_name(&rest, name, sizeof name)) {
        struct fault fault = fault_of(kind, name, NULL);
        fault.disk = disk;
        fault.value = value;
        put(w, fault);
    }
}

static void put_pairs(struct writer *w, enum fault_kind kind, enum opening_side side, enum opening_side other)
{
    char a[FAULT_NAME], b[FAULT_NAME];
    for (const char *first = w->opening->side[side]; fault_next_name(&first, a, sizeof a);)
        for (const char *second = w->opening->side[other]; fault_next_name(&second, b, sizeof b);)
            put(w, fault_of(kind, a, b));
}

static void put_link(struct writer *w, enum opening_side side, enum opening_side other)
{
    const enum opening_side third = third_side(side, other);
    put_pairs(w, FAULT_CUT, third, side);
    put_pairs(w, FAULT_CUT, third, other);
    put_pairs(w, FAULT_HEAL, side, other);
}

/* Whether a later step of the plan ends the fault at `index`. */
static bool is_ended(const struct plan *plan, size_t index, enum fault_kind ending)
{
    for (size_t i = index + 1; i < plan->count; i++) {
        const struct plan_step *s = &plan->step[i];
        if (s->kind == PLAN_FAULT && s->fault.kind == ending && !strcmp(s->fault.names, plan->step[index].fault.names))
            return true;
    }
    return false;
}

static enum fault_kind ending_of(const struct plan_step *s)
{
    if (s->kind != PLAN_FAULT)
        return FAULT_KINDS;
    switch (s->fault.kind) {
    case FAULT_KILL:
    case FAULT_CRASH: return FAULT_RESTART;
    case FAULT_PAUSE: return FAULT_RESUME;
    case FAULT_DISK: return s->fault.disk == FAULT_DISK_WELL ? FAULT_KINDS : FAULT_DISK;
    default: return FAULT_KINDS;
    }
}

static void repair_nodes(struct writer *w)
{
    for (size_t i = 0, count = w->plan.count; i < count; i++) {
        const enum fault_kind ending = ending_of(&w->plan.step[i]);
        if (ending != FAULT_KINDS && !is_ended(&w->plan, i, ending))
            put(w, fault_of(ending, w->plan.step[i].fault.names, NULL));
    }
}

static void play(struct writer *w, const struct move *m)
{
    const enum fault_kind crash = has(w->model, MODEL_CRASH) ? FAULT_CRASH : FAULT_KILL;
    const int64_t sync_delay = (int64_t)(m->sync * w->unit / 1000000 + 1) * 1000000;
    const uint64_t delivery = w->model->network.most * 3 / 2; /* The message may not even have been sent. */
    switch (m->kind) {
    case MOVE_LINK: put_link(w, m->side, m->other); break;
    case MOVE_LINK_ALL: put(w, fault_of(FAULT_HEAL, NULL, NULL)); break;
    case MOVE_DELIVER: w->now += delivery < TACTIC_EARLY_NS ? delivery : TACTIC_EARLY_NS; break;
    case MOVE_CUT: put_pairs(w, FAULT_CUT, m->side, m->other); break;
    case MOVE_HOLD: put_pairs(w, FAULT_CUT_ONE_WAY, m->side, m->other); break;
    case MOVE_CRASH: put_each(w, crash, m->side, FAULT_DISK_WELL, 0); break;
    case MOVE_RESTART: put_each(w, FAULT_RESTART, m->side, FAULT_DISK_WELL, 0); break;
    case MOVE_PAUSE: put_each(w, FAULT_PAUSE, m->side, FAULT_DISK_WELL, 0); break;
    case MOVE_RESUME: put_each(w, FAULT_RESUME, m->side, FAULT_DISK_WELL, 0); break;
    case MOVE_SLOW_DISK: put_each(w, FAULT_DISK, m->side, FAULT_DISK_SLOW, sync_delay); break;
    case MOVE_FAIL_DISK: put_each(w, FAULT_DISK, m->side, FAULT_DISK_FAIL, EIO); break;
    case MOVE_MEND_DISK: put_each(w, FAULT_DISK, m->side, FAULT_DISK_WELL, 0); break;
    case MOVE_RESET:
        for (int i = 0; i < RESETS; i++, w->now += 4 * w->unit)
            put_pairs(w, FAULT_RESET, m->side, m->other);
        break;
    case MOVE_REPAIR:
        put(w, fault_of(FAULT_HEAL, NULL, NULL));
        repair_nodes(w);
        break;
    }
}

/* ---- plans ---- */

static char *finish(struct plan *plan)
{
    char *text = plan->count ? plan_text(plan) : xstrdup("# no faults\n");
    plan_fini(plan);
    return text;
}

char *tactic_calm_plan(const struct model *model)
{
    const struct model_network *n = &model->network, *usual = &model_default.network;
    struct writer w = {0};
    if (n->least != usual->least || n->most != usual->most)
        put(&w, (struct fault){.kind = FAULT_DELAY, .value = (int64_t)n->least, .most = (int64_t)n->most});
    if (n->late != usual->late || n->later != usual->later)
        put(&w, (struct fault){.kind = FAULT_LATE, .value = n->late, .most = (int64_t)n->later});
    return finish(&w.plan);
}

static bool plan_read_until(struct plan *plan, const char *text, uint64_t time)
{
    if (!plan_read(plan, text, NULL))
        return false;
    size_t count = 0;
    for (size_t i = 0; i < plan->count; i++)
        if (plan->step[i].at <= time)
            plan->step[count++] = plan->step[i];
    plan->count = count;
    return true;
}

static void put_fresh(struct writer *w, uint64_t at, struct chance *chance)
{
    const struct plan_step fresh = {.kind = PLAN_FRESH, .at = at, .value = (int64_t)(chance_next(chance) >> 40)};
    plan_add(&w->plan, &fresh, NULL);
}

char *tactic_strike_plan(const char *node, uint64_t time, bool prefers_kill, const char *before,
                         const struct model *model, struct chance *chance)
{
    /* A power failure and damage to a file also kill the node. */
    const bool may_crash = has_for(model, MODEL_CRASH, node) || has_for(model, MODEL_CRASH_ALL, node);
    const bool may_damage = has_for(model, MODEL_FLIP, node) || has_for(model, MODEL_TRUNCATE, node);
    const bool may_kill =
        may_crash || may_damage || has_for(model, MODEL_KILL, node) || has_for(model, MODEL_KILL_ALL, node);
    const bool crashes = may_crash && !prefers_kill;
    struct writer w = {.model = model, .now = time};
    if (!may_kill || !plan_read_until(&w.plan, before, time))
        return NULL;

    put_fresh(&w, time + 1, chance);
    put(&w, fault_of(crashes ? FAULT_CRASH : FAULT_KILL, node, NULL));
    w.now += 1 + chance_below(chance, model->kind[crashes ? MODEL_CRASH : MODEL_KILL].lasts + 1);
    play(&w, &(struct move){.kind = MOVE_REPAIR});
    return finish(&w.plan);
}

char *tactic_stall_plan(const struct census_call *call, const char *before, uint64_t timeout, bool is_brief)
{
    struct writer w = {.now = call->time + TACTIC_EARLY_NS, .unit = timeout / SIXTEENTHS};
    if (!plan_read_until(&w.plan, before, w.now))
        return NULL;

    struct plan_step sleep = plan_sleep(call->place, call->visit, (STALL_CUT + STALL_HEALED) * w.unit);
    sleep.sleep.process = call->process;
    plan_add(&w.plan, &sleep, NULL);
    repair_nodes(&w);
    put(&w, fault_of(FAULT_HEAL, NULL, NULL));
    put(&w, fault_of(FAULT_CUT, call->leader, NULL));
    w.now += STALL_CUT * w.unit;
    put(&w, fault_of(FAULT_HEAL, NULL, NULL));

    const struct plan_step end = {.kind = PLAN_END, .at = w.now + (STALL_HEALED + STALL_AFTER) * w.unit};
    if (is_brief)
        plan_add(&w.plan, &end, NULL);
    return finish(&w.plan);
}

char *tactic_plan(const struct tactic *t, const struct opening *o, const char *before, const struct model *model,
                  uint64_t timeout, struct chance *chance)
{
    struct writer w = {.opening = o, .model = model, .now = o->time, .unit = timeout / SIXTEENTHS};
    if (!plan_read_until(&w.plan, before, o->time))
        return NULL;

    put_fresh(&w, o->time + 1, chance);
    repair_nodes(&w);

    /* A test waits for the model's last repair, and no longer. */
    const uint64_t deadline = model->until + model->kind[MODEL_CUT].lasts;
    for (const struct move *m = t->move;; m++) {
        const uint64_t wait = m->wait * w.unit;
        uint64_t due = w.now + longest(wait) - chance_below(chance, wait / 2);
        if (m->wait == TACTIC_LONG)
            due = MIN(due, model->until - time_needed(m + 1, timeout) - TACTIC_EARLY_NS);
        if (w.now < deadline)
            w.now = due < deadline ? due : deadline;
        play(&w, m);
        if (m->kind == MOVE_REPAIR)
            return finish(&w.plan);
    }
}
