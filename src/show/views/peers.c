#include "views/peers.h"

#include <stdio.h>
#include <string.h>

void peers_see(struct peers *p, const struct raft_fact *fact)
{
    if (fact->kind != RAFT_FACT_NODE || p->count == PEERS_MOST)
        return;
    snprintf(p->said[p->count].id, RAFT_NODE_NAME, "%s", fact->peer);
    p->said[p->count++].process = fact->process;
}

const char *peers_name(const struct peers *p, const char *id)
{
    for (size_t i = p->count; i-- > 0;) {
        const struct store_process *process =
            strcmp(p->said[i].id, id) ? NULL : store_process_find(p->process, p->processes, p->said[i].process);
        if (process)
            return process->node;
    }
    return id;
}
