#include "steps/view_nodes.h"

#include "raft/read.h"
#include "sources/probed.h"

bool view_is_one_process(const struct store_process *process, size_t processes)
{
    size_t count = 0;
    for (size_t i = 0; i < processes; i++)
        count += process[i].number && process[i].events;
    return count == 1;
}

void view_nodes_add(struct run_nodes *nodes, const struct raft_model *m)
{
    for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
        const struct raft_node *n = p->node < 0 ? NULL : &m->node[p->node];
        if (!n || (!*p->self && !p->named_group))
            continue;
        const struct run_member member = {p->number, p->named_group, *p->self ? p->self : n->id};
        run_nodes_add_member(nodes, &member, n->name, short_names_of(&m->short_names, n->name));
    }
}

void view_nodes_init(struct run_nodes *nodes, const struct run *run)
{
    struct drd_error ignored = {0}; /* The caller meets any damage itself. */
    const struct raft_reading reading = {run, .skip_rules = true};
    run_nodes_init(nodes, run->process, run->processes);
    if (!probed_has_nodes(run) && !view_is_one_process(run->process, run->processes))
        return;

    struct raft_model *m = raft_read(&reading, &ignored);
    if (m)
        view_nodes_add(nodes, m);
    raft_model_destroy(m);
}

int view_node_of(const struct run_nodes *nodes, const struct raft_fact *fact)
{
    const struct run_member member = {fact->process, fact->group, fact->self};
    const int node = *fact->self ? run_node_of_member(nodes, &member) : -1;
    return node < 0 ? run_node_of(nodes, fact->process) : node;
}
