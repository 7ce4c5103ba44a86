/* The store of libraft: a directory with metadata1, metadata2, segments and snapshots. What is written there, and what the
 * next incarnation reads back. Sources: src/uv_metadata.c, uv_segment.c, uv_list.c, uv_snapshot.c, uv_truncate.c of 0.15. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "protocol/adapters/libraft.h"
#include "util/buffer.h"
#include "util/map.h"
#include "protocol/stored.h"
#include "util/alloc.h"
#include "util/checksum.h"
#include "util/text.h"

#define DIRECTORIES_MAX 4096
#define SEGMENT_FORMAT 1
#define METADATA_SIZE 32
#define META_HEADER 32 /* of a snapshot's .meta: {u64 format, u64 crc, u64 configuration index, u64 configuration length} */

/* A metadata file that was read: the one with the higher version counts, so both must have been seen. */
struct metadata {
    uint64_t version, term, vote;
    struct flow_at at;
};

/* What a process reads at start, before it writes for the first time. */
struct load {
    uint32_t process;
    struct metadata metadata; /* not told yet if its version is not 0 */
    uint64_t snapshot;        /* last included index: the log begins after it */
    uint64_t last;            /* index of the last entry */
    bool has_first_index;     /* The name of a segment has given an index. */
    struct buffer waiting;    /* batches of the first segment, until its name does */
    uint64_t snapshot_data;   /* of a stored directory: the index of the latest snapshot whose data is there */
    bool is_unnumbered;       /* the same: damage hides how many entries precede the next one */
};

struct directory {
    uint64_t last;     /* index of the last entry written */
    bool known;        /* `last` can be relied on */
    uint32_t owner;    /* process that writes there: others, that tidy up, say nothing about the log */
    uint64_t snapshot; /* newest last included index */
    uint32_t writer;   /* process that wrote to a file there: what it reads now, it knows */
    struct load load;
};

struct state {
    struct map directories; /* by key of the path */
    struct map ballots;
};

struct map *libraft_ballots(void *state)
{
    return &((struct state *)state)->ballots;
}

void *libraft_store_create(void)
{
    return xcalloc(1, sizeof(struct state));
}

void libraft_store_destroy(void *pointer)
{
    struct state *s = pointer;
    if (!s)
        return;
    for (size_t i = 0; i < s->directories.capacity; i++) {
        const struct directory *d = s->directories.slot[i].value;
        free(d ? d->load.waiting.data : NULL);
    }
    map_free(&s->directories);
    map_free(&s->ballots);
    free(s);
}

enum name_kind { NAME_OTHER, NAME_METADATA, NAME_OPEN, NAME_CLOSED, NAME_SNAPSHOT, NAME_SNAPSHOT_META };

struct name {
    enum name_kind kind;
    bool temporary;       /* "tmp-...": about to be renamed */
    uint64_t first, last; /* of a closed segment; term and index of a snapshot */
};

static struct name name_parse(const char *base)
{
    struct name n = {.kind = NAME_OTHER};
    uint64_t stamp;
    int used = -1;
    n.temporary = !strncmp(base, "tmp-", 4);
    if (n.temporary)
        base += 4;
    if (!strcmp(base, "metadata1") || !strcmp(base, "metadata2"))
        n.kind = NAME_METADATA;
    else if (sscanf(base, "open-%" SCNu64 "%n", &stamp, &used) == 1 && used > 0 && !base[used])
        n.kind = NAME_OPEN;
    else if (sscanf(base, "%16" SCNu64 "-%16" SCNu64 "%n", &n.first, &n.last, &used) == 2 && used == 33 && !base[used])
        n.kind = NAME_CLOSED;
    else if (sscanf(base, "snapshot-%" SCNu64 "-%" SCNu64 "-%" SCNu64 "%n", &n.first, &n.last, &stamp, &used) == 3 && used > 0)
        n.kind = !base[used] ? NAME_SNAPSHOT : !strcmp(base + used, ".meta") ? NAME_SNAPSHOT_META : NAME_OTHER;
    return n;
}

/* What is known of the directory; `length` bytes of the path. NULL: unknown, and not made unless `make`. */
static struct directory *directory_find(struct state *s, const char *path, size_t length, bool make)
{
    uint64_t key = map_key(path, length);
    struct directory *d = map_get(&s->directories, key);
    if (d || !make || s->directories.count >= DIRECTORIES_MAX)
        return d;
    d = xcalloc(1, sizeof *d);
    map_put(&s->directories, key, d);
    return d;
}

static struct directory *directory_of(struct state *s, const char *path, bool make)
{
    return directory_find(s, path, (size_t)(text_base_name(path) - path), make);
}

struct file {
    struct directory *directory;
    struct name name;
    uint64_t index;    /* of the last entry of a closed segment that was seen */
    bool reading;      /* what is read, not what is written */
    const struct flow_at *renamed; /* Its entries were read earlier, and are reported at this event; or NULL. */
    uint64_t parsed;   /* file offset up to which batches were read */
    uint8_t *tail;     /* what was written from there on */
    size_t length, capacity;
    bool broken;
};

bool libraft_file_mine(const struct flow_write *content)
{
    if (content->offset || (content->length && (content->length < 8 || le64(content->data) != SEGMENT_FORMAT)))
        return false;
    struct name n = name_parse(text_base_name(content->file->path));
    if (n.kind == NAME_METADATA)
        return !content->length || content->length == METADATA_SIZE;
    return n.kind == NAME_OPEN || n.kind == NAME_CLOSED || n.kind == NAME_SNAPSHOT_META;
}

void *libraft_file_create(void *pointer, const char *path)
{
    struct file *f = xcalloc(1, sizeof *f);
    f->directory = directory_of(pointer, path, true);
    f->name = name_parse(text_base_name(path));
    f->index = f->name.first - 1;
    return f;
}

void libraft_file_destroy(void *pointer)
{
    struct file *f = pointer;
    free(f->tail);
    free(f);
}

/* Lay a write over the part of the file that was not parsed yet. Segments are written in blocks, and the last block is
 * written again with more in it. False: there is a hole. */
static bool tail_overlay(struct file *f, const struct flow_write *write)
{
    uint64_t end = write->offset + write->length;
    if (end <= f->parsed)
        return true;
    size_t skip = write->offset < f->parsed ? (size_t)(f->parsed - write->offset) : 0;
    size_t at = write->offset > f->parsed ? (size_t)(write->offset - f->parsed) : 0;
    size_t length = write->length - skip;
    if (at > f->length || at + length > 2ull * WAY_MESSAGE_MAX)
        return false;
    if (at + length > f->capacity) {
        f->tail = xrealloc(f->tail, at + length);
        f->capacity = at + length;
    }
    memcpy(f->tail + at, write->data + skip, length);
    f->length = at + length > f->length ? at + length : f->length;
    return true;
}

/* Index of the next entry of a segment that is written; 0: an open segment does not tell, and nothing else has. */
static uint64_t written_index(struct file *f)
{
    struct directory *d = f->directory;
    if (f->name.kind == NAME_OPEN)
        return d && d->known ? ++d->last : 0;
    f->index++;
    if (d && f->index > d->last && !f->name.temporary)
        d->last = f->index;
    return f->index;
}

/* And of one that is read: closed ones come first, then the open ones in their order. 0: it is part of the snapshot. */
static uint64_t loaded_index(struct file *f)
{
    struct load *load = &f->directory->load;
    uint64_t index = f->name.kind == NAME_OPEN ? load->last + 1 : ++f->index;
    load->has_first_index = true;
    load->last = index > load->last ? index : load->last;
    return index > load->snapshot ? index : 0;
}

static void segment_fact(struct walk *w, const struct file *f, struct raft_fact *fact)
{
    if (!f->renamed) {
        walk_file_fact(w, fact);
        return;
    }
    fact->loaded = true;
    walk_fact(w, &adapter_libraft, f->renamed, fact);
}

static void segment_entry(struct walk *w, struct file *f, const uint8_t *header, const uint8_t *data, size_t length)
{
    uint64_t index = f->reading ? loaded_index(f) : written_index(f);
    if (!index)
        return;
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .index = index, .entry.index = index};
    libraft_entry(w, &fact.entry, header, data, length);
    fact.term = fact.entry.term;
    segment_fact(w, f, &fact);
    struct raft_fact members = {.kind = RAFT_FACT_CONFIGURATION, .index = fact.index, .text = fact.entry.members};
    if (members.text)
        segment_fact(w, f, &members);
    free((void *)members.text);
}

/* One batch: {u32 crc of headers, u32 crc of data, u64 n, n entry headers, data}. */
struct batch {
    uint64_t entries; /* 0 unless its headers are sound */
    size_t length;    /* as far as it is known */
};

/* `stored` is the file that holds the bytes, or NULL. */
static enum stored_damage batch_check(const uint8_t *p, size_t left, bool verifies, struct stored_file *stored, struct batch *b)
{
    *b = (struct batch){0};
    if (left < 16)
        return STORED_CUT;
    const uint64_t n = le64(p + 8);
    if (!n || n > ENTRIES_MAX)
        return n || le64(p) ? STORED_MALFORMED : STORED_ZEROS;
    if (16 + n * ENTRY_HEADER > left)
        return STORED_CUT;

    const size_t head = 16 + (size_t)n * ENTRY_HEADER;
    b->length = head;
    if (stored)
        stored->touch(stored->context, (size_t)(p - stored->data), head);
    if (verifies && checksum_crc32_msb(0, p + 8, head - 8) != le32(p))
        return STORED_CHECKSUM;
    const uint64_t content = libraft_entries_length(p + 16, n);
    if (content > left - head)
        return STORED_CUT;

    *b = (struct batch){n, head + (size_t)content};
    if (stored)
        stored->touch(stored->context, (size_t)(p - stored->data), b->length);
    return verifies && checksum_crc32_msb(0, p + head, (size_t)content) != le32(p + 4) ? STORED_CHECKSUM : STORED_SOUND;
}

static void batch_entries(struct walk *w, struct file *f, const uint8_t *p, const struct batch *b)
{
    size_t at = 16 + (size_t)b->entries * ENTRY_HEADER;
    for (uint64_t i = 0; i < b->entries; i++) {
        const uint8_t *header = p + 16 + i * ENTRY_HEADER;
        const uint32_t size = le32(header + 12);
        if (size > b->length - at) /* A running node has changed the file. */
            return;
        segment_entry(w, f, header, p + at, size);
        at += size;
    }
}

/* If no closed segment is left beside a snapshot, old versions count the open one from 1, and later versions from the
 * snapshot. All of them close it at once, and its new name says which. */
static bool awaits_name(const struct file *f)
{
    return f->reading && f->name.kind == NAME_OPEN && f->directory->load.snapshot && !f->directory->load.has_first_index;
}

/* Returns the length of the batch, 0: not there yet. */
static size_t segment_batch(struct walk *w, struct file *f, const uint8_t *p, size_t length)
{
    struct batch b;
    const enum stored_damage damage = batch_check(p, length, f->reading, NULL, &b);
    f->broken |= damage == STORED_CHECKSUM; /* torn: the node reads no further either */
    if (damage != STORED_SOUND)
        return 0;
    if (awaits_name(f))
        buffer_add(&f->directory->load.waiting, p, b.length);
    else
        batch_entries(w, f, p, &b);
    return b.length;
}

static void waiting_report(struct walk *w, struct directory *d, const struct name *name, const struct flow_at *at)
{
    struct buffer *waiting = &d->load.waiting;
    struct file f = {d, *name, name->first - 1, .reading = true, .renamed = at};
    for (size_t used = 0, length = 1; length && used < waiting->length; used += length)
        length = segment_batch(w, &f, waiting->data + used, waiting->length - used);
    waiting->length = 0;
}

/* Bytes of a segment, written or read. */
static void segment_write(struct walk *w, struct file *f, const struct flow_write *write)
{
    size_t used = 0, n;
    if (f->broken || !(tail_overlay(f, write))) {
        f->broken = true;
        return;
    }
    if (!f->parsed && f->length >= 8)
        used = 8; /* the format */
    while (used && used < f->length && (n = segment_batch(w, f, f->tail + used, f->length - used)) > 0)
        used += n;
    if (f->parsed)
        while (used < f->length && (n = segment_batch(w, f, f->tail + used, f->length - used)) > 0)
            used += n;
    f->parsed += used;
    f->length -= used;
    if (used)
        memmove(f->tail, f->tail + used, f->length);
}

static void metadata_facts(struct walk *w, const struct metadata *m)
{
    struct raft_fact term = {.kind = RAFT_FACT_TERM, .term = m->term, .loaded = true};
    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .term = m->term, .loaded = true};
    walk_fact(w, &adapter_libraft, &m->at, &term);
    snprintf(vote.peer, sizeof vote.peer, "%" PRIu64, m->vote);
    if (m->vote)
        walk_fact(w, &adapter_libraft, &m->at, &vote);
}

/* Both metadata files have been read, or there is only one. */
static void metadata_loaded(struct walk *w, struct directory *d)
{
    struct metadata m = d->load.metadata;
    d->load.metadata.version = 0;
    if (m.version)
        metadata_facts(w, &m);
}

static void metadata_read(struct directory *d, const struct flow_write *read)
{
    struct metadata *m = &d->load.metadata;
    if (read->offset || read->length < METADATA_SIZE || le64(read->data + 8) <= m->version)
        return;
    *m = (struct metadata){le64(read->data + 8), le64(read->data + 16), le64(read->data + 24), read->done};
}

static void metadata_write(struct walk *w, struct directory *d, const struct flow_write *write)
{
    if (write->offset || write->length < METADATA_SIZE)
        return;
    if (d && le64(write->data + 8) == 1) { /* The first version: the store is new, even if this path had one before. */
        d->last = d->snapshot = 0;
        d->known = true;
    }
    struct raft_fact term = {.kind = RAFT_FACT_TERM, .term = le64(write->data + 16)};
    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .term = term.term};
    uint64_t candidate = le64(write->data + 24);
    walk_file_fact(w, &term);
    snprintf(vote.peer, sizeof vote.peer, "%" PRIu64, candidate);
    if (candidate)
        walk_file_fact(w, &vote);
}

/* The configuration in a snapshot's .meta. */
static void snapshot_members(struct walk *w, const uint8_t *bytes, size_t size)
{
    uint64_t length = size >= META_HEADER ? le64(bytes + 24) : 0;
    if (!length || length > size - META_HEADER)
        return;
    struct raft_fact members = {.kind = RAFT_FACT_CONFIGURATION, .index = le64(bytes + 16)};
    members.text = libraft_configuration(bytes + META_HEADER, (size_t)length, false);
    libraft_configuration_known(w, bytes + META_HEADER, (size_t)length);
    if (members.text)
        walk_file_fact(w, &members);
    free((void *)members.text);
}

/* Header and configuration are read one after the other. The name tells term and index. */
static void snapshot_read(struct walk *w, struct file *f, const struct flow_write *read)
{
    struct load *load = &f->directory->load;
    if (f->broken || f->name.temporary || !tail_overlay(f, read)) {
        f->broken = true;
        return;
    }
    uint64_t length = f->length >= META_HEADER ? le64(f->tail + 24) : 0;
    if (!length || length > f->length - META_HEADER)
        return;
    f->broken = true; /* enough was read */
    struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT, .term = f->name.first, .index = f->name.last};
    load->snapshot = fact.index;
    load->last = fact.index > load->last ? fact.index : load->last;
    walk_file_fact(w, &fact);
    snapshot_members(w, f->tail, f->length);
}

void libraft_file_write(void *state, struct walk *w, void *pointer, const struct flow_write *write)
{
    struct file *f = pointer;
    (void)state;
    if (f->directory) {
        metadata_loaded(w, f->directory);
        f->directory->owner = f->directory->writer = write->done.process;
    }
    switch (f->name.kind) {
    case NAME_METADATA: metadata_write(w, f->directory, write); break;
    case NAME_SNAPSHOT_META:
        if (!write->offset)
            snapshot_members(w, write->data, write->length);
        break;
    default: segment_write(w, f, write); break;
    }
}

void libraft_file_read(void *state, struct walk *w, void *pointer, const struct flow_write *read)
{
    struct file *f = pointer;
    struct directory *d = f->directory;
    (void)state;
    if (!d || d->writer == read->done.process)
        return;
    if (d->load.process != read->done.process) {
        metadata_loaded(w, d);
        free(d->load.waiting.data);
        d->load = (struct load){.process = read->done.process};
    }
    f->reading = true;
    if (f->name.kind == NAME_METADATA) {
        metadata_read(d, read);
        return;
    }
    metadata_loaded(w, d);
    if (f->name.kind == NAME_SNAPSHOT_META)
        snapshot_read(w, f, read);
    else
        segment_write(w, f, read);
}

static void truncated(struct walk *w, struct directory *d, uint64_t index, const struct flow_at *at)
{
    struct raft_fact fact = {.kind = RAFT_FACT_TRUNCATE, .index = index, .written = true, .durable = true};
    d->last = index;
    walk_fact(w, &adapter_libraft, at, &fact);
}

static void snapshot_taken(struct walk *w, struct directory *d, const struct name *n, const struct flow_at *at)
{
    struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT, .term = n->first, .index = n->last, .written = true,
                             .durable = true};
    if (n->last > d->snapshot)
        d->snapshot = n->last;
    if (n->last > d->last)
        d->last = n->last; /* installed from the leader: the log starts anew after it */
    d->known = true;
    walk_fact(w, &adapter_libraft, at, &fact);
}

/* Who wrote there, or started from what is there: not somebody who changes the files from outside. */
static bool is_server(const struct directory *d, const struct flow_at *at)
{
    return at->process == d->owner || at->process == d->load.process;
}

/* Files get their names when they are complete: a segment is closed, a snapshot taken, a segment replaced by its first
 * part because the log was truncated in it. */
void libraft_renamed(void *pointer, struct walk *w, const char *from, const char *to, const struct flow_at *at)
{
    struct name old = name_parse(text_base_name(from)), new = name_parse(text_base_name(to));
    struct directory *d = directory_of(pointer, to, false);
    if (d && old.kind == NAME_OPEN && new.kind == NAME_CLOSED)
        d->owner = at->process; /* the next incarnation, which closes what it finds open before it writes */
    if (!d || new.temporary || !is_server(d, at))
        return;
    if (old.kind == NAME_OPEN && new.kind == NAME_CLOSED && at->process == d->load.process)
        waiting_report(w, d, &new, at);
    if (new.kind == NAME_SNAPSHOT) {
        snapshot_taken(w, d, &new, at);
    } else if (new.kind == NAME_CLOSED && old.kind == NAME_CLOSED && d->known && new.last < d->last) {
        truncated(w, d, new.last, at);
    } else if (new.kind == NAME_CLOSED) {
        d->last = new.last > d->last ? new.last : d->last;
        d->known = true;
    }
}

/* A closed segment goes when a snapshot covers it, or when the log is truncated at or before its first entry. A
 * leader's snapshot replaces all segments, also those that reach past it, and the log goes on after the snapshot. */
void libraft_removed(void *pointer, struct walk *w, const char *path, const struct flow_at *at)
{
    struct name n = name_parse(text_base_name(path));
    struct directory *d = n.kind == NAME_CLOSED && !n.temporary ? directory_of(pointer, path, false) : NULL;
    if (d && !is_server(d, at))
        d->known = false; /* the next process that lists the directory says what is left */
    else if (d && d->known && n.last > d->snapshot && n.last <= d->last)
        truncated(w, d, n.first > d->snapshot ? n.first - 1 : d->snapshot, at);
}

static struct directory *listed_directory(struct state *s, const char *path)
{
    char prefix[4100];
    int length = snprintf(prefix, sizeof prefix, "%s/", path);
    return length > 0 && (size_t)length < sizeof prefix ? directory_find(s, prefix, (size_t)length, true) : NULL;
}

static void directory_saw(struct directory *d, const struct name *n)
{
    if (n->temporary || (n->kind != NAME_CLOSED && n->kind != NAME_SNAPSHOT))
        return;
    if (!d->known)
        d->last = d->snapshot = 0;
    d->last = n->last > d->last ? n->last : d->last;
    if (n->kind == NAME_SNAPSHOT && n->last > d->snapshot)
        d->snapshot = n->last;
    d->known = true;
}

/* At start the store lists its directory: the last index of a log that was there before the recording. */
void libraft_listed(void *pointer, struct walk *w, const char *path, struct trace_bytes dirents, const struct flow_at *at)
{
    const size_t name_at = 19, empty = 48; /* struct linux_dirent64: ino, off, u16 reclen, u8 type, name; "." and ".." */
    struct directory *d = dirents.length == empty ? listed_directory(pointer, path) : NULL;
    (void)at;
    if (d)
        d->known = true;
    for (size_t i = 0; i + name_at < dirents.length;) {
        const uint8_t *entry = dirents.data + i;
        uint16_t size = (uint16_t)(entry[16] | entry[17] << 8);
        char base[64] = "";
        if (size <= name_at || size > dirents.length - i)
            return;
        memcpy(base, entry + name_at, size - name_at < sizeof base ? size - name_at : sizeof base - 1);
        struct name n = name_parse(base);
        if (n.kind != NAME_OTHER && !d)
            d = listed_directory(pointer, path);
        if (d)
            directory_saw(d, &n);
        i += size;
    }
    if (d)
        metadata_loaded(w, d);
}

/* --- a directory that nobody recorded --- */

static struct file stored_open(void *state, const struct stored_file *stored)
{
    struct file f = {.directory = directory_of(state, stored->path, true), .reading = true};
    f.name = name_parse(text_base_name(stored->path));
    f.index = f.name.first - 1;
    return f;
}

static void stored_id(void *state, struct walk *w, struct stored_file *stored)
{
    (void)state;
    stored_id_read(w, stored, "ID: ");
}

static void stored_metadata(void *state, struct walk *w, struct stored_file *stored)
{
    struct directory *d = stored_open(state, stored).directory;
    if (stored->size == METADATA_SIZE && le64(stored->data) == SEGMENT_FORMAT)
        metadata_read(d, &(struct flow_write){.data = stored->data, .length = stored->size});
    else if (stored->size) /* The file is created before it is written. */
        stored_report(stored, 0, stored->size < METADATA_SIZE ? STORED_CUT : STORED_MALFORMED);
    if (stored->is_last)
        metadata_loaded(w, d);
}

static enum stored_damage snapshot_meta_check(const struct stored_file *stored)
{
    if (stored->size < META_HEADER || le64(stored->data + 24) > stored->size - META_HEADER)
        return STORED_CUT;
    const uint64_t length = le64(stored->data + 24);
    if (le64(stored->data) != SEGMENT_FORMAT || length > HEADER_MAX)
        return STORED_MALFORMED;
    return checksum_crc32_msb(0, stored->data + 16, 16 + (size_t)length) == le64(stored->data + 8) ? STORED_SOUND : STORED_CHECKSUM;
}

/* The data comes just before its .meta, and has no checksum. The node ignores a .meta without data. */
static void stored_snapshot(void *state, struct walk *w, struct stored_file *stored)
{
    const struct file f = stored_open(state, stored);
    struct load *load = &f.directory->load;
    if (f.name.kind == NAME_SNAPSHOT && stored->size)
        load->snapshot_data = f.name.last;
    if (f.name.kind != NAME_SNAPSHOT_META || load->snapshot_data != f.name.last)
        return;

    const enum stored_damage damage = snapshot_meta_check(stored);
    stored_report(stored, 0, damage);
    load->last = f.name.last > load->last ? f.name.last : load->last;
    walk_file_fact(w, &(struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .term = f.name.first, .index = f.name.last});
    if (damage == STORED_SOUND)
        snapshot_members(w, stored->data, stored->size);
}

struct stored_segment {
    struct walk *walk;
    struct stored_file *stored;
    struct file file;
    struct batch batch; /* that was checked last */
    size_t numbered;    /* the offset of the batch whose first index is known */
    size_t uncountable; /* Counting back from the end of the file fails before this offset. */
};

static enum stored_damage stored_batch_check(void *context, size_t offset, size_t *length)
{
    struct stored_segment *s = context;
    const enum stored_damage damage = batch_check(s->stored->data + offset, s->stored->size - offset, true, s->stored, &s->batch);
    *length = s->batch.length;
    if (damage != STORED_SOUND && offset == s->numbered && s->batch.entries) {
        s->file.index += s->batch.entries;
        s->file.directory->load.last += s->batch.entries;
        s->numbered += s->batch.length;
    }
    return damage;
}

/* The name of a closed segment has its last index, so the entries after damage can be numbered from the end. */
static bool stored_renumber(struct stored_segment *s, size_t offset)
{
    if (s->file.name.kind != NAME_CLOSED || offset < s->uncountable)
        return false;

    uint64_t entries = 0;
    for (struct batch b; offset < s->stored->size; offset += b.length, entries += b.entries) {
        batch_check(s->stored->data + offset, s->stored->size - offset, true, s->stored, &b);
        s->uncountable = offset;
        if (!b.entries)
            return false;
    }
    s->file.index = s->file.name.last - entries;
    return true;
}

static void stored_batch_take(void *context, size_t offset, size_t length)
{
    struct stored_segment *s = context;
    struct load *load = &s->file.directory->load;
    if (offset != s->numbered)
        load->is_unnumbered = !stored_renumber(s, offset);
    if (load->is_unnumbered)
        return;
    batch_entries(s->walk, &s->file, s->stored->data + offset, &s->batch);
    s->numbered = offset + length;
}

static void stored_segment(void *state, struct walk *w, struct stored_file *stored)
{
    struct stored_segment s = {.walk = w, .stored = stored, .file = stored_open(state, stored), .numbered = 8};
    struct load *load = &s.file.directory->load;
    const bool is_closed = s.file.name.kind == NAME_CLOSED;
    if (!is_closed && (s.file.name.kind != NAME_OPEN || stored_skip_zeros(stored, 0) == stored->size))
        return;
    if (is_closed)
        load->is_unnumbered = false;
    if (stored->size >= 8 && le64(stored->data) != SEGMENT_FORMAT)
        stored_report(stored, 0, STORED_MALFORMED);

    const struct stored_records records = {&s, 8, stored_batch_check, stored_batch_take};
    struct stored_tail tail = stored_records_read(stored, 8, stored->size, &records);
    if (!is_closed && stored_tail_is_torn(stored, &tail, 8))
        tail.damage = STORED_TORN;
    if (is_closed && tail.damage == STORED_SOUND && s.file.index < s.file.name.last)
        tail = (struct stored_tail){STORED_CUT, stored->size < s.numbered ? stored->size : s.numbered, 0};
    stored_report(stored, tail.offset, tail.damage);

    load->is_unnumbered = !is_closed && (load->is_unnumbered || tail.damage != STORED_SOUND);
    if (is_closed)
        load->last = s.file.name.last;
}

#define CLOSED_NAME "[0-9]???????????????[-]???????????????[0-9]"

static bool is_stored(const struct stored_file *stored)
{
    const struct name n = name_parse(text_base_name(stored->path));
    return !n.temporary && (n.kind == NAME_METADATA || n.kind == NAME_OPEN || n.kind == NAME_CLOSED);
}

static const struct stored_part parts[] = {
    {"info.yaml", STORED_STATE, stored_id, NULL}, /* go-dqlite's */
    {"metadata[12]", STORED_STATE, stored_metadata, NULL},
    {"snapshot-*", STORED_SNAPSHOT, stored_snapshot, NULL},
    {CLOSED_NAME, STORED_LOG, stored_segment, NULL},
    {"open-*", STORED_OPEN_LOG, stored_segment, NULL},
    {0},
};

const struct stored_format stored_libraft = {
    .system = "libraft",
    .adapter = &adapter_libraft,
    .is_anchor = is_stored,
    .parts = parts,
    .has_checksums = true,
    .has_terms = true,
    .has_snapshots = true,
};
