/* Probes and marks see no connection, so the two ends of a message are paired by content. */
#ifndef DRD_PROTOCOL_PAIRING_H
#define DRD_PROTOCOL_PAIRING_H

#include "protocol/protocol.h"
#include "protocol/transit.h"

struct pairing {
    struct transit flying; /* by content */
    uint64_t messages;
};

/* Returns the id of the fact's message, or 0 if the message was not seen to be sent. Ids count from `first_id`. */
uint64_t pairing_add(struct pairing *p, const struct raft_fact *f, uint64_t first_id);
void pairing_fini(struct pairing *p);

#endif
