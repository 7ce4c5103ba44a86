/* etcd: its database, member/snap/db, a bolt file: what a member has applied. Each change of a key is an item of the
 * bucket "key" under its revision, and stays until it is compacted; "meta" has the index of the last entry that is in
 * it. A row of its own among the adapters, as it has nothing in common with the connections. Sources: mvcc/kvstore.go,
 * mvcc/revision.go, etcdserver/cindex of etcd 3.4 and 3.5. */
#include <stdlib.h>
#include <string.h>

#include "protocol/adapter.h"
#include "protocol/bolt.h"
#include "protocol/map.h"
#include "util/alloc.h"

#define DATABASES_MAX 4096

struct database {
    struct bolt *bolt;
    uint64_t key;     /* of its file */
    unsigned files;   /* that are open: one for what is written, one for each that reads */
    uint32_t process; /* that opened it */
    uint64_t index;   /* that was told last */
    uint64_t digest;  /* of all changes since the first, whatever their order */
    bool incomplete;  /* some were compacted: what is there does not tell the digest */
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
    if (!d->bolt) {
        free(d);
        return NULL;
    }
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
    struct raft_fact fact = {.kind = RAFT_FACT_APPLY, .index = index_of(d), .from_database = true};
    if (fact.index <= d->index)
        return;
    d->index = fact.entry.index = fact.index;
    fact.entry.digest = d->incomplete ? 0 : d->digest;
    walk_fact(w, &adapter_etcd_db, &write->done, &fact);
}

/* What is there when it is opened. Later reads are of a file that grew. */
static void file_read(void *state, struct walk *w, void *file, const struct flow_write *content)
{
    struct database *d = database_of(file, content->file);
    (void)state, (void)w;
    if (!d || content->read_only || d->process == content->done.process ||
        !bolt_read(d->bolt, content->offset, content->data, content->length))
        return;
    d->process = content->done.process;
    d->index = index_of(d);
    d->incomplete = is_compacted(d);
    d->digest = 0;
    bolt_each(d->bolt, "key", change_add, d);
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
