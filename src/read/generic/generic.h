/* The adapter of last resort: it reads any Raft's messages by the names of the paper's Figure 2.
 *
 * Only a whole run shows where its indexes begin, who the members are, and whether the reading holds together. So this
 * adapter has a pass of its own. It leaves its facts in the run as derived records, and later walks report them. */
#ifndef DRD_GENERIC_GENERIC_H
#define DRD_GENERIC_GENERIC_H

#include <string.h>

#include "protocol/protocol.h"
#include "sources/source_hint.h"

#define GENERIC_PROTOCOL "generic"
#define GENERIC_FACT "generic" /* of the run: the reader's version, and a bit for each of its doubts */

/* The channel of a record. */
enum generic_channel {
    GENERIC_STATED,  /* a fact; `position` is the end of its message in the connection */
    GENERIC_CONTENT, /* the bytes of an entry in the next fact */
    GENERIC_CLAIM,   /* These are the first bytes of a connection that will carry such messages. */
};

void generic_hint_bytes(struct source_hint *h, uint64_t offset, const uint8_t *data, size_t length);
void generic_hint_call(struct source_hint *h, const char *path);

/* What was left unchecked and why, one line each; to be freed. `has_state`: another source shows the nodes' state. */
char *generic_notes(struct store *s, bool has_state);

static inline bool protocol_is_generic(const char *protocol)
{
    return protocol && *protocol == *GENERIC_PROTOCOL && !strcmp(protocol, GENERIC_PROTOCOL);
}

#endif
