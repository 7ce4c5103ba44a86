/* Where a message and its fields are in the data of a system call. Only a checksum needs to know of this. */
#ifndef DRD_PROTOCOL_MESSAGE_BYTES_H
#define DRD_PROTOCOL_MESSAGE_BYTES_H

#include "protocol/protocol.h"

struct message_bytes {
    uint64_t event;
    uint32_t part;
    size_t begin, end; /* in the data of that event; earlier calls may have had its start */
};

/* The messages of a process between two events, in their order, except those in TLS. To be freed. */
struct message_bytes *message_bytes_list(struct store *s, uint32_t process, uint64_t from, uint64_t until,
                                         size_t *count);

/* Flips the lowest bit of one byte after the other, and decodes the message again. Returns the offset of the last byte
 * for which `is_changed` accepts the result, since a value follows its key. SIZE_MAX: there is none. */
size_t message_byte_find(struct store *s, uint32_t process, const struct message_bytes *m,
                         bool (*is_changed)(const void *context, const struct raft_fact *f), const void *context);
/* Whether a bit has been flipped in this process. A message then counts although its checksum is wrong. */
bool message_bytes_are_flipped(void);

#endif
