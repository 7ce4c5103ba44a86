/* KRaft, the Raft of Apache Kafka 4.0 to 4.4: what the files of its adapter share.
 *
 * Kafka's epoch is the term. Its offsets start at 0, so an entry's index is its offset plus 1, and an end offset or a
 * high watermark is the index of the last entry before it. */
#ifndef DRD_PROTOCOL_ADAPTERS_KRAFT_H
#define DRD_PROTOCOL_ADAPTERS_KRAFT_H

#include "protocol/adapter.h"
#include "protocol/stored.h"

/* --- kraft_field.c: Kafka's encoding --- */

/* Bytes that are read from their start. After a read past their end `is_bad` is set, and all reads return 0. */
struct kraft_bytes {
    const uint8_t *data;
    size_t length;
    bool is_bad;
};

#define KRAFT_UUID 16

struct kraft_bytes kraft_take(struct kraft_bytes *b, uint64_t length);
int64_t kraft_int(struct kraft_bytes *b, unsigned size); /* signed and big-endian */
uint64_t kraft_varint(struct kraft_bytes *b);
int64_t kraft_zigzag(struct kraft_bytes *b);
uint64_t kraft_count(struct kraft_bytes *b);            /* of a compact array; 0 if it is null */
struct kraft_bytes kraft_string(struct kraft_bytes *b); /* a compact string or set of records */
/* Reads the tagged fields that end a structure, and keeps those with a tag below `count`. A missing one has no data. */
void kraft_tags(struct kraft_bytes *b, struct kraft_bytes *tag, size_t count);
/* An epoch or an offset. Kafka writes -1 if it is unknown, which becomes 0. */
uint64_t kraft_position(struct kraft_bytes *b, unsigned size);
/* A node's id as text; "" for -1. */
void kraft_id(int64_t id, char out[RAFT_NODE_NAME]);

/* --- kraft_batch.c: record batches, which are the same in messages, segments and snapshots --- */

#define KRAFT_FOOTER "SnapshotFooter" /* the text of a snapshot's last record */

/* Checks the batch at the start of the bytes. Sets `length` if the batch states a plausible one. */
enum stored_damage kraft_batch_check(const uint8_t *data, size_t size, size_t *length);
/* The index of the entry before a sound batch, and of its last entry. */
uint64_t kraft_batch_previous(const uint8_t *batch);
uint64_t kraft_batch_last(const uint8_t *batch);
uint64_t kraft_batch_term(const uint8_t *batch);
/* Adds the entries of a sound batch to the message. False: its records are malformed, or too many. */
bool kraft_batch_entries(const uint8_t *batch, size_t length, struct raft_message *m);

/* --- kraft_files.c: the metadata directory of a recorded node --- */

#define KRAFT_DIRECTORY "__cluster_metadata-0"

void *kraft_files_create(void);
void kraft_files_destroy(void *state);
bool kraft_file_mine(const struct flow_write *content);
void *kraft_file_create(void *state, const char *path);
void kraft_file_destroy(void *file);
void kraft_file_write(void *state, struct walk *w, void *file, const struct flow_write *write);
void kraft_file_read(void *state, struct walk *w, void *file, const struct flow_write *content);
void kraft_resized(void *state, struct walk *w, const char *path, uint64_t size, const struct flow_at *at);
void kraft_renamed(void *state, struct walk *w, const char *from, const char *to, const struct flow_at *at);
void kraft_removed(void *state, struct walk *w, const char *path, const struct flow_at *at);

/* --- kraft_state.c: the small files, and the names of files --- */

#define KRAFT_VOTERS_TEXT 1024

struct kraft_identity { /* meta.properties */
    char node[RAFT_NODE_NAME], cluster[RAFT_NODE_NAME];
};

struct kraft_election { /* quorum-state */
    uint64_t term;
    char vote[RAFT_NODE_NAME], leader[RAFT_NODE_NAME];
    char voters[KRAFT_VOTERS_TEXT]; /* "" if they are in the log */
};

/* These functions return false if the content or the name is not of their kind. */
bool kraft_identity_parse(const uint8_t *data, size_t size, struct kraft_identity *out);
bool kraft_election_parse(const uint8_t *data, size_t size, struct kraft_election *out);
bool kraft_segment_name(const char *path, uint64_t *previous); /* the index before its first entry */
bool kraft_snapshot_name(const char *path, struct raft_fact *snapshot);

#endif
