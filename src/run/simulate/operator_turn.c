/* A search may have only a few runs, and random choice would leave out some actions. So seeds take them in turn. */
#include "simulate/operator_turn.h"

#include "simulate/machine.h"
#include "simulate/operator.h"

#define ROWS 7 /* A prime meets all the other things that go by the seed. */
#define SHORT_LAG 1200
#define LONG_LAG_SEED 2
#define LONG_LAG_EVERY (4 * ROWS) /* Without snapshots, such a run costs as much as ten others. */
#define POWER_ROUND 5
#define DELAY_MOST SECOND

/* From seed 1 on. An action that the service does not offer is skipped. */
static const struct row {
    size_t count;
    enum fault_action action[3];
} rows[ROWS] = {
    {2, {ACTION_REPLACE, ACTION_RESTART}},
    {1, {ACTION_LAG}},
    {2, {ACTION_UPGRADE, ACTION_REPLACE}},
    {2, {ACTION_REPLACE, ACTION_REPLACE}},
    {3, {ACTION_LAG, ACTION_REPLACE, ACTION_UPGRADE}},
    {2, {ACTION_UPGRADE, ACTION_RESTART}},
    {0},
};

bool operator_lags_long(uint64_t seed)
{
    return seed % LONG_LAG_EVERY == LONG_LAG_SEED;
}

/* Each action stops nodes, which a model may forbid. */
static bool may_operate(const struct model *model)
{
    return model && model->kind[MODEL_KILL].weight && !*model->kind[MODEL_KILL].nodes;
}

/* In a server that does not sync, power failures hide all other bugs. The first lag and the first upgrade have none. */
static void power_failures_choose(struct machine *m)
{
    const uint64_t turn = m->options.seed % POWER_ROUND;
    if (turn == 2 || turn == 3)
        m->model.kind[MODEL_CRASH].weight = m->model.kind[MODEL_CRASH_ALL].weight = 0;
}

/* 0: no node offers the action. */
static uint32_t node_draw(struct machine *m, enum fault_action action)
{
    uint32_t chosen = 0;
    uint64_t count = 0;
    for (uint32_t node = 1; node < m->nodes; node++) {
        if (!(m->node[node].operated.offered & 1U << action))
            continue;
        if (!chance_below(&m->faults, ++count))
            chosen = node;
    }
    return chosen;
}

static void action_draw(struct machine *m, enum fault_action action, uint32_t node)
{
    struct fault f = fault_of(FAULT_OPERATE, m->node[node].name, NULL);
    f.value = action;
    if (action == ACTION_LAG) {
        f.most = operator_lags_long(m->options.seed) ? FAULT_LAG_WRITES : SHORT_LAG;
        model_suspend(m); /* With one member down, any fault would stop the writes. */
    }
    model_step_add(m, machine_now(m) - m->beginning + 1 + chance_below(&m->faults, DELAY_MOST), &f);
    m->operating.drawn++;
}

void operator_turn_next(struct machine *m)
{
    struct operator_state *o = &m->operating;
    if (!may_operate(m->options.model))
        return;
    power_failures_choose(m);

    const struct row *row = &rows[(m->options.seed + ROWS - 1) % ROWS];
    while (o->drawn <= o->taken && o->turn < row->count) {
        const enum fault_action action = row->action[o->turn++];
        const uint32_t node = node_draw(m, action);
        if (node)
            action_draw(m, action, node);
    }
}
