/* What a protocol adapter is: one file, one name in PROTOCOL_ADAPTERS below, these functions.
 *
 * The walk cuts the byte stream of each direction of a connection, as each end saw it, into messages with frame() and
 * hands every complete one to message(). Writes to files go to file_write() in the order of their completion. The adapter
 * answers with facts. All bytes are hostile: frame() says so by WAY_FOREIGN, and the rest of that direction is left alone. */
#ifndef DRD_PROTOCOL_ADAPTER_H
#define DRD_PROTOCOL_ADAPTER_H

#include "flow/flow.h"
#include "protocol/protocol.h"
#include "util/buffer.h"

/* A message longer than this is recognised and skipped, not decoded: no Raft message that matters is, but snapshots. */
#define WAY_MESSAGE_MAX (16u << 20)
#define WAY_FOREIGN SIZE_MAX

struct walk;
struct http2_call;

/* One direction of a connection at one end. */
struct way {
    struct flow_end *end;
    enum flow_way direction;
    struct way *other;     /* the other direction at the same end */
    const struct protocol_adapter *adapter; /* NULL: not known, or given up */
    uint64_t scan[2];      /* frame()'s place in the message it has not seen the end of; zeroed before each message */
    uint64_t kept[6];      /* what the adapter knows of the direction from message to message; zeros at first */
    void *memory;          /* what does not fit in there; `forget` lets it go */
    char sender[RAFT_NODE_NAME]; /* the sending node's id, where the connection itself tells it */
    bool relayed;          /* inside of a process, but on the way to or from a node in another one */
    bool is_decrypted;     /* the bytes are the plain text of TLS */
    unsigned messages;     /* decoded so far */
    bool given_up;
    struct buffer held;    /* the message that is not complete */
    struct buffer first;   /* the first bytes, until a message was decoded: a greeting may stand before it */
    uint64_t need, passed; /* its whole length, 0: unknown; how much of it has been seen (what is held of it is kept) */
    uint64_t total, told;  /* bytes fed so far, and those told as messages */
    unsigned waited;       /* pieces that came since the last message, while the end of the next is not known */
    struct flow_at waits;  /* the first of them */
    uint64_t end_offset;   /* of the message at hand: where it ends in the direction */
    unsigned told_of;      /* the message at hand: Raft messages told of it so far */
    uint64_t begun;        /* the message at hand: sequence number of the event that brought its first byte */
    bool appended;         /* an AppendEntries was told */
    bool has_rpc;          /* any message of the paper was told */
};

struct protocol_adapter {
    const char *name;
    void *(*create)(void); /* state for one walk */
    void (*destroy)(void *state);

    /* The first bytes of a direction: 1 mine, 0 not mine, -1 more are needed. */
    int (*probe)(const uint8_t *bytes, size_t length);
    /* What comes back on a connection of this protocol is its own, whatever it begins with. */
    bool answers;
    /* A node that looks for the leader also asks itself. Such a message is no message of Raft. */
    bool calls_itself;
    /* Where nobody's first bytes are followed by this protocol: whether a message begins here, 1, 0 or -1 as above. It is asked
     * at each of them, so that it must know more than a byte or two. `other` speaks it already: what answers it will do. */
    int (*begins)(const uint8_t *bytes, size_t length, bool other);
    /* Length of the message at `bytes`, 0 if its end is not seen, WAY_FOREIGN if there cannot be one. A length may be
     * given before all bytes are there. Called again with more; `way->scan` is the adapter's to remember how far it was. */
    size_t (*frame)(struct way *way, const uint8_t *bytes, size_t length);
    /* Decode one message (only its first WAY_MESSAGE_MAX bytes if it is longer; `whole` is its length) into facts and
     * into name[32], what it is called. False: it makes no sense. */
    bool (*message)(void *state, struct walk *w, struct way *way, const uint8_t *bytes, size_t length, size_t whole,
                    const struct flow_at *at, char name[32]);
    void (*forget)(void *memory); /* way->memory; NULL: free() will do */
    /* A message of gRPC. False: it is no message of this protocol. Which method was called is in http2.h. */
    bool (*call)(void *state, struct walk *w, struct way *way, struct http2_call *call, const uint8_t *bytes, size_t length,
                 const struct flow_at *at, char name[32]);

    /* Whether bytes that are written to a file, or read from it, belong to this protocol; from then on all of that file do,
     * as long as anybody has it open. Of a file that nobody wrote to or read from, only the path is known (`length` 0).
     * May be NULL, as the rest. */
    bool (*file_mine)(const struct flow_write *content);
    /* What the adapter remembers of a file: one for what is written to it, and one for each process that opened and reads it. */
    void *(*file_create)(void *state, const char *path);
    void (*file_destroy)(void *file);
    /* Facts go to walk_file_fact. */
    void (*file_write)(void *state, struct walk *w, void *file, const struct flow_write *write);
    /* The bytes that a process read, in the order of its reads, `offset` where they stand in the file. */
    void (*file_read)(void *state, struct walk *w, void *file, const struct flow_write *content);
    void (*resized)(void *state, struct walk *w, const char *path, uint64_t size, const struct flow_at *at); /* ftruncate, O_TRUNC */
    void (*renamed)(void *state, struct walk *w, const char *from, const char *to, const struct flow_at *at);
    void (*removed)(void *state, struct walk *w, const char *path, const struct flow_at *at);
    void (*listed)(void *state, struct walk *w, const char *directory, struct trace_bytes dirents, const struct flow_at *at);

    /* A named event (TRACE_MARK). */
    void (*mark)(void *state, struct walk *w, const struct trace_event *event, const struct flow_at *at);
};

/* In the order in which they are asked: etcd last of those with gRPC, as its messages are also looked for in calls of
 * others. Each is `const struct protocol_adapter adapter_NAME`, in adapters/NAME.c. */
#define PROTOCOL_ADAPTERS(_)                                                                                           \
    _(libraft) _(ovsdb) _(pysyncobj) _(raftkv) _(hashicorp) _(nuraft) _(kraft) _(http2) _(etcd_db) _(goraft) _(etcd) _(mark)

#define PROTOCOL_ADAPTER_DECLARED(name) extern const struct protocol_adapter adapter_##name;
PROTOCOL_ADAPTERS(PROTOCOL_ADAPTER_DECLARED)

/* --- what adapters call --- */

/* The state that the adapter's create() returned for this walk. */
void *walk_state(struct walk *w, const struct protocol_adapter *a);
/* Tell a fact now; process, sequence, time and protocol are filled in from `at` and `a`. */
void walk_fact(struct walk *w, const struct protocol_adapter *a, const struct flow_at *at, struct raft_fact *fact);
/* Tell a message: SENT or RECEIVED by the way it went. Fills in `length` and, where `m` says nothing, from and to. */
void walk_message(struct walk *w, struct way *way, const struct flow_at *at, struct raft_message *m, size_t length);
/* The id of the node at the other end; "" if it is not known. */
const char *walk_peer(struct walk *w, const struct way *way);
/* A message of gRPC: the adapters are asked whose it is. False: nobody's. */
bool walk_call(struct walk *w, struct way *way, struct http2_call *call, const uint8_t *bytes, size_t length,
               const struct flow_at *at, char name[32]);
/* A fact that the bytes at hand show. From file_write: told as written, and again when that write has become durable, with
 * the event that made it so. From file_read: told as loaded. Callable from these two only. */
void walk_file_fact(struct walk *w, const struct raft_fact *fact);
/* The node behind a process states its own id. */
void walk_node(struct walk *w, const struct protocol_adapter *a, const struct flow_at *at, const char *id);
/* Like walk_node, with the id of the node's own cluster ("" if unknown). */
void walk_member(struct walk *w, const struct protocol_adapter *a, const struct flow_at *at, const char *id,
                 const char *cluster);
/* The node with this id is reached at this address ("127.0.0.1:9001"). */
void walk_address(struct walk *w, const char *address, const char *id);
const struct host_table *walk_hosts(const struct walk *w); /* store/host_table.h */
/* Whether the process has shown one id, and has exchanged Raft messages with another process. */
bool walk_is_lone(const struct walk *w, uint32_t process);

/* The name of a server that others know by its address. One that is too long is cut, and ends with its digest. */
void address_name(char out[RAFT_NODE_NAME], const uint8_t *address, size_t length);
/* That of the end that was called; "" where it has no address. */
void listener_name(const struct way *way, char out[RAFT_NODE_NAME]);

/* Fill type-independent parts of an entry: digest over type and content, text from the content. */
void entry_content(struct raft_entry *entry, char type, const void *content, size_t length);
/* The same, but a binary command does not get its fields as its text. */
void entry_content_undecoded(struct raft_entry *entry, char type, const void *content, size_t length);
/* The printable start of some bytes, cut with "..."; hex if they are not text. Line ends and tabs are escaped. */
void entry_text(char *out, size_t size, const void *content, size_t length);
void entry_end(struct raft_entry *entry, const void *content, size_t length); /* after its text is set */

#define MESSAGE_ENTRIES_MAX 65536
/* Room for so many entries, zeroed. NULL: none, or too many. */
struct raft_entry *entries_make(uint64_t count);
/* One more entry of the message, zeroed. NULL: too many. */
struct raft_entry *message_entry(struct raft_message *m);
/* With their `members`. */
void message_entries_free(struct raft_message *m);

#endif
