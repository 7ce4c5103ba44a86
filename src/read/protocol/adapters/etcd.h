/* What the parts of the etcd adapter share: etcd.c, the peers' HTTP connections; etcd_raft.c, raftpb; etcd_members.c, membership;
 * etcd_files.c, the write-ahead log. Sources: etcdserver/api/rafthttp, raft/raftpb/raft.proto, etcdserver/etcdserverpb and wal of etcd 3.4. */
#ifndef DRD_PROTOCOL_ADAPTERS_ETCD_H
#define DRD_PROTOCOL_ADAPTERS_ETCD_H

#include "formats/protobuf.h"
#include "protocol/adapter.h"
#include "protocol/database.h"
#include "protocol/http2.h"
#include "protocol/stored.h"

/* --- raftpb --- */

enum etcd_message { ETCD_PROPOSAL = 2, ETCD_APPEND = 3, ETCD_APPEND_RESPONSE, ETCD_VOTE, ETCD_VOTE_RESPONSE, ETCD_SNAPSHOT, ETCD_HEARTBEAT,
                    ETCD_HEARTBEAT_RESPONSE, ETCD_READ_INDEX = 15, ETCD_READ_INDEX_RESPONSE, ETCD_PRE_VOTE, ETCD_PRE_VOTE_RESPONSE, ETCD_MESSAGES = 24 };

const char *etcd_message_name(uint64_t type); /* as etcd calls it; NULL: there is none */
/* An Entry. False: it is none. */
bool etcd_entry(struct raft_entry *entry, const uint8_t *data, size_t length);
/* A Message. What `m` has then is the caller's to free with message_entries_free, also after false. */
bool etcd_message(struct raft_message *m, const uint8_t *data, size_t length);
void etcd_id(char out[RAFT_NODE_NAME], uint64_t id); /* as etcd prints it; "" for 0 */

/* --- etcd_request.c --- */

/* "lease revoke 694d77aa9e38260f". Leaves `out` alone if the content is no request of etcd. */
void etcd_request_text(const uint8_t *data, size_t length, char *out, size_t size);
/* For database_view.each: the changes that an Entry asks for. `entry` is a struct pb at its start. */
void etcd_request_changes(const void *entry, database_change_fn fn, void *context);

/* --- etcd_members.c --- */

enum etcd_entry_type { ETCD_NORMAL, ETCD_CHANGE, ETCD_CHANGE_V2 };

/* Who is a member, as the entries of a log change it. */
#define ETCD_MEMBERS 64
enum etcd_role { ETCD_VOTER = 1, ETCD_LEARNER = 2, ETCD_LEAVING = 4 }; /* the last: a voter of the old one of a joint configuration */
struct etcd_member {
    uint64_t id;
    uint64_t url;  /* digest of its peer URL; 0: unknown */
    uint8_t roles; /* enum etcd_role, as bits */
};
/* The latest members that were removed, each with the index of its removal. */
#define ETCD_REMOVALS 16
struct etcd_removals {
    uint64_t id[ETCD_REMOVALS], index[ETCD_REMOVALS];
    size_t count;
};
struct etcd_members {
    uint64_t index, term; /* of the entry that made it so */
    struct etcd_member member[ETCD_MEMBERS];
    size_t count;
    struct etcd_removals removed;
    bool is_uncertain;            /* The server may refuse other changes than DRD expects. */
    struct stored_member changed; /* by the entry at `index` */
};
/* Applies the content of a membership entry. False: it is malformed, or the etcd server refuses it. */
bool etcd_members_change(struct etcd_members *m, enum etcd_entry_type type, const uint8_t *data, size_t length);
/* "add 3, remove 1". Leaves `out` alone if the content is malformed. */
void etcd_change_text(enum etcd_entry_type type, const uint8_t *data, size_t length, char *out, size_t size);
/* That of a ConfState. */
bool etcd_members_state(struct etcd_members *m, const uint8_t *data, size_t length);
/* Takes the peer URLs from the v2 store in a snapshot's data, and reports the snapshot's members. */
void etcd_members_snapshot(struct etcd_members *m, struct walk *w, const uint8_t *store, size_t length);
/* Sets the status and the URLs from a member's JSON. False: it is malformed. */
bool etcd_member_read(struct stored_member *member, const void *json, size_t length);
char *etcd_members_text(const struct etcd_members *m); /* as RAFT_FACT_CONFIGURATION has it; malloc'ed */

/* --- the adapter's functions for files --- */

/* The Message with which a snapshot begins: the log of who gets it does not say who the members are then. */
void etcd_snapshot_sent(void *state, const uint8_t *message, size_t length);
/* The process has committed up to `commit`. Its WAL shows that only later, because it is not flushed for a commit. */
void etcd_commit_sent(void *state, struct walk *w, const struct flow_at *at, uint64_t commit);
void *etcd_create(void);
void etcd_destroy(void *state);
bool etcd_file_mine(const struct flow_write *content);
void *etcd_file_create(void *state, const char *path);
void etcd_file_destroy(void *file);
void etcd_file_write(void *state, struct walk *w, void *file, const struct flow_write *write);
void etcd_file_read(void *state, struct walk *w, void *file, const struct flow_write *content);

/* --- the write-ahead log and the database, for etcd_stored.c --- */

enum etcd_record_type { ETCD_RECORD_METADATA = 1, ETCD_RECORD_ENTRY, ETCD_RECORD_STATE, ETCD_RECORD_CHECKSUM, ETCD_RECORD_SNAPSHOT };
struct etcd_record {
    uint64_t type;
    uint32_t crc; /* CRC-32C of the data of all records up to this one */
    const uint8_t *data;
    size_t length;
};
/* The checksum up to the last record that was read. */
struct etcd_chain {
    bool is_known;
    uint32_t crc;
};
struct etcd_chain *etcd_chain(void *state); /* at the end of the previous stored segment */
/* Bytes of the record that begins here, with its length field and its padding; 0: there is none. */
size_t etcd_record_length(const uint8_t *p);
bool etcd_record_read(const uint8_t *p, size_t whole, struct etcd_record *record);
/* Reports the facts of a stored record. NULL: the segment ends. */
void etcd_record_loaded(void *state, struct walk *w, const char *path, const struct etcd_record *record);
/* A snapshot file has this Snapshot. The log's earlier changes no longer matter. */
void etcd_members_loaded(void *state, struct walk *w, const uint8_t *snapshot, size_t length);

bool etcd_db_is_stored(const struct stored_file *file);
void etcd_db_stored_read(void *state, struct walk *w, struct stored_file *file);

/* --- etcd_client.c --- */

#define ETCD_BOUND_MAX 96
#define ETCD_RANGES_MAX 256

/* The start of a key: enough to compare it with the bound of a range. */
struct etcd_key {
    uint8_t data[ETCD_BOUND_MAX + 1];
    uint8_t length;
};
/* A range of keys that clients have asked to delete. */
struct etcd_range {
    struct etcd_key from, to;
    unsigned pending;          /* requests without a result */
    uint64_t revision, number; /* of the latest delete that removed something */
    uint64_t numbered;         /* etcd_ranges.numbered when that was answered */
};
struct etcd_ranges {
    struct etcd_range range[ETCD_RANGES_MAX];
    size_t count;
    uint64_t numbered; /* requests so far */
    bool has_others;   /* some ranges did not fit: any key may have been deleted */
};
struct etcd_ranges *etcd_ranges(void *state); /* that clients have deleted */
bool etcd_call(void *state, struct walk *w, struct way *way, struct http2_call *call, const uint8_t *bytes, size_t length,
               const struct flow_at *at, char name[32]);

#endif
