/* nats-server: the directory of one Raft group, STORE/jetstream/$SYS/_js_/GROUP. Sources: server/raft.go and
 * server/filestore.go of 2.9 to 2.15.
 *
 * The log is a stream of messages in blocks. Each message is one AppendEntries as its leader encoded it, and counts as
 * one entry whatever it carries. Numbers are little-endian. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include "protocol/stored.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/highway_hash.h"
#include "util/sha256.h"
#include "util/text.h"

#define ID_LENGTH 8
#define ID_DIGITS "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define HASH_LENGTH 8
#define PEERS_MOST 256

/* Offsets in a record of a block: length (4), sequence (8), time (8), the subject's length (2), message, hash. */
enum { RECORD_SEQUENCE = 4, RECORD_SUBJECT = 20, RECORD_MESSAGE = 22 };
#define RECORD_MOST (64u << 20)
#define SEQUENCE_ERASED (UINT64_C(1) << 63)
#define SEQUENCE_TOMBSTONE (UINT64_C(1) << 62)

/* Offsets in an AppendEntries. Each of its parts has a length (4), a type (1) and data. */
enum { APPEND_TERM = 8, APPEND_COMMIT = 16, APPEND_PREVIOUS = 32, APPEND_COUNT = 40, APPEND_PARTS = 42 };
enum { PART_NORMAL, PART_OLD_SNAPSHOT, PART_PEER_STATE, PART_ADD_PEER, PART_REMOVE_PEER, PART_TRANSFER, PART_SNAPSHOT };

/* Offsets in a snapshot: term (8), index (8), the length of the peers (4), peers, data, hash. */
enum { SNAPSHOT_INDEX = 8, SNAPSHOT_LEAST = 20 + HASH_LENGTH };

static const struct protocol_adapter adapter_nats = {.name = "nats"};

/* --- names and keys --- */

/* The path of a file of the group, from the path of a file in one of the group's subdirectories. */
static char *group_path(const struct stored_file *f, const char *name)
{
    const char *end = text_base_name(f->path);
    if (end > f->path)
        end--;
    while (end > f->path && end[-1] != '/')
        end--;
    return xasprintf("%.*s%s", (int)(end - f->path), f->path, name);
}

static bool is_encrypted(const struct stored_file *f)
{
    char *key = group_path(f, "meta.key");
    const bool has_key = access(key, F_OK) == 0;
    free(key);
    return has_key;
}

/* The key of a file's checksums depends on the group's name. A copy of its directory may have another name. */
static void hash_begin(struct highway_hash *hash, const struct stored_file *f, const char *suffix)
{
    char *path = group_path(f, "meta.inf");
    json_t *meta = json_load_file(path, 0, NULL);
    const char *name = json_string_value(json_object_get(meta, "name"));
    char *slash = strrchr(path, '/');
    if (slash)
        *slash = '\0';

    char *text = xasprintf("%s%s", name ? name : text_base_name(path), suffix);
    uint8_t key[SHA256_SIZE];
    sha256_of(text, strlen(text), key);
    highway_hash_init(hash, key);
    free(text);
    json_decref(meta);
    free(path);
}

/* Whether the hash at `end` is that of the bytes from `offset` on. */
static bool hash_matches(struct highway_hash hash, struct stored_file *f, size_t offset, size_t end)
{
    for (; offset < end; offset += STORED_PIECE) {
        const size_t piece = end - offset < STORED_PIECE ? end - offset : STORED_PIECE;
        f->touch(f->context, offset, piece);
        highway_hash_add(&hash, f->data + offset, piece);
    }
    return highway_hash_end(&hash) == le64(f->data + end);
}

/* Leaves `out` empty if the bytes are no id. */
static void id_parse(const uint8_t *id, char out[RAFT_NODE_NAME])
{
    *out = '\0';
    for (size_t i = 0; i < ID_LENGTH; i++) {
        if (!id[i] || !strchr(ID_DIGITS, id[i]))
            return;
    }
    address_name(out, id, ID_LENGTH);
}

static void id_of_name(const char *server_name, char out[RAFT_NODE_NAME])
{
    uint8_t digest[SHA256_SIZE];
    sha256_of(server_name, strlen(server_name), digest);
    for (size_t i = 0; i < ID_LENGTH; i++)
        out[i] = ID_DIGITS[digest[i] % strlen(ID_DIGITS)];
    out[ID_LENGTH] = '\0';
}

static int id_compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* --- term, vote and members --- */

static void term_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    if (f->size < sizeof(uint64_t)) {
        stored_report(f, f->size, STORED_CUT);
        return;
    }

    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .term = le64(f->data)};
    walk_file_fact(w, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = vote.term});
    if (f->size >= sizeof(uint64_t) + ID_LENGTH)
        id_parse(f->data + sizeof(uint64_t), vote.peer);
    if (*vote.peer)
        walk_file_fact(w, &vote);
}

/* The file has the size of the cluster (4), the number of ids (4), and the ids. */
static void peers_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    const size_t count = f->size >= 8 ? le32(f->data + 4) : 0;
    if (f->size < 8 + count * ID_LENGTH || count > PEERS_MOST) {
        stored_report(f, 0, count > PEERS_MOST ? STORED_MALFORMED : STORED_CUT);
        return;
    }
    if (!count || count != le32(f->data)) /* A new server learns the ids one by one. */
        return;

    /* Their order differs between the nodes. */
    char id[PEERS_MOST][RAFT_NODE_NAME];
    for (size_t i = 0; i < count; i++) {
        id_parse(f->data + 8 + i * ID_LENGTH, id[i]);
        if (!*id[i]) {
            stored_report(f, 8 + i * ID_LENGTH, STORED_MALFORMED);
            return;
        }
    }
    qsort(id, count, sizeof *id, id_compare);

    char members[PEERS_MOST * (ID_LENGTH + 1)];
    for (size_t i = 0; i < count; i++) {
        memcpy(members + i * (ID_LENGTH + 1), id[i], ID_LENGTH);
        members[i * (ID_LENGTH + 1) + ID_LENGTH] = i + 1 < count ? ' ' : '\0';
    }
    walk_file_fact(w, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .text = members});
}

/* --- snapshots --- */

static void snapshot_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    if (f->size < SNAPSHOT_LEAST) {
        stored_report(f, f->size, STORED_CUT);
        return;
    }

    struct highway_hash hash;
    hash_begin(&hash, f, "");
    if (!hash_matches(hash, f, 0, f->size - HASH_LENGTH)) {
        stored_report(f, 0, STORED_CHECKSUM);
        return;
    }
    const uint64_t index = le64(f->data + SNAPSHOT_INDEX);
    walk_file_fact(w, &(struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .index = index, .term = le64(f->data)});
}

/* --- the log --- */

struct block {
    struct walk *walk;
    struct stored_file *file;
    struct highway_hash hash; /* with the block's key, and no bytes yet */
};

static enum stored_damage record_check(void *context, size_t offset, size_t *length)
{
    struct block *b = context;
    const uint8_t *record = b->file->data + offset;
    const size_t left = b->file->size - offset;
    if (left < RECORD_MESSAGE)
        return STORED_CUT;
    if (!le32(record))
        return STORED_ZEROS;

    /* Messages of the log have no subject and no headers. */
    const size_t whole = le32(record);
    if (whole < RECORD_MESSAGE + HASH_LENGTH || whole > RECORD_MOST || le16(record + RECORD_SUBJECT))
        return STORED_MALFORMED;
    *length = whole;
    if (whole > left)
        return STORED_CUT;

    struct highway_hash hash = b->hash;
    highway_hash_add(&hash, record + RECORD_SEQUENCE, RECORD_SUBJECT - RECORD_SEQUENCE);
    const bool matches = hash_matches(hash, b->file, offset + RECORD_MESSAGE, offset + whole - HASH_LENGTH);
    return matches ? STORED_SOUND : STORED_CHECKSUM;
}

/* A command starts with binary fields. Its first text is a subject or a configuration. */
static void command_describe(struct raft_entry *entry, const uint8_t *data, size_t length)
{
    const size_t text_least = 4;
    size_t start = 0;
    size_t end = 0;
    for (; end < length && end - start < sizeof entry->text; end++) {
        const bool is_text = data[end] >= ' ' && data[end] <= '~';
        if (!is_text && end - start >= text_least)
            break;
        if (!is_text)
            start = end + 1;
    }
    if (end - start >= text_least)
        entry_text(entry->text, sizeof entry->text, data + start, end - start);
}

static void entry_describe(struct raft_entry *entry, uint8_t type, const uint8_t *data, size_t length)
{
    static const char *const names[] = {
        [PART_OLD_SNAPSHOT] = "Snapshot",  [PART_PEER_STATE] = "PeerState",    [PART_ADD_PEER] = "AddPeer",
        [PART_REMOVE_PEER] = "RemovePeer", [PART_TRANSFER] = "LeaderTransfer", [PART_SNAPSHOT] = "Snapshot",
    };
    if (type == PART_NORMAL) {
        command_describe(entry, data, length);
    } else if (type <= PART_SNAPSHOT) {
        entry->type = type == PART_ADD_PEER || type == PART_REMOVE_PEER ? 'm' : 'n';
        text_copy(names[type], entry->text, sizeof entry->text);
    }
}

/* Newer servers append the term of the leader that sent the message, which differs between the nodes. */
static bool entry_parse(const uint8_t *message, size_t length, struct raft_entry *entry)
{
    if (length < APPEND_PARTS || le64(message + APPEND_PREVIOUS) + 1 != entry->index)
        return false;

    size_t end = APPEND_PARTS;
    for (size_t parts = le16(message + APPEND_COUNT); parts; parts--) {
        if (length - end < 5 || !le32(message + end) || le32(message + end) > length - end - 4)
            return false;
        end += 4 + le32(message + end);
    }
    const uint8_t *first = message + APPEND_PARTS;
    entry->term = le64(message + APPEND_TERM);
    entry_content(entry, 'c', first, end - APPEND_PARTS);
    if (end > APPEND_PARTS)
        entry_describe(entry, first[4], first + 5, le32(first) - 1);
    return true;
}

static void record_take(void *context, size_t offset, size_t length)
{
    struct block *b = context;
    const uint8_t *record = b->file->data + offset;
    const uint8_t *message = record + RECORD_MESSAGE;
    struct raft_entry entry = {.index = le64(record + RECORD_SEQUENCE)};
    if (!entry.index || entry.index & (SEQUENCE_ERASED | SEQUENCE_TOMBSTONE))
        return;
    if (!entry_parse(message, length - RECORD_MESSAGE - HASH_LENGTH, &entry)) {
        stored_report(b->file, offset, STORED_MALFORMED);
        return;
    }

    struct raft_fact leader = {.kind = RAFT_FACT_ROLE, .term = entry.term, .role = 2};
    id_parse(message, leader.peer);
    if (*leader.peer)
        walk_file_fact(b->walk, &leader);
    walk_file_fact(b->walk, &(struct raft_fact){
                                .kind = RAFT_FACT_APPEND, .index = entry.index, .term = entry.term, .entry = entry});
    const uint64_t commit = le64(message + APPEND_COMMIT);
    if (commit && commit <= entry.index)
        walk_file_fact(b->walk, &(struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = commit});
}

static void block_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    if (is_encrypted(f)) {
        stored_report(f, 0, STORED_UNREAD);
        return;
    }

    struct block b = {.walk = w, .file = f};
    char suffix[32];
    snprintf(suffix, sizeof suffix, "-%llu", strtoull(text_base_name(f->path), NULL, 10));
    hash_begin(&b.hash, f, suffix);

    const struct stored_records records = {&b, 1, record_check, record_take};
    stored_appended_read(f, &records);
}

/* A group with memory storage has these files too, but no log. */
static bool is_anchor(const struct stored_file *f)
{
    if (!stored_is_named(f, "peers.idx") && !stored_is_named(f, "tav.idx"))
        return false;

    char *path = xasprintf("%.*smeta.inf", (int)(text_base_name(f->path) - f->path), f->path);
    const bool has_log = access(path, F_OK) == 0;
    free(path);
    return has_log;
}

static const struct stored_part parts[] = {
    {"tav.idx", STORED_STATE, term_read, NULL},
    {"peers.idx", STORED_STATE, peers_read, NULL},
    {"snapshots/snap.[0-9]*.*[0-9]", STORED_SNAPSHOT, snapshot_read, NULL},
    {"msgs/[0-9]*.blk", STORED_LOG, block_read, NULL},
    {0},
};

static const char *const groups[] = {"jetstream/*/_js_/*/meta.inf", "*/_js_/*/meta.inf", "_js_/*/meta.inf", NULL};

const struct stored_format stored_nats = {
    .system = "nats-server",
    .adapter = &adapter_nats,
    .is_anchor = is_anchor,
    .parts = parts,
    .groups = groups,
    .main_group = "_meta_",
    .id_of_name = id_of_name,
    .has_checksums = true,
    .has_terms = true,
    .has_exact_id = true,
    .has_snapshots = true,
};
