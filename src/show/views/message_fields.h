#ifndef DRD_VIEWS_MESSAGE_FIELDS_H
#define DRD_VIEWS_MESSAGE_FIELDS_H

#include <stdio.h>

#include "protocol/protocol.h"

/* The fields of a message of Raft, an indented line each. Terms as in the Raft paper. */
void message_fields(const struct raft_message *m, FILE *out);

#endif
