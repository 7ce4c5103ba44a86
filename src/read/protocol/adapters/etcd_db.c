/* etcd: its database, member/snap/db, a bolt file: what a member has applied. Each change of a key is an item of the
 * bucket "key" under its revision, and stays until it is compacted; "meta" has the index of the last entry that is in
 * it. A row of its own among the adapters, as it has nothing in common with the connections. Sources: mvcc/kvstore.go,
 * mvcc/revision.go, etcdserver/cindex of etcd 3.4 and 3.5. */
#include <stdlib.h>
#include <string.h>

#include "formats/protobuf.h"
#include "protocol/adapters/etcd.h"
#include "protocol/bolt.h"
#include "protocol/database.h"
#include "protocol/stored.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/map.h"

#define DATABASES_MAX 4096

struct database {
    struct bolt *bolt;
    uint64_t key;             /* of its file */
    unsigned files;           /* that are open: one for what is written, one for each that reads */
    uint32_t process;         /* that opened it */
    uint64_t index, revision; /* that were told last */
    uint64_t digest;          /* of all changes since the first, whatever their order */
    bool incomplete;          /* some were compacted: what is there does not tell the digest */
};

struct state {
    struct map databases; /* by file: a snapshot or a defragmentation puts another file at the same path */
};

static void *create(void)
{
    return xcalloc(1, sizeof(struct state));
}

static void destroy(void *state)
{
    struct state *s = state;
    if (s)
        map_fini(&s->databases); /* the last file has taken its database with it */
    free(s);
}

/* A copy on its way from another member, or one that is made smaller, is named otherwise until it is complete. */
static bool file_mine(const struct flow_write *content)
{
    const char *name = strrchr(content->file->path, '/');
    return content->data && name && !strcmp(name, "/db") && bolt_has_bucket(content->data, content->length, "key") &&
           bolt_has_bucket(content->data, content->length, "meta");
}

static struct database *database_make(struct state *s, uint64_t key)
{
    struct database *d = s->databases.count < DATABASES_MAX ? xcalloc(1, sizeof *d) : NULL;
    if (!d)
        return NULL;
    d->key = key;
    d->bolt = bolt_create();
    map_put(&s->databases, key, d);
    return d;
}

struct opened {
    struct state *state;
    struct database *database; /* NULL: nothing was read or written yet, or there are too many */
};

static void *file_create(void *state, const char *path)
{
    (void)path;
    struct opened *o = xcalloc(1, sizeof *o);
    o->state = state;
    return o;
}

static struct database *database_of(struct opened *o, const struct flow_file *file)
{
    if (o->database)
        return o->database;

    uint64_t key = (uintptr_t)file;
    struct database *d = map_get(&o->state->databases, key);
    o->database = d ? d : database_make(o->state, key);
    if (o->database)
        o->database->files++;
    return o->database;
}

static void file_destroy(void *file)
{
    struct opened *o = file;
    struct database *d = o->database;
    if (d && !--d->files) {
        map_remove(&o->state->databases, d->key);
        bolt_destroy(d->bolt);
        free(d);
    }
    free(o);
}

static void change_add(void *context, struct bolt_bytes key, struct bolt_bytes value)
{
    struct database *d = context;
    d->digest += map_key(key.data, key.length) * 31 + map_key(value.data, value.length);
}

static uint64_t index_of(const struct database *d)
{
    return bolt_number(bolt_get(d->bolt, "meta", "consistent_index"));
}

static bool is_compacted(const struct database *d)
{
    return bolt_get(d->bolt, "meta", "finishedCompactRev").data ||
           bolt_get(d->bolt, "meta", "scheduledCompactRev").data;
}

/* A revision is eight bytes, "_", and eight bytes that number the changes within it. A "t" after it marks a deletion.
 */
enum { REVISION_LENGTH = 17, PAIR_KEY = 1, PAIR_VALUE = 5, PAIR_LEASE = 6 };

static uint64_t revision_decode(struct bolt_bytes b)
{
    return b.length >= REVISION_LENGTH ? be64(b.data) : 0;
}

/* Compaction may have removed the latest change, if it was a deletion. An empty database has revision 1. */
static uint64_t revision_of(const struct database *d)
{
    uint64_t changed = revision_decode(bolt_last(d->bolt, "key"));
    uint64_t compacted = revision_decode(bolt_get(d->bolt, "meta", "scheduledCompactRev"));
    uint64_t revision = changed > compacted ? changed : compacted;
    return revision ? revision : 1;
}

struct visitor {
    database_change_fn fn;
    void *context;
};

static void change_decode(void *context, struct bolt_bytes revision, struct bolt_bytes pair)
{
    const struct visitor *visitor = context;
    struct database_change change = {.revision = revision_decode(revision)};
    change.step = change.revision ? be64(revision.data + 9) : 0;
    change.stored = pair.data;
    change.stored_length = pair.length;
    change.key = pb_find(pair.data, pair.length, PAIR_KEY, &change.key_length);
    if (revision.length == REVISION_LENGTH) {
        change.value = pb_find(pair.data, pair.length, PAIR_VALUE, &change.value_length);
        change.value = change.value ? change.value : (const uint8_t *)"";
        change.lease = pb_number(pair.data, pair.length, PAIR_LEASE);
    }
    if (change.key && change.revision)
        visitor->fn(visitor->context, &change);
}

static void changes_each(const void *content, database_change_fn fn, void *context)
{
    bolt_each(content, "key", change_decode, &(struct visitor){fn, context});
}

static void state_tell(struct walk *w, struct database *d, const struct flow_at *at, bool loaded)
{
    const struct database_view view = {.content = d->bolt, .each = changes_each};
    struct raft_fact fact = {.kind = RAFT_FACT_APPLY, .loaded = loaded, .from_database = true, .database = &view};
    d->index = fact.index = fact.entry.index = index_of(d);
    d->revision = fact.revision = revision_of(d);
    fact.entry.digest = d->incomplete ? 0 : d->digest;
    if (fact.index)
        walk_fact(w, &adapter_etcd_db, at, &fact);
}

static void file_write(void *state, struct walk *w, void *file, const struct flow_write *write)
{
    struct database *d = database_of(file, write->file);
    (void)state;
    /* A database that was replaced is closed in the background, and may still commit older changes. */
    if (!d || !write->file->named || !bolt_write(d->bolt, write->offset, write->data, write->length))
        return;
    bolt_changes(d->bolt, "key", change_add, d);
    d->process = write->done.process;
    d->incomplete |= is_compacted(d);
    if (index_of(d) > d->index || revision_of(d) != d->revision)
        state_tell(w, d, &write->done, false);
}

/* What is there when it is opened. Later reads are of a file that grew. */
static void file_read(void *state, struct walk *w, void *file, const struct flow_write *content)
{
    struct database *d = database_of(file, content->file);
    (void)state;
    if (!d || content->read_only || d->process == content->done.process ||
        !bolt_read(d->bolt, content->offset, content->data, content->length))
        return;
    d->process = content->done.process;
    d->incomplete = is_compacted(d);
    d->digest = 0;
    bolt_each(d->bolt, "key", change_add, d);
    state_tell(w, d, &content->done, true);
}

/* --- a database that nobody recorded --- */

#define MEMBER_JSON_MAX 65536

bool etcd_db_is_stored(const struct stored_file *f)
{
    return bolt_has_bucket(f->data, f->size, "key") && bolt_has_bucket(f->data, f->size, "meta");
}

struct member_visitor {
    struct walk *walk;
    struct stored_file *file;
};

/* The bucket "members" has each member as JSON, under its id. */
static void member_read(void *context, struct bolt_bytes key, struct bolt_bytes value)
{
    const struct member_visitor *v = context;
    struct stored_member member;
    if (value.length > MEMBER_JSON_MAX || !etcd_member_read(&member, value.data, value.length)) {
        stored_report(v->file, (size_t)(value.data - v->file->data), STORED_MALFORMED);
        return;
    }

    address_name(member.id, key.data, key.length);
    walk_stored_member(v->walk, &member);
    *strchrnul(member.urls, ',') = '\0';
    if (*member.urls)
        walk_address(v->walk, member.urls, member.id);
}

static void removed_member_read(void *walk, struct bolt_bytes key, struct bolt_bytes value)
{
    struct stored_member member = {.status = STORED_REMOVED};
    (void)value;
    address_name(member.id, key.data, key.length);
    walk_stored_member(walk, &member);
}

struct stored_visitor {
    struct visitor visitor;
    struct stored_file *file;
};

static void stored_change_decode(void *context, struct bolt_bytes revision, struct bolt_bytes pair)
{
    struct stored_visitor *v = context;
    size_t length = 0;
    if (!revision_decode(revision) || !pb_find(pair.data, pair.length, PAIR_KEY, &length))
        stored_report(v->file, v->file->offset, STORED_MALFORMED);
    change_decode(&v->visitor, revision, pair);
}

struct stored_database {
    const struct bolt *bolt;
    struct stored_file *file;
};

static void stored_changes_each(const void *content, database_change_fn fn, void *context)
{
    const struct stored_database *d = content;
    bolt_scan(d->bolt, "key", stored_change_decode, &(struct stored_visitor){{fn, context}, d->file});
}

void etcd_db_stored_read(void *state, struct walk *w, struct stored_file *f)
{
    const struct database d = {.bolt = bolt_open(f)};
    (void)state;
    if (!d.bolt)
        return;

    struct database_view view = {.content = &(struct stored_database){d.bolt, f}, .each = stored_changes_each};
    view.compacted = revision_decode(bolt_get(d.bolt, "meta", "scheduledCompactRev"));
    view.is_compacting = view.compacted != revision_decode(bolt_get(d.bolt, "meta", "finishedCompactRev"));
    const struct bolt_bytes version = bolt_get(d.bolt, "cluster", "clusterVersion");
    if (version.data)
        entry_text(view.version, sizeof view.version, version.data, version.length);
    struct raft_fact fact = {.kind = RAFT_FACT_APPLY, .from_database = true, .database = &view};
    fact.index = fact.entry.index = index_of(&d);
    fact.revision = revision_of(&d);
    bolt_each(d.bolt, "members", member_read, &(struct member_visitor){w, f});
    bolt_each(d.bolt, "members_removed", removed_member_read, w);
    walk_file_fact(w, &fact);
    bolt_destroy(d.bolt);
}

const struct protocol_adapter adapter_etcd_db = {
    .name = "etcd",
    .create = create,
    .destroy = destroy,
    .file_mine = file_mine,
    .file_create = file_create,
    .file_destroy = file_destroy,
    .file_write = file_write,
    .file_read = file_read,
};
