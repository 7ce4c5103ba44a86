/* The steps of the generic adapter: trees -> fields -> kinds -> routes -> nodes -> pairs -> checks -> facts. */
#ifndef DRD_GENERIC_GENERIC_PARTS_H
#define DRD_GENERIC_GENERIC_PARTS_H

#include "formats/tree.h"
#include "meaning/names.h"
#include "protocol/adapter.h"
#include "store/derived.h"
#include "util/map.h"

#define GENERIC_HELD_MOST (256u << 20)   /* bytes that wait to be decoded */
#define GENERIC_MESSAGES_MOST (1u << 19) /* Each takes about 1 KiB until its facts are stored. */

/* Runs store these bits. */
enum doubt {
    DOUBT_EMPTY = 1 << 0,
    DOUBT_SCHEMA = 1 << 1,
    DOUBT_BYTES = 1 << 2,
    DOUBT_NODES = 1 << 3,
    DOUBT_GROUPS = 1 << 4,
    DOUBT_ENTRIES = 1 << 5,
    DOUBT_CONTRADICTION = 1 << 6,
    DOUBT_REPLIES = 1 << 7,
    DOUBT_MEMBERS = 1 << 8,
    DOUBT_HEARTBEATS = 1 << 9,
    DOUBT_RESTART = 1 << 10,
    DOUBT_FROM_ZERO = 1 << 11,
    DOUBTS_OF_ALL = DOUBT_EMPTY | DOUBT_SCHEMA | DOUBT_BYTES | DOUBT_NODES | DOUBT_GROUPS,
    DOUBTS_OF_LOGS = DOUBT_ENTRIES | DOUBT_CONTRADICTION | DOUBT_REPLIES,
};

struct generic_entry {
    int64_t term, index; /* as written; 0 if it is not */
    uint64_t digest;
    size_t length;
    uint8_t content[];
};

struct generic_node {
    char id[RAFT_NODE_NAME];
    struct generic_node *joined; /* leads to the node that stands for its cluster; NULL in that node */
    bool is_member, is_founder;
    int64_t first_led; /* of the cluster: the term of its first leader */
};

/* A message at one end of its connection. */
struct passage {
    struct flow_at at; /* Only the process is set if it never read the message. */
    uint64_t order;    /* in the run, from 1; 0: it did not pass */
    struct generic_node *node;
};

/* One end of a message in a datagram or a pipe. */
struct generic_parcel {
    uint32_t process;
    uint64_t channel, file;   /* as in struct flow_parcel */
    const char *local, *peer; /* from generic_address */
    const char *inbox;        /* of a joined message: the receiver's address; `local` is then the sender's */
    uint64_t end;             /* among the bytes at this end: one read may bring the messages of several senders */
    uint64_t digest;          /* of the whole tree */
    struct generic_message *previous,
        *origin;        /* only in generic_routes.c: an equal end, and the one that it came from */
    bool is_peer_known; /* A recorded socket has that address. */
    bool is_taken;      /* It is an origin. */
};

struct generic_message {
    struct passage sent, received;
    struct passage opened; /* the first bytes on its connection */
    uint64_t connection, end, call;
    const char *server; /* the address that was dialled */
    const char *client; /* the bound address at the other end of a datagram; may be NULL */
    bool is_from_server, is_answer;
    struct generic_parcel *parcel; /* NULL: it used a connection */
    bool is_copy;                  /* The previous message arrived once more. */

    uint32_t has, is_set; /* meanings that occur, and those with a value other than zero */
    int64_t value[SAYS_ENTRIES];
    uint64_t form;  /* a digest of its label and tags */
    uint64_t flags; /* a digest of the unknown booleans that are true */
    const struct generic_entry **entry;
    size_t entries;
    bool is_damaged; /* Its encoding is invalid, or a field about the log has a value of an unknown form. */

    enum raft_type type; /* RAFT_NONE: it is left out */
    bool is_reply, is_pre_vote, is_success;
    enum raft_type reply_type;             /* of a request */
    bool is_disregard;                     /* a refusal without the term of its request */
    bool is_bare;                          /* AppendEntries that says nothing about logs */
    bool seems_answered;                   /* while replies are paired */
    struct generic_message *pair;          /* its reply or its request */
    int64_t term, index, log_term, commit; /* The first entry has index 1. */
    int64_t opaque_end; /* If its part about the log is left out, the highest index that it may concern; else 0. */
};

struct generic_process {
    const char *name;   /* DRD_NODE; may be NULL */
    const char **bound; /* its fixed addresses */
    size_t bounds;
    uint32_t parent;
    uint32_t router; /* that passes messages to it; 0: none */
    uint32_t life;   /* an earlier process of the same server, or its own number; 0: nothing identifies it */
    bool has_bound, is_server, is_shared;
    bool is_author, is_router; /* In datagrams or pipes, it sends its own messages, or only those of others. */
    uint64_t *listened;        /* the orders of its calls of listen */
    size_t listens;
};

struct generic {
    struct generic_message *message; /* generic_interpret sorts them by the order of sending */
    size_t messages;
    struct map processes; /* by number */
    struct map nodes, entries, meanings, addresses;
    struct generic_node nobody; /* receives the lost messages whose destination is unknown */
    json_t *kept_schema, *used_schema;
    unsigned doubts;
    size_t opaques; /* messages with an opaque_end */
};

#define EACH_MESSAGE(m, g) for (struct generic_message *m = (g)->message; m && m < (g)->message + (g)->messages; m++)
#define KEY(...) map_key((const uint64_t[]){__VA_ARGS__}, sizeof((const uint64_t[]){__VA_ARGS__}))

static inline bool generic_is_request(const struct generic_message *m)
{
    return !m->is_reply && m->type != RAFT_NONE && m->type != RAFT_OTHER;
}

/* generic_pass.c. False: the run is damaged. */
bool generic_collect(struct generic *g, const struct run *run);

/* Equal addresses give the same pointer. "": the address is unknown, or leaves the port to the kernel. */
const char *generic_address(struct generic *g, const struct flow_address *a);

/* generic_routes.c. The messages are in the order of the run. Ends that are left over get RAFT_NONE. */
void generic_routes_find(struct generic *g);

/* generic_fields.c. NULL: the tree is nothing like a message of Raft. */
struct generic_message *generic_add(struct generic *g, const struct tree_message *t);
bool generic_is_rpc_name(struct generic *g, const char *name);
void generic_kinds_find(struct generic *g);

/* generic_nodes.c */
struct generic_process *generic_process(struct generic *g, uint32_t number);
bool generic_has_bound(struct generic *g, uint32_t number, const char *address);
void generic_nodes_find(struct generic *g);
void generic_members_find(struct generic *g);
char *generic_members(struct generic *g, struct generic_node *n); /* to be freed; NULL: they are not known */

/* generic_logs.c: learns how the program counts, and leaves out what does not hold together. */
void generic_logs_check(struct generic *g);

/* generic_raft.c: all steps from the kinds to the checks. */
void generic_interpret(struct generic *g);
void generic_fini(struct generic *g);

/* generic_facts.c. The records point into `g`. */
struct derived_record *generic_records(struct generic *g, size_t *records);
void generic_records_free(struct derived_record *record, size_t records);

/* generic_stored.c. Makes the pass unless the run has had it. True: the run has new records or doubts. */
bool generic_read(struct store *s);
bool generic_doubts(struct store *s, unsigned *doubts); /* false: the run has no usable reading */

#endif
