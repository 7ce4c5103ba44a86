/* Reads the marks of trace/message_mark.h. */
#ifndef DRD_PROTOCOL_MARK_MESSAGE_H
#define DRD_PROTOCOL_MARK_MESSAGE_H

#include "protocol/pairing.h"

struct mark_messages {
    struct pairing pairing;
    struct map ids; /* of the nodes that have started */
    struct raft_message latest;
    struct raft_entry *entry; /* of `latest` */
};

void mark_messages_add_node(struct mark_messages *m, const char *id);
/* Completes a fact that has its kind, node and group. Its message is valid until the next call. False if the text is no
 * message. */
bool mark_message_read(struct mark_messages *m, const char *text, struct raft_fact *fact);
void mark_messages_fini(struct mark_messages *m);

#endif
