/* What the processes of a run said to each other that no adapter could read.
 *
 * Only connections of which both ends are recorded count, and only directions in which nothing was understood. A
 * protocol that is understood between two processes may have others beside it; `understood` says whether any message of
 * Raft was. */
#ifndef DRD_SOURCES_UNREAD_H
#define DRD_SOURCES_UNREAD_H

#include "generic/generic.h"

struct latencies;

#define UNREAD_FIRST 64 /* bytes kept of the beginning of a direction */

/* What bytes look like from outside. */
enum unread_look {
    UNREAD_LOOKS_UNKNOWN,
    UNREAD_LOOKS_TLS,
    UNREAD_LOOKS_FERNET, /* encrypted by Python's `cryptography` */
    UNREAD_LOOKS_HTTP2,  /* gRPC, too */
    UNREAD_LOOKS_HTTP,   /* a request whose first bytes hint at Raft, as in "POST /vote" */
    UNREAD_LOOKS_WEB,    /* any other HTTP */
    UNREAD_LOOKS_MSGPACK,
    UNREAD_LOOKS_JSON,
    UNREAD_LOOKS_TEXT,
    UNREAD_LOOKS
};

/* What one process told another on connections that look alike: a node may ask its peer by HTTP once, and speak TLS to
 * it from then on. */
struct unread_pair {
    uint32_t from, to; /* process numbers */
    uint64_t messages; /* reads that got some of it */
    enum unread_look look;
};

/* A connection of a known protocol of which one direction could not be read on, or not at all. */
struct unread_rest {
    uint32_t from, to; /* process numbers */
    uint64_t sequence; /* event of `to` at which the first of it was received */
};

struct protocol_unread {
    struct unread_pair *pair;
    size_t pairs;
    uint32_t *server; /* processes that accepted a connection */
    size_t servers;
    bool understood;          /* an RPC of Raft was read somewhere */
    bool has_tls;             /* plain_text_is_hello held for bytes that are not decrypted */
    struct unread_rest *rest; /* the first from one process to another */
    size_t rests;
    struct source_hint hint;
};

enum unread_look unread_look(const uint8_t *bytes, size_t length);
bool unread_is_server(const struct protocol_unread *u, uint32_t process);
/* Whether all that a process was told by others could be read up to this event of it. */
bool unread_heard_all(const struct protocol_unread *u, uint32_t process, uint64_t sequence);
void unread_fini(struct protocol_unread *u);

/* protocol_walk, and *u is filled in. Of a run without contents (drd pack --redact) nothing is known: *u stays empty.
 * The same pass fills `latencies`, which may be NULL. */
bool protocol_walk_unread(struct store *s, raft_fact_fn fn, void *context, struct protocol_unread *u,
                          struct latencies *latencies, struct drd_error *e);

#endif
