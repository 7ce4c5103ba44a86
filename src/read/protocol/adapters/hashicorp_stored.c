/* hashicorp/raft: data directories that nobody recorded, as Consul, Nomad and Vault lay them out. */
#include <endian.h>
#include <string.h>

#include "protocol/adapters/hashicorp.h"
#include "protocol/bolt.h"
#include "protocol/stored.h"
#include "util/checksum.h"
#include "util/digits.h"
#include "util/json_read.h"

#define META_JSON_MAX (1u << 20)
#define SNAPSHOT_FILES "snapshots/*-*-*[0-9]/[ms][et]*.[jb]*n" /* meta.json, then state.bin */
#define SEGMENT_NAME "????????????????????[-]????????????????.wal"

/* --- snapshots --- */

/* meta.json has the eight bytes of the checksum in base64. */
static bool crc_matches(uint64_t crc, const char *text)
{
    const uint64_t bytes = htobe64(crc);
    char expected[BASE64_ENCODE_RAW_LENGTH(sizeof bytes) + 1];
    return strcmp(base64_write(&bytes, sizeof bytes, expected), text) == 0;
}

static enum stored_damage state_check(struct stored_file *f, const json_t *meta)
{
    const char *expected = json_string_value(json_object_get(meta, "CRC"));
    if (!expected) /* The program has its own snapshot store. */
        return STORED_SOUND;
    if (f->size < jr_uint(meta, "Size"))
        return STORED_CUT;

    uint64_t crc = 0;
    for (size_t done = 0; done < f->size; done += STORED_PIECE) {
        size_t piece = f->size - done < STORED_PIECE ? f->size - done : STORED_PIECE;
        f->touch(f->context, done, piece);
        crc = checksum_crc64(crc, f->data + done, piece);
    }
    return crc_matches(crc, expected) ? STORED_SOUND : STORED_CHECKSUM;
}

/* A snapshot counts if it has both files. The node may have been deleting it. */
static void snapshot_read(void *state, struct walk *w, struct stored_file *f)
{
    struct hashicorp_stored *s = &((struct hashicorp *)state)->stored;
    if (stored_is_named(f, "meta.json")) {
        json_decref(s->snapshot);
        s->snapshot = f->size <= META_JSON_MAX ? json_loadb((const char *)f->data, f->size, 0, NULL) : NULL;
        s->snapshot_directory = hashicorp_directory(f->path);
        if (!json_integer_value(json_object_get(s->snapshot, "Index")))
            stored_report(f, 0, STORED_MALFORMED);
        return;
    }
    if (!stored_is_named(f, "state.bin") || s->snapshot_directory != hashicorp_directory(f->path))
        return;

    const enum stored_damage damage = state_check(f, s->snapshot);
    stored_report(f, damage == STORED_CUT ? f->size : 0, damage);
    hashicorp_snapshot_found(state, w, s->snapshot, true, 1);
}

static void id_read(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    stored_id_read(w, f, "");
}

/* --- raft-boltdb --- */

static bool is_store(const struct stored_file *f)
{
    return bolt_has_bucket(f->data, f->size, "logs") && bolt_has_bucket(f->data, f->size, "conf");
}

static bool is_log_store(const struct stored_file *f)
{
    return stored_is_named(f, "raft.db") || (is_store(f) && !bolt_is_empty(f->data, f->size, "logs"));
}

/* Some programs keep term and vote in a second database. */
static bool is_stable_store(const struct stored_file *f, const char *anchor, bool is_only)
{
    return is_only && strcmp(f->path, anchor) != 0 && is_store(f) && bolt_is_empty(f->data, f->size, "logs");
}

static const struct stored_part boltdb_parts[] = {
    {"../node-id", STORED_STATE, id_read, NULL},
    {"../vault.db", STORED_DATABASE, hashicorp_vault_stored_read, NULL},
    {SNAPSHOT_FILES, STORED_SNAPSHOT, snapshot_read, NULL},
    {"*", STORED_STATE, hashicorp_store_stored_read, is_stable_store},
    {"@", STORED_LOG, hashicorp_store_stored_read, NULL},
    {0},
};

const struct stored_format stored_boltdb = {
    .system = "hashicorp/raft",
    .adapter = &adapter_hashicorp,
    .is_anchor = is_log_store,
    .parts = boltdb_parts,
    .has_terms = true,
    .leader_writes_first = true,
};

/* --- raft-wal --- */

static bool is_wal(const struct stored_file *f)
{
    return stored_is_named(f, "wal-meta.db") || stored_is_named(f, SEGMENT_NAME);
}

static const struct stored_part wal_parts[] = {
    {"../../node-id", STORED_STATE, id_read, NULL},
    {"../../vault.db", STORED_DATABASE, hashicorp_vault_stored_read, NULL},
    {"../" SNAPSHOT_FILES, STORED_SNAPSHOT, snapshot_read, NULL},
    {"wal-meta.db", STORED_STATE, hashicorp_store_stored_read, NULL},
    {SEGMENT_NAME, STORED_LOG, hashicorp_segment_stored_read, NULL},
    {0},
};

const struct stored_format stored_raft_wal = {
    .system = "hashicorp/raft",
    .adapter = &adapter_hashicorp,
    .is_anchor = is_wal,
    .parts = wal_parts,
    .has_checksums = true,
    .has_terms = true,
    .leader_writes_first = true,
};
