#include "simulate/encounter.h"

#include <assert.h>

#include "simulate/fault.h"

static void cut_await(struct machine *m, struct plan_step *s, const bool is_named[MACHINE_NODES])
{
    const bool isolates = s->fault.nodes == 1;
    for (uint32_t a = 1; a < MACHINE_NODES; a++) {
        for (uint32_t b = 1; is_named[a] && b < MACHINE_NODES; b++)
            if (isolates || is_named[b])
                m->cut_step[a][b] = m->cut_step[b][a] = s;
    }
}

void encounter_await(struct machine *m, struct plan_step *s)
{
    const struct fault *f = &s->fault;
    const bool is_cut = f->kind == FAULT_CUT || f->kind == FAULT_CUT_ONE_WAY;
    const bool is_of_disk = f->kind == FAULT_DISK && f->disk != FAULT_DISK_WELL;
    assert(s->kind == PLAN_FAULT);
    s->is_idle = is_cut || is_of_disk;

    bool is_named[MACHINE_NODES] = {0};
    char name[FAULT_NAME];
    for (const char *rest = f->names; s->is_idle && fault_next_name(&rest, name, sizeof name);)
        is_named[fault_node_find(m, name)] = true;
    if (is_cut)
        cut_await(m, s, is_named);
    for (uint32_t node = 1; is_of_disk && node < MACHINE_NODES; node++)
        if (is_named[node])
            m->node[node].disk.step[f->disk] = s;
}

void encounter_disk(const struct machine *m, uint32_t node, enum fault_disk kind)
{
    assert(node < MACHINE_NODES && kind < FAULT_DISKS);
    if (m->node[node].disk.step[kind])
        m->node[node].disk.step[kind]->is_idle = false;
}

void encounter_cut(const struct machine *m, uint32_t a, uint32_t b)
{
    assert(a < MACHINE_NODES && b < MACHINE_NODES);
    if (m->cut_step[a][b])
        m->cut_step[a][b]->is_idle = false;
}
