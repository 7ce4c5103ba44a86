/* From bytes to Raft: what an adapter makes of the messages, the durable writes and the marks of a node.
 *
 * An adapter is one file and one row in protocol_adapters[]. It sees the byte streams of TCP and unix connections as
 * each end saw them, and what each node wrote to files, and says which facts of the Raft paper they show. Adapters get
 * hostile bytes: bounded work, bounded memory, no crash; a connection that stops making sense is given up. */
#ifndef DRD_PROTOCOL_PROTOCOL_H
#define DRD_PROTOCOL_PROTOCOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/fault.h"
#include "store/store.h"

/* Raft RPCs (Figure 2, Figure 13, and the dissertation's TimeoutNow). */
enum raft_type {
    RAFT_NONE = 0,
    RAFT_REQUEST_VOTE, RAFT_REQUEST_VOTE_RESULT,
    RAFT_APPEND_ENTRIES, RAFT_APPEND_ENTRIES_RESULT,
    RAFT_INSTALL_SNAPSHOT, RAFT_INSTALL_SNAPSHOT_RESULT,
    RAFT_TIMEOUT_NOW,
    RAFT_OTHER, /* a message of the protocol that is not one of these: `name` says which */
    RAFT_CLIENT_REQUEST, /* what a client asks of a node, and what it is told */
    RAFT_CLIENT_RESULT,
};

#define RAFT_NODE_NAME 64

struct raft_entry {
    uint64_t index, term;
    uint64_t digest;      /* XXH3-64 of type and content; equal entries have equal digests on all nodes of a run */
    char type;            /* 'c' command, 'n' no-op or barrier, 'm' membership, '?' */
    char text[48];        /* what people recognise it by: printable start of the content, cut with "..." */
    char end[23];         /* the last bytes of a content that `text` cuts, in the same form; "": not known */
    const char *members;  /* type 'm', where it can be read: the configuration as in RAFT_FACT_CONFIGURATION. NULL: unknown.
                             Valid during the callback */
};

/* One fact, with the event that shows it. */
enum raft_fact_kind {
    RAFT_FACT_SENT,     /* `message` left the node */
    RAFT_FACT_RECEIVED, /* `message` was read by the node */
    RAFT_FACT_TERM,     /* term is now `term`           (durable or stated by a mark) */
    RAFT_FACT_VOTE,     /* voted for `peer` in `term` */
    RAFT_FACT_ROLE,     /* is follower/candidate/leader (`role`) of `term` */
    RAFT_FACT_APPEND,   /* `entry` is in the log at its index; later ones are gone if it replaces one of another term */
    RAFT_FACT_TRUNCATE, /* nothing after `index` remains */
    RAFT_FACT_REWRITTEN, /* another file is the log from here on: what it holds begins after `index` of `term` and ends
                            with entry.index. Its entries were told when they were written to that file */
    RAFT_FACT_COMMIT,    /* commit_index is `index` */
    RAFT_FACT_APPLY, /* `entry` (index, term) was applied; entry.digest: of the state, 0 unknown. Term 0: all up to this
                        index was, this is how far the node is */
    RAFT_FACT_SNAPSHOT,      /* log starts after `index` of `term`; entry.digest: of the state, 0 unknown */
    RAFT_FACT_CONFIGURATION, /* from `index` on, `text`: ids of the voters separated by blanks, learners with a "*"
                                behind, old and new of a joint configuration separated by "|" */
    RAFT_FACT_NODE,          /* the node states its own id in the protocol: `peer` */
    RAFT_FACT_START, /* the process began: what it reads of its files before its first message is what it remembers */
    RAFT_FACT_FAULT, /* `fault`, its word in `text`. Of a node: a connection met it, `peer` is the DRD name of the other
                        node, or "". Of the recorder (process 0): drd fault, `peer` names all nodes, with blanks between
                      */
    RAFT_FACT_WRITE_FAILED, /* a write, fsync or the like of a file of the protocol failed: `text` "fsync log: EIO" */
    RAFT_FACT_TEXT,         /* `text`: free words of a mark; no rule depends on it */
    RAFT_FACT_STOP,         /* the node was shut down inside its process; it is down until its next START */
    RAFT_FACT_REFUSED,      /* its store returned an error when it was given the entries from `index` to entry.index */
    RAFT_FACT_MISSING,      /* it looked for the entries from `index` to entry.index in its log, and did not get them */
    RAFT_FACT_UNPRINTED,    /* its log has entries from `index` to entry.index, which may be others than it showed there */
    RAFT_FACT_COMMITTED,    /* it has committed `entry`, at an earlier time that is not known */
    RAFT_FACT_LOG_END,      /* it leads `term`, and its whole log ends at `index` */
};

/* Values are digests. Two digests are reserved. */
#define CLIENT_VALUE_UNKNOWN UINT64_C(0)
#define CLIENT_VALUE_ABSENT UINT64_C(0xab5e27ab5e27ab5e) /* the key does not exist */

/* Stored facts hold the numbers of these two enums. */
enum client_kind {
    CLIENT_OTHER, /* not an operation on the value of one key: it stays out of the history */
    CLIENT_GET,
    CLIENT_PUT,
    CLIENT_DELETE,
    CLIENT_DELETE_RANGE, /* results of other operations refer to it by `range` */
    CLIENT_KINDS
};

/* What a result with `success` says about its operation. Without `success`, only CLIENT_REJECTED says anything. */
enum client_outcome {
    CLIENT_DONE,
    CLIENT_UNCHANGED, /* the condition was false, or the key to delete did not exist */
    CLIENT_REJECTED,  /* it had no effect, will have none, and observed nothing */
    CLIENT_OUTCOMES
};

/* The request of a client, or its result. A compare-and-swap is a put or delete with a condition. */
struct client_operation {
    char request[48]; /* the same in a request and its result, and in no other */
    char once[48];    /* the same in a request and its repetitions, whose command is to be applied once; "" unknown */
    char key[48];     /* what is read or written; "" unknown */
    char text[32], expected_text[32]; /* the start of `value` and of `expected`, for people; "" unknown */
    enum client_kind kind;       /* requests */
    enum client_outcome outcome; /* results */
    bool read;        /* asks for the state and is promised one that no acknowledged write is missing in (linearizable);
                         reads without that promise are RAFT_OTHER */
    bool via_leader;  /* whoever answers a read has asked the leader, in ways that are not told */
    bool may_expire;  /* put, result of a get: the key has a lease, and may disappear without a request */
    bool may_be_deleted; /* results: a range delete other than `range` may have removed the key */
    uint64_t value;   /* what a put writes or a get returns */
    uint64_t expected;          /* requests: the condition is that the key has this value; unknown: no such condition */
    uint64_t expected_revision; /* requests: the condition is that this revision last changed the key; 0 none */
    uint64_t revision; /* results: the revision of the store after the operation, if the server counts changes; 0 unknown */
    uint64_t modified; /* result of a get: the revision that last changed the key; 0 unknown */
    uint64_t range;    /* the number of a range delete: its own, or in a result the latest that covers the key; 0 none */
};

struct raft_message {
    enum raft_type type;
    uint64_t id;          /* the same at both ends of a connection, and nowhere else in the run; 0: unknown */
    char name[32];        /* the protocol's own word: "append_request" */
    char from[RAFT_NODE_NAME], to[RAFT_NODE_NAME]; /* ids in the protocol; "" unknown */
    uint64_t term;
    uint64_t prev_index, prev_term; /* AppendEntries; last log index and term in RequestVote and TimeoutNow;
                                       last included index and term in InstallSnapshot. In its result, as it
                                       is sent: the first index in the sender's log file; 0: none, or unknown */
    uint64_t commit;      /* leader_commit */
    uint64_t match;       /* results: last index that is acknowledged (success), or the hint (refused) */
    bool success;         /* results: granted, accepted */
    bool pre_vote;
    bool may_disregard;   /* RequestVote: no pre-vote, of a protocol whose servers disregard it while they hear a leader, unless
                             that leader asked for the election (section 6; dissertation, 3.10 and 4.2.3). Results: who asked
                             looks at no term in this one, but in the next of another kind */
    bool commit_only;     /* AppendEntries: a heartbeat that says nothing of the log, and of `commit` no more than what the
                             receiver has acknowledged. RAFT_OTHER: it names `commit`, and verifies nothing of the log */
    bool queued;          /* it may have been made some time before it was sent, so that what its sender heard
                             meanwhile is not in it */
    bool diverges;        /* with `commit_only`: the leader's log has no entry of `prev_term` or earlier after index `match`,
                             and none of the receiver's later terms. The receiver deletes such entries */
    char vote[RAFT_NODE_NAME]; /* RequestVoteResult: whom the sender voted for, where it says */
    uint64_t asked;       /* results: term of the request that they answer, where that is known; 0 unknown */
    uint64_t round;       /* a result has that of the AppendEntries or InstallSnapshot it answers, where it says; 0 unknown */
    size_t entries;       /* AppendEntries; InstallSnapshot: one of type 'm', the configuration, where it can be read */
    const struct raft_entry *entry;
    size_t length;        /* bytes on the wire */
    /* RAFT_CLIENT_REQUEST and _RESULT only. entry[0] is the command of a request that asks for one (digest as in the log);
     * `match` the index that a result names, `success` that the client may rely on it. */
    struct client_operation client;
};

struct database_view;

struct raft_fact {
    enum raft_fact_kind kind;
    uint32_t process;     /* of the node that shows it */
    uint64_t sequence;    /* its event */
    uint32_t part;        /* among the facts of that event (sources/fact_parts.h); 0: the event itself names it */
    uint32_t thread;      /* that did it; 0 the main thread */
    uint32_t group;       /* the Raft group, if the source names one; else 0, and raft/groups.h infers the clusters */
    uint64_t time;        /* ns */
    /* Facts that files show come at the write (`written`), and once more when they are on stable storage (`durable`, with
     * `again` if they came before): sequence and time are then those of the fsync. `loaded`: the node read it back. */
    bool written, durable, again, loaded;
    bool cast;            /* VOTE: the file keeps the vote's own term, so that the vote cannot be the one of an earlier term */
    bool is_same_cluster; /* START: the source knows that this is no node of a new cluster */
    bool deferred;        /* CONFIGURATION: it is committed, and the node uses it from when it has applied it, which is not seen */
    const char *protocol; /* adapter name */
    char self[RAFT_NODE_NAME]; /* the id of the node that shows it, where several may share the process; "" unknown */
    bool inside;          /* SENT, RECEIVED: the node at the other end is in the same process */
    bool is_unordered;    /* only clocks tell whether it came before what other nodes did */
    bool is_sampled;      /* the change happened at any time since the node last showed its state, perhaps before a send */
    bool is_delivered;    /* APPLY: a mark that counts as a delivery; see fact_is_delivery */
    bool is_restored;     /* APPLY without a term: the state machine has loaded a snapshot up to `index` */
    uint64_t term, index;
    int role;             /* 0 follower, 1 candidate, 2 leader, 3 learner */
    enum fault_kind fault;
    char peer[RAFT_NODE_NAME];
    struct raft_entry entry;
    const struct raft_message *message; /* SENT, RECEIVED; valid during the callback */
    const char *text;
    /* APPLY: `index` is the number that the state machine's database holds. It says nothing about the commit index. */
    bool from_database;
    uint64_t revision;                    /* with `from_database`: the number of its latest change; 0 unknown */
    const struct database_view *database; /* with `from_database`: its content, or NULL; valid during the callback */
};

typedef void (*raft_fact_fn)(void *context, const struct raft_fact *fact);

/* Walk the whole run in causal order and hand every fact to `fn`. Memory in proportion to open connections and files,
 * not to the run. Returns false on a damaged run. */
bool protocol_walk(struct store *s, raft_fact_fn fn, void *context, struct drd_error *e);

/* "RequestVote", "AppendEntriesResult", ..., of clients' requests too; "" for other messages. */
const char *raft_type_name(enum raft_type type);

/* Make the rows people query (docs/sql.md) if they are missing or of an older version. `progress` may be NULL: called with
 * events done and total. */
bool protocol_index(struct store *s, void (*progress)(void *context, uint64_t done, uint64_t total), void *context,
                    struct drd_error *e);
bool protocol_is_indexed(struct store *s);
/* The same for a run that is kept, by its path. A run without rows is whole: a failure here is none of whoever keeps it. */
void protocol_index_kept(const char *path);
/* The same for as long as the run is open, and nothing is written to its file. */
bool protocol_index_session(struct store *s, void (*progress)(void *context, uint64_t done, uint64_t total), void *context,
                            struct drd_error *e);

#endif
