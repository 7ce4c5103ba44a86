/* How adapters describe the keys and values of clients. */
#ifndef DRD_PROTOCOL_CLIENT_H
#define DRD_PROTOCOL_CLIENT_H

#include "protocol/protocol.h"

/* Sets the key. Different keys get different texts, even if they are long or binary. */
void client_key_set(struct client_operation *op, const void *key, size_t length);
/* Sets the digest and the text of the value. */
void client_value_set(struct client_operation *op, const void *value, size_t length);
/* The same for the value that a condition expects. */
void client_expected_set(struct client_operation *op, const void *value, size_t length);

#endif
