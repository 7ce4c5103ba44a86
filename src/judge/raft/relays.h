/* Proxies between nodes. They receive and send Raft's messages, but they are no nodes. */
#ifndef DRD_RAFT_RELAYS_H
#define DRD_RAFT_RELAYS_H

#include "protocol/protocol.h"
#include "util/map.h"

#define RELAYS_MOST 64

struct raft_relays {
    uint32_t process[RELAYS_MOST];
    size_t count;
};

/* Looks for them in a pass over the facts. `seen` starts empty, and the caller frees it with map_free. */
void raft_relays_see(struct raft_relays *r, struct map *seen, const struct raft_fact *fact);
bool raft_relays_has(const struct raft_relays *r, uint32_t process);

#endif
