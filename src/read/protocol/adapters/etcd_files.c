/* etcd: its write-ahead log, member/wal/SEQUENCE-INDEX.wal: records {u64 length, its top byte 0x80 + the bytes of padding, if there are
 * any; Record {1: type, 2: checksum, 3: data}}, all little endian, one behind the other; zeros behind the last. A file is prepared
 * as N.tmp, and the first of all as wal.tmp/..., and begins with a record of type checksum. Sources: wal/encoder.go, wal.go,
 * walpb/record.proto of etcd 3.4. */
#include <stdlib.h>
#include <string.h>

#include "protocol/adapters/etcd.h"
#include "util/map.h"
#include "protocol/stored.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/bytes.h"
#include "util/checksum.h"
#include "util/text.h"

#define RECORD_MAX INT32_MAX /* protobuf's limit; etcd reads any record that fits in its file */
#define DIRECTORIES_MAX 4096
#define SNAPSHOTS 8 /* that may be on their way at a time */
#define HISTORY 8 /* changes of the members that a conflicting entry may take back */

/* HardState: {1: term, 2: vote, 3: commit} */
enum { TERM = 1, VOTE, COMMIT, NUMBERS };

/* The members as the log of this directory has them, latest last. Other than in the paper a change counts from where it is
 * committed, not from where it is in the log (package documentation of etcd's raft, "Implementation notes"). */
struct directory {
    uint64_t state[NUMBERS]; /* the latest that was read back: the log holds all that ever were */
    struct etcd_members members[HISTORY];
    size_t count, told;
    uint64_t last;           /* index that the log goes to */
    struct etcd_members installed;
};

struct etcd {
    struct map directories; /* by path */
    struct map processes;   /* process to the directory that it opened last */
    struct map urls;        /* member id to the digest of its peer URL, as a pointer: snapshots do not have them */
    struct etcd_removals removed; /* of the log that has the most: snapshots do not have them either */
    struct etcd_members sent[SNAPSHOTS]; /* those of the latest snapshots that members sent to each other */
    size_t snapshots;
    struct etcd_ranges deleted;
    struct etcd_members base; /* of the latest stored snapshot */
    struct etcd_chain chain;
};

struct etcd_chain *etcd_chain(void *state)
{
    return &((struct etcd *)state)->chain;
}

struct etcd_ranges *etcd_ranges(void *state)
{
    return &((struct etcd *)state)->deleted;
}

/* Where a record was found. */
struct found {
    struct etcd *state;
    struct walk *walk;
    const struct flow_write *write;
    bool read;          /* not written */
};

struct file {
    uint64_t next;      /* where the bytes go on */
    struct buffer held; /* of the record that is not complete */
    bool ended;         /* what comes is no record */
    struct etcd_chain chain; /* of what is read */
};

void *etcd_create(void)
{
    return xcalloc(1, sizeof(struct etcd));
}

void etcd_destroy(void *state)
{
    struct etcd *s = state;
    for (size_t i = 0; s && i < s->directories.capacity; i++)
        free(s->directories.slot[i].value);
    if (s) {
        map_fini(&s->directories);
        map_fini(&s->processes);
        map_fini(&s->urls);
    }
    free(s);
}

void *etcd_file_create(void *state, const char *path)
{
    (void)state, (void)path;
    return xcalloc(1, sizeof(struct file));
}

void etcd_file_destroy(void *file)
{
    struct file *f = file;
    if (f)
        free(f->held.data);
    free(f);
}

static size_t record_padding(const uint8_t *p)
{
    return p[7] & 0x80 ? p[7] & 7 : 0;
}

/* The length as etcd reads it. No checksum covers the top byte of the field, and etcd accepts any value there. */
static size_t record_extent(const uint8_t *p)
{
    const uint64_t size = le64(p) & 0xffffffffffffff;
    return size && size <= RECORD_MAX ? 8 + (size_t)size + record_padding(p) : 0;
}

size_t etcd_record_length(const uint8_t *p)
{
    const size_t whole = record_extent(p);
    const bool is_as_written = (!p[7] || (p[7] > 0x80 && p[7] < 0x88)) && whole % 8 == 0;
    return is_as_written ? whole : 0;
}

bool etcd_record_read(const uint8_t *p, size_t whole, struct etcd_record *r)
{
    struct pb b = pb_of(p + 8, whole - 8 - record_padding(p));
    *r = (struct etcd_record){0};
    while (pb_next(&b)) {
        if (b.field == 1)
            r->type = b.value;
        else if (b.field == 2)
            r->crc = (uint32_t)b.value;
        else if (b.field == 3 && b.text)
            r->data = b.data, r->length = b.length;
    }
    return !b.bad && r->type >= ETCD_RECORD_METADATA && r->type <= ETCD_RECORD_SNAPSHOT;
}

/* "0000000000000001-0000000000000015.wal" */
static bool is_segment_name(const char *path)
{
    static const char digits[] = "0123456789abcdef";
    const char *name = text_base_name(path);
    return strspn(name, digits) == 16 && name[16] == '-' && strspn(name + 17, digits) == 16 && !strcmp(name + 33, ".wal");
}

/* The first record of a file says how the checksum of the one before ended. After a cut, etcd closes the new segment and opens it
 * again behind its first records. */
bool etcd_file_mine(const struct flow_write *content)
{
    if (text_ends(content->file->path, ".wal.broken")) /* wal.Repair's copy of a torn segment, which is never read */
        return false;
    if (content->offset)
        return content->length >= 8 && is_segment_name(content->file->path) && etcd_record_length(content->data);
    size_t size = content->length >= 16 ? etcd_record_length(content->data) : 0;
    struct etcd_record r;
    bool is_record = size && size <= 24 && size <= content->length && etcd_record_read(content->data, size, &r);
    return is_record && r.type == ETCD_RECORD_CHECKSUM && !r.data;
}

/* --- members --- */

/* "/d/member/wal.tmp/0-0.wal" and "/d/member/wal/0-0.wal" are one after the other. */
static struct directory *directory_of(struct etcd *s, const char *path)
{
    const char *slash = strrchr(path, '/');
    size_t length = slash ? (size_t)(slash - path) : 0;
    if (length > 4 && !memcmp(path + length - 4, ".tmp", 4))
        length -= 4;
    uint64_t key = map_key(path, length);
    struct directory *d = map_get(&s->directories, key);
    if (d || s->directories.count == DIRECTORIES_MAX)
        return d;
    d = xcalloc(1, sizeof *d);
    map_put(&s->directories, key, d);
    return d;
}

static enum etcd_entry_type entry_type(const uint8_t *entry, size_t length)
{
    struct pb b = pb_of(entry, length);
    while (pb_next(&b))
        if (b.field == 1 && b.value == ETCD_CHANGE_V2)
            return ETCD_CHANGE_V2;
    return ETCD_CHANGE;
}

/* An entry that changes the members: they are known if all changes are, from the log's first entry on. */
static void members_changed(const struct found *in, struct directory *d, const struct raft_entry *e, const uint8_t *entry, size_t length)
{
    struct etcd *s = in->state;
    if (e->index <= s->base.index)
        return;
    d->last = e->index;
    while (d->count && d->members[d->count - 1].index >= e->index)
        d->count--;
    d->told = d->told < d->count ? d->told : d->count;
    if (e->type != 'm' || (!d->count && e->index != 1))
        return;
    if (d->count == HISTORY) {
        memmove(d->members, d->members + 1, --d->count * sizeof d->members[0]);
        d->told -= d->told > 0;
    }
    struct etcd_members *m = &d->members[d->count];
    *m = d->count ? m[-1] : (struct etcd_members){0};
    m->index = e->index;
    m->term = e->term;
    size_t size = 0;
    const uint8_t *content = pb_find(entry, length, 4, &size);
    d->count += etcd_members_change(m, entry_type(entry, length), content, size);
    if (m->changed.status)
        walk_stored_member(in->walk, &m->changed);
    if (m->removed.count >= s->removed.count)
        s->removed = m->removed;
    for (size_t i = 0; i < m->count && s->urls.count < DIRECTORIES_MAX; i++)
        if (m->member[i].url)
            map_put(&s->urls, m->member[i].id, (void *)(uintptr_t)m->member[i].url);
}

void etcd_snapshot_sent(void *state, const uint8_t *message, size_t length)
{
    struct etcd *s = state;
    size_t size = 0;
    const uint8_t *snapshot = pb_find(message, length, 9, &size), *metadata = snapshot ? pb_find(snapshot, size, 2, &size) : NULL;
    struct pb b = pb_of(metadata, metadata ? size : 0);
    struct etcd_members sent = {0};
    while (pb_next(&b)) {
        if (b.field == 1 && b.text && !etcd_members_state(&sent, b.data, b.length))
            return;
        sent.index = b.field == 2 ? b.value : sent.index;
    }
    s->sent[s->snapshots++ % SNAPSHOTS] = sent;
}

/* NULL: no snapshot up to this index was sent lately. */
static const struct etcd_members *snapshot_members(const struct etcd *s, uint64_t index)
{
    for (size_t age = 1; age <= SNAPSHOTS && age <= s->snapshots; age++)
        if (s->sent[(s->snapshots - age) % SNAPSHOTS].index == index)
            return &s->sent[(s->snapshots - age) % SNAPSHOTS];
    return NULL;
}

/* A snapshot of another member takes the place of the log, and of changes that this one never had. From 3.5 on the record says who the
 * members are, before that only who sent it. */
static void members_installed(const struct found *in, uint64_t index, const uint8_t *state, size_t length)
{
    struct directory *d = directory_of(in->state, in->write->file->path);
    if (!d || index <= d->last)
        return;
    const struct etcd_members *sent = snapshot_members(in->state, index);
    if (state && etcd_members_state(&d->installed, state, length))
        d->installed.index = index;
    else if (sent)
        d->installed = *sent;
    for (size_t i = 0; i < d->installed.count; i++)
        d->installed.member[i].url = (uintptr_t)map_get(&in->state->urls, d->installed.member[i].id);
    d->installed.removed = in->state->removed;
    d->last = index;
    d->members[0] = d->installed;
    d->count = d->installed.index == index && d->installed.count;
    d->told = 0;
}

/* Reports the configurations up to `commit`. `at` is the event of a message; NULL: the file at hand shows them. */
static void members_committed(struct directory *d, struct walk *w, const struct flow_at *at, uint64_t commit)
{
    for (; d && d->told < d->count && d->members[d->told].index <= commit; d->told++) {
        const struct etcd_members *m = &d->members[d->told];
        char *text = etcd_members_text(m);
        struct raft_fact fact = {.kind = RAFT_FACT_CONFIGURATION, .index = m->index, .term = m->term, .text = text,
                                 .written = true, .deferred = true};
        if (at)
            walk_fact(w, &adapter_etcd, at, &fact);
        else
            walk_file_fact(w, &fact);
        free(text);
    }
}

void etcd_commit_sent(void *state, struct walk *w, const struct flow_at *at, uint64_t commit)
{
    struct etcd *s = state;
    members_committed(map_get(&s->processes, at->process), w, at, commit);
}

/* --- records --- */

static void entry_told(const struct found *in, const uint8_t *data, size_t length)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND};
    if (!etcd_entry(&fact.entry, data, length))
        return;
    fact.index = fact.entry.index;
    fact.term = fact.entry.term;
    const struct pb whole = pb_of(data, length);
    const struct database_view changes = {.content = &whole, .each = etcd_request_changes};
    fact.database = fact.entry.type == 'c' ? &changes : NULL;
    walk_file_fact(in->walk, &fact);
    struct directory *d = directory_of(in->state, in->write->file->path);
    if (d)
        members_changed(in, d, &fact.entry, data, length);
}

/* Three numbers of a message. */
static void numbers(const uint8_t *data, size_t length, uint64_t number[NUMBERS])
{
    struct pb b = pb_of(data, length);
    while (pb_next(&b))
        if (b.field <= 3 && !b.text)
            number[b.field] = b.value;
}

static void state_told(const struct found *in, const uint64_t state[NUMBERS])
{
    struct raft_fact term = {.kind = RAFT_FACT_TERM, .term = state[TERM]}, vote = {.kind = RAFT_FACT_VOTE, .term = state[TERM]};
    struct raft_fact commit = {.kind = RAFT_FACT_COMMIT, .index = state[COMMIT]};
    etcd_id(vote.peer, state[VOTE]);
    if (state[TERM])
        walk_file_fact(in->walk, &term);
    if (state[TERM] && state[VOTE])
        walk_file_fact(in->walk, &vote);
    if (!state[COMMIT])
        return;
    struct directory *d = directory_of(in->state, in->write->file->path);
    members_committed(d, in->walk, NULL, state[COMMIT] - 1); /* A change counts for the entries after it. */
    walk_file_fact(in->walk, &commit);
    members_committed(d, in->walk, NULL, state[COMMIT]);
}

/* What is read back counts when the end of the log is. */
static void state_found(const struct found *in, const uint8_t *data, size_t length)
{
    uint64_t n[NUMBERS] = {0};
    struct directory *d = in->read ? directory_of(in->state, in->write->file->path) : NULL;
    numbers(data, length, n);
    /* Each vote in a stored log is evidence about its candidate. */
    bool is_replaced = d && (d->state[TERM] != n[TERM] || d->state[VOTE] != n[VOTE]);
    if (is_replaced && walk_is_stored(in->walk))
        state_told(in, d->state);
    if (d)
        memcpy(d->state, n, sizeof n);
    else if (!in->read)
        state_told(in, n);
}

static void end_found(const struct found *in)
{
    struct directory *d = in->read ? directory_of(in->state, in->write->file->path) : NULL;
    if (d)
        state_told(in, d->state);
}

/* A restarted process may find no membership entry in the segments that are left. It has the members from a snapshot. */
static void segment_begins(const struct found *in)
{
    struct directory *d = directory_of(in->state, in->write->file->path);
    if (!d)
        return;
    if (!in->read && strstr(in->write->file->path, ".tmp/")) /* a new WAL, in a directory that was emptied */
        memset(d, 0, sizeof *d);
    if (in->read)
        d->told = 0;
    if (in->state->base.index > d->last) {
        d->members[0] = in->state->base;
        d->count = 1;
        d->last = in->state->base.index;
    }
    map_put(&in->state->processes, in->write->done.process, d);
}

static void record_told(const struct found *in, const struct etcd_record *r)
{
    const uint8_t *data = r->data;
    const size_t length = r->length;
    uint64_t n[NUMBERS] = {0};
    char id[RAFT_NODE_NAME], cluster[RAFT_NODE_NAME];
    const uint8_t *members;
    size_t size = 0;
    switch (r->type) {
    case ETCD_RECORD_METADATA: /* {1: node, 2: cluster} */
        numbers(data, length, n);
        etcd_id(id, n[1]);
        etcd_id(cluster, n[2]);
        if (n[1])
            walk_member(in->walk, &adapter_etcd, &in->write->done, id, cluster);
        segment_begins(in);
        break;
    case ETCD_RECORD_ENTRY: entry_told(in, data, length); break;
    case ETCD_RECORD_STATE: state_found(in, data, length); break;
    case ETCD_RECORD_SNAPSHOT: /* {1: index, 2: term, 3: ConfState}: the log goes on behind it */
        numbers(data, length, n);
        if (n[1])
            walk_file_fact(in->walk, &(struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .index = n[1], .term = n[2]});
        members = pb_find(data, length, 3, &size);
        members_installed(in, n[1], members, size);
        break;
    }
}

void etcd_record_loaded(void *state, struct walk *w, const char *path, const struct etcd_record *record)
{
    struct flow_file file = {.path = (char *)path};
    const struct found in = {state, w, &(struct flow_write){.file = &file}, true};
    if (record)
        record_told(&in, record);
    else
        end_found(&in);
}

void etcd_members_loaded(void *state, struct walk *w, const uint8_t *snapshot, size_t length)
{
    struct etcd *s = state;
    size_t size = 0;
    const uint8_t *metadata = pb_find(snapshot, length, 2, &size);
    const uint64_t index = pb_number(metadata, size, 2);
    const uint8_t *members = pb_find(metadata, size, 1, &size);
    struct etcd_members loaded = {.index = index};
    if (!members || index <= s->base.index || !etcd_members_state(&loaded, members, size))
        return;

    const uint8_t *store = pb_find(snapshot, length, 1, &size);
    etcd_members_snapshot(&loaded, w, store, store ? size : 0);
    s->base = loaded;
    char *text = etcd_members_text(&loaded);
    walk_file_fact(w, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = index, .text = text});
    free(text);
}

/* A node reads no further than the first checksum mismatch. */
static bool chain_continues(struct etcd_chain *chain, const struct etcd_record *r)
{
    if (r->type == ETCD_RECORD_CHECKSUM)
        *chain = (struct etcd_chain){.is_known = true, .crc = r->crc};
    if (!chain->is_known)
        return true;
    chain->crc = checksum_crc32c(chain->crc, r->data, r->length);
    return chain->crc == r->crc;
}

/* More bytes of the log. A record is looked at when all of it is there; the first that is none ends it. */
static void file_bytes(struct file *f, const struct found *in, const uint8_t *p, size_t left)
{
    size_t (*const length_of)(const uint8_t *) = in->read ? record_extent : etcd_record_length;
    struct etcd_record r;
    while (left && !f->ended) {
        size_t whole = f->held.length < 8 ? 8 : length_of(f->held.data);
        size_t take = whole - f->held.length < left ? whole - f->held.length : left;
        buffer_add(&f->held, p, take);
        p += take;
        left -= take;
        if (f->held.length < whole)
            return;
        if (f->held.length == 8) {
            f->ended = !length_of(f->held.data);
            if (f->ended)
                end_found(in);
            continue;
        }
        f->held.length = 0;
        f->ended = !etcd_record_read(f->held.data, whole, &r) || (in->read && !chain_continues(&f->chain, &r));
        if (f->ended)
            end_found(in);
        else
            record_told(in, &r);
    }
}

static void file_take(const struct found *in, struct file *f)
{
    const struct flow_write *write = in->write;
    if (!write->data || write->offset != f->next) { /* opened again: a record begins here */
        f->held.length = 0;
        f->ended = !write->data;
        f->chain.is_known = false;
    }
    f->next = write->offset + write->length;
    if (write->data)
        file_bytes(f, in, write->data, write->length);
}

void etcd_file_write(void *state, struct walk *w, void *file, const struct flow_write *write)
{
    file_take(&(struct found){state, w, write, false}, file);
}

void etcd_file_read(void *state, struct walk *w, void *file, const struct flow_write *content)
{
    file_take(&(struct found){state, w, content, true}, file);
}
