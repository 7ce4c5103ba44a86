/* Objects that one task fills in for another, as opposed to a node's state. */
#ifndef DRD_WHY_MESSAGES_H
#define DRD_WHY_MESSAGES_H

#include "why/why.h"

#define MESSAGE_STORES 128

/* A load may be neither. */
bool load_is_of_state(const struct graph *g, uint32_t load);
bool load_is_of_message(const struct graph *g, uint32_t load);
/* The constant or the allocation from which a field has its value; or 0. */
uint32_t default_origin(const struct graph *g, uint32_t load);

struct message_store {
    uint32_t op;
    uint64_t field; /* the address at which the receiver has that value */
};

/* The stores that led to any field of the message which `load` reads. Returns their number. */
size_t message_stores_find(const struct why_graph *g, uint32_t load, struct message_store out[MESSAGE_STORES]);
/* gob and protobuf leave out a field that is 0, so only the other fields lead to the sender. Returns the sender's store
 * to this field, or 0. */
uint32_t message_zero_store(const struct why_graph *g, uint32_t load);

#endif
