/* etcd: a data directory that nobody recorded. Sources: wal/decoder.go, etcdserver/api/snap/snapshotter.go. */
#include <string.h>

#include "protocol/adapters/etcd.h"
#include "protocol/stored.h"
#include "util/bytes.h"
#include "util/checksum.h"

#define SEGMENT_SIZE 64000000 /* preallocated */
#define SEGMENT_NAME "????????????????[-]????????????????.wal"

/* --- the write-ahead log --- */

struct segment {
    void *state;
    struct walk *walk;
    struct stored_file *file;
    struct etcd_record record; /* that was checked last */
    /* Each checksum continues the one before. After a mismatch, either the stored or the computed one is right. */
    uint32_t stored, computed;
};

static enum stored_damage record_check(void *context, size_t offset, size_t *length)
{
    struct segment *s = context;
    const uint8_t *p = s->file->data + offset;
    const size_t left = s->file->size - offset;
    if (left < 8)
        return STORED_CUT;
    if (!le64(p))
        return STORED_ZEROS;

    const size_t whole = etcd_record_length(p);
    if (!whole)
        return STORED_MALFORMED;
    if (whole > left)
        return STORED_CUT;

    *length = whole - (p[7] & 7); /* The padding says nothing about a torn write. */
    s->file->touch(s->file->context, offset, whole);
    if (!etcd_record_read(p, whole, &s->record))
        return STORED_MALFORMED;

    const struct etcd_record *r = &s->record;
    const bool begins_chain = !offset && r->type == ETCD_RECORD_CHECKSUM;
    uint32_t computed = begins_chain ? r->crc : checksum_crc32c(s->stored, r->data, r->length);
    if (computed != r->crc && s->computed != s->stored)
        computed = checksum_crc32c(s->computed, r->data, r->length);
    s->stored = r->crc;
    s->computed = computed;
    if (computed != r->crc)
        return STORED_CHECKSUM;

    *length = whole;
    return STORED_SOUND;
}

static void record_take(void *context, size_t offset, size_t length)
{
    struct segment *s = context;
    const struct etcd_chain *chain = etcd_chain(s->state);
    (void)length;
    if (!offset && chain->is_known && chain->crc != s->record.crc)
        stored_report(s->file, 0, STORED_SEQUENCE);
    etcd_record_loaded(s->state, s->walk, s->file->path, &s->record);
}

static void segment_read(void *state, struct walk *w, struct stored_file *f)
{
    struct segment s = {.state = state, .walk = w, .file = f};
    const struct stored_records records = {&s, 8, record_check, record_take};
    struct stored_tail tail = stored_records_read(f, 0, f->size, &records);

    /* The last write to a segment extends the file beyond its preallocated size. */
    const bool was_growing = tail.damage == STORED_CUT && f->size >= SEGMENT_SIZE;
    if (f->is_last && (was_growing || stored_tail_is_torn(f, &tail, 1)))
        tail.damage = STORED_TORN;
    if (tail.damage == STORED_SOUND && !s.record.type) /* A segment gets its name only after its first records. */
        tail.damage = f->size ? STORED_ZEROS : STORED_CUT;
    stored_report(f, tail.offset, tail.damage);

    *etcd_chain(state) = (struct etcd_chain){.is_known = tail.damage == STORED_SOUND, .crc = s.stored};
    etcd_record_loaded(state, w, f->path, NULL);
}

/* --- snapshots --- */

static uint32_t range_crc(struct stored_file *f, const uint8_t *data, size_t length)
{
    uint32_t crc = 0;
    for (size_t done = 0; done < length; done += STORED_PIECE) {
        size_t piece = length - done < STORED_PIECE ? length - done : STORED_PIECE;
        f->touch(f->context, (size_t)(data - f->data) + done, piece);
        crc = checksum_crc32c(crc, data + done, piece);
    }
    return crc;
}

/* The file is {1: checksum, 2: Snapshot {1: data, 2: metadata {1: ConfState, 2: index, 3: term}}}. */
static void snapshot_read(void *state, struct walk *w, struct stored_file *f)
{
    size_t length = 0;
    const uint8_t *snapshot = pb_find(f->data, f->size, 2, &length);
    if (!snapshot) { /* etcd writes the file in place, and uses it only when it is complete. */
        stored_report(f, 0, f->is_last ? STORED_TORN : STORED_MALFORMED);
        return;
    }
    if (range_crc(f, snapshot, length) != pb_number(f->data, f->size, 1)) {
        stored_report(f, 0, STORED_CHECKSUM);
        return;
    }

    size_t size = 0;
    const uint8_t *metadata = pb_find(snapshot, length, 2, &size);
    if (!metadata)
        return;
    struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT};
    fact.index = pb_number(metadata, size, 2);
    fact.term = pb_number(metadata, size, 3);
    walk_file_fact(w, &fact);
    etcd_members_loaded(state, w, snapshot, length);
}

/* --- the directory --- */

static bool is_segment(const struct stored_file *f)
{
    return stored_is_named(f, SEGMENT_NAME) && !strstr(f->path, "/wal.tmp/");
}

static const struct stored_part parts[] = {
    {"../snap/db", STORED_DATABASE, etcd_db_stored_read, NULL},
    {"../snap/*.snap.db", STORED_INCOMING, NULL, NULL},
    {"../snap/*.snap", STORED_SNAPSHOT, snapshot_read, NULL},
    {SEGMENT_NAME, STORED_LOG, segment_read, NULL},
    {0},
};

const struct stored_format stored_etcd = {
    .system = "etcd",
    .adapter = &adapter_etcd,
    .is_anchor = is_segment,
    .parts = parts,
    .has_checksums = true,
    .has_terms = true,
    .has_exact_id = true,
    .log_names_snapshots = true,
};

static const struct stored_part database_parts[] = {
    {"@", STORED_DATABASE, etcd_db_stored_read, NULL},
    {0},
};

/* A backup by `etcdctl snapshot save`, or a node whose log is elsewhere. */
const struct stored_format stored_etcd_database = {
    .system = "etcd",
    .adapter = &adapter_etcd,
    .is_anchor = etcd_db_is_stored,
    .parts = database_parts,
    .is_fallback = true,
};
