/* Messages, their encodings (encoding.c) and their transports (wire.c). */
#ifndef OWN_RAFT_WIRE_H
#define OWN_RAFT_WIRE_H

#include <stddef.h>

#include "common.h"

#define BATCH_MOST 4
#define ENCODED_MOST 512

enum kind { VOTE, VOTE_REPLY, APPEND, APPEND_REPLY, SNAPSHOT, SNAPSHOT_REPLY, KINDS };

struct message {
    enum kind kind;
    int from, term;
    int index, log_term; /* The table in encoding.c names these for each kind. */
    int success;
    int commit, count;
    struct entry entries[BATCH_MOST];
};

size_t message_encode(const struct message *m, char bytes[ENCODED_MOST]);
/* Returns the size of the first message, or 0 if it is incomplete. */
size_t message_decode(struct message *m, const char *bytes, size_t size);

void wire_open(int self);
/* Messages to other nodes than these are dropped. This partitions pipes and unnamed servers too. */
void wire_reach(unsigned nodes);
void wire_send(int to, const struct message *m);
/* Sends queued messages, and chooses the descriptors to wait for. */
void wire_flush(void);
/* Another thread may call wire_send during the wait. */
void wire_wait(int timeout_ms);
/* Returns false after the last message that the wait found. */
bool wire_next(struct message *m);
/* Whether the wait found standard input readable. */
bool wire_has_order(void);

#endif
