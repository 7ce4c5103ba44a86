/* Nodes by the ids that they have in their protocol: who has said that it is one. */
#ifndef DRD_VIEWS_PEERS_H
#define DRD_VIEWS_PEERS_H

#include "protocol/protocol.h"
#include "store/store.h"

#define PEERS_MOST 256

struct peers {
    const struct store_process *process; /* of the run; not owned */
    size_t processes;
    struct {
        char id[RAFT_NODE_NAME];
        uint32_t process;
    } said[PEERS_MOST]; /* the latest last */
    size_t count;
};

/* Each fact of the run. */
void peers_see(struct peers *p, const struct raft_fact *fact);
/* The name of the node behind the id; the id itself where nobody has said so. */
const char *peers_name(const struct peers *p, const char *id);

#endif
