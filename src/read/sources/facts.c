#include "sources/facts.h"

#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "sources/fact_parts.h"
#include "store/redact.h"
#include "trace/msgpack.h"
#include "util/alloc.h"
#include "util/buffer.h"

#define BLOCK (1u << 18)      /* bytes of a block, but for the fact that ends it */
#define BLOCK_MAX (64u << 20) /* that a reader expands */
#define LEVEL 6
#define ENTRY_LEAST 6         /* bytes of an entry: its count is believed so far as they are there */

/* What gets a member there must be written and read here; then raise FACTS_VERSION. */
_Static_assert(sizeof(struct raft_entry) == 104 && sizeof(struct raft_message) == 600 && sizeof(struct raft_fact) == 360,
               "facts.c has to know all members of a fact");

struct facts_writer {
    struct store *store;
    sqlite3_stmt *insert;
    struct buffer block;
    bool failed;
};

/* ---- writing ---- */

struct facts_writer *facts_writer_create(struct store *s, struct drd_error *e)
{
    struct facts_writer *w = xcalloc(1, sizeof *w);
    sqlite3 *db = store_database(s);
    if (sqlite3_exec(db, "CREATE TABLE fact_block(id INTEGER PRIMARY KEY, length INTEGER NOT NULL, data BLOB NOT NULL)", NULL, NULL,
                          NULL) == SQLITE_OK &&
        sqlite3_prepare_v2(db, "INSERT INTO fact_block(length, data) VALUES(?1, ?2)", -1, &w->insert, NULL) == SQLITE_OK) {
        w->store = s;
        return w;
    }
    error_set(e, DRD_EXIT_FATAL, "%s: %s", store_path(s), sqlite3_errmsg(db));
    facts_writer_destroy(w);
    return NULL;
}

void facts_writer_destroy(struct facts_writer *w)
{
    if (!w)
        return;
    sqlite3_finalize(w->insert);
    free(w->block.data);
    free(w);
}

static bool flush(struct facts_writer *w)
{
    size_t length = w->block.length, bound = ZSTD_compressBound(length);
    if (!length)
        return true;
    uint8_t *packed = xmalloc(bound);
    size_t n = ZSTD_compress(packed, bound, w->block.data, length, LEVEL);
    bool ok = !ZSTD_isError(n) && length <= BLOCK_MAX;
    if (ok) {
        sqlite3_bind_int64(w->insert, 1, (sqlite3_int64)length);
        sqlite3_bind_blob64(w->insert, 2, packed, n, SQLITE_STATIC);
        ok = sqlite3_step(w->insert) == SQLITE_DONE;
        sqlite3_reset(w->insert);
    }
    free(packed);
    w->block.length = 0;
    return ok;
}

static uint8_t *room(struct buffer *w, size_t bytes)
{
    ARRAY_GROW(w->data, w->length + bytes, w->capacity);
    return w->data + w->length;
}

static void put(struct buffer *w, uint64_t value)
{
    const uint8_t *end = pack_int(room(w, PACK_MAX), (int64_t)value);
    w->length = (size_t)(end - w->data);
}

/* With the zero at its end, so that a reader can hand it on as it lies there. NULL is none at all. */
static void put_text(struct buffer *w, const char *text)
{
    const size_t length = text ? strlen(text) + 1 : 0;
    uint8_t *body = pack_str_header(room(w, PACK_MAX + length), (uint32_t)length);
    if (length)
        memcpy(body, text, length);
    w->length = (size_t)(body + length - w->data);
}

/* The end of a command follows the zero of its text. So the format is that of releases which kept no end. */
static void put_command(struct buffer *w, const struct raft_entry *entry)
{
    const size_t text = strlen(entry->text) + 1;
    const size_t end = *entry->end ? strlen(entry->end) + 1 : 0;
    uint8_t *body = pack_str_header(room(w, PACK_MAX + text + end), (uint32_t)(text + end));
    memcpy(body, entry->text, text);
    memcpy(body + text, entry->end, end);
    w->length = (size_t)(body + text + end - w->data);
}

static void put_entry(struct buffer *w, const struct raft_entry *entry)
{
    put(w, entry->index);
    put(w, entry->term);
    put(w, entry->digest);
    put(w, (uint64_t)(uint8_t)entry->type);
    put_command(w, entry);
    put_text(w, entry->members);
}

/* What version 3 added to the messages of clients. */
static void put_client(struct buffer *w, const struct client_operation *op)
{
    const uint64_t number[] = {op->kind, op->outcome, (uint64_t)op->may_expire | (uint64_t)op->may_be_deleted << 1,
                               op->expected, op->expected_revision, op->revision, op->modified, op->range};
    for (size_t i = 0; i < sizeof number / sizeof *number; i++)
        put(w, number[i]);
    put_text(w, op->text);
    put_text(w, op->expected_text);
}

static void put_message(struct buffer *w, const struct raft_message *m)
{
    const uint64_t number[] = {
        m->type, m->id, m->term, m->prev_index, m->prev_term, m->commit, m->match, m->asked, m->round, m->length, m->client.value,
        (uint64_t)m->success | (uint64_t)m->pre_vote << 1 | (uint64_t)m->may_disregard << 2 | (uint64_t)m->client.read << 3 |
            (uint64_t)m->commit_only << 4 | (uint64_t)m->queued << 5 |
            (uint64_t)m->client.via_leader << 6 | (uint64_t)m->diverges << 7, m->entries,
    };
    const char *const text[] = { m->name, m->from, m->to, m->vote, m->client.request, m->client.once, m->client.key };
    for (size_t i = 0; i < sizeof number / sizeof *number; i++)
        put(w, number[i]);
    for (size_t i = 0; i < sizeof text / sizeof *text; i++)
        put_text(w, text[i]);
    put_client(w, &m->client);
    for (size_t i = 0; i < m->entries; i++)
        put_entry(w, &m->entry[i]);
}

void facts_encode(const struct raft_fact *f, struct buffer *w)
{
    const uint64_t number[] = {
        f->kind, f->process, f->sequence, f->thread, f->time,
        (uint64_t)f->written | (uint64_t)f->durable << 1 | (uint64_t)f->again << 2 | (uint64_t)f->loaded << 3 |
            (uint64_t)f->cast << 4 | (uint64_t)f->from_database << 5 | (uint64_t)f->deferred << 6 |
            (uint64_t)f->inside << 7 | (uint64_t)f->is_sampled << 8 | (uint64_t)f->is_unordered << 9 |
            (uint64_t)f->is_delivered << 10 | (uint64_t)f->is_restored << 11, f->term, f->index,
        (uint64_t)(int64_t)f->role, f->message != NULL,
    };
    for (size_t i = 0; i < sizeof number / sizeof *number; i++)
        put(w, number[i]);
    put_text(w, f->protocol);
    put_text(w, f->peer);
    put_text(w, f->text);
    put_entry(w, &f->entry);
    put(w, f->group);
    put_text(w, f->self);
    if (f->from_database)
        put(w, f->revision);
    if (f->message)
        put_message(w, f->message);
}

bool facts_writer_add(struct facts_writer *w, const struct raft_fact *f)
{
    facts_encode(f, &w->block);
    if (w->block.length >= BLOCK)
        w->failed |= !flush(w);
    return !w->failed;
}

bool facts_writer_end(struct facts_writer *w, struct drd_error *e)
{
    w->failed |= !flush(w);
    return !w->failed || error_set(e, DRD_EXIT_FATAL, "%s: the facts of the run cannot be written: %s", store_path(w->store),
                                   sqlite3_errmsg(store_database(w->store)));
}

/* ---- reading ---- */

struct cursor {
    const char *data;
    size_t length, at;
    int version;
    bool is_damaged;        /* what was there is no fact */
    struct raft_entry *entry;
    size_t entries;         /* room */
};

/* A block holds numbers and texts. Anything else is damage. */
static bool take_object(struct cursor *c, enum unpack_type type, struct unpack *u)
{
    const uint8_t *data = (const uint8_t *)c->data;
    const uint8_t *next = c->is_damaged ? NULL : unpack_next(data + c->at, data + c->length, u);
    c->is_damaged = !next || u->type != type;
    if (next)
        c->at = (size_t)(next - data);
    return !c->is_damaged;
}

static uint64_t take(struct cursor *c)
{
    struct unpack u;
    return take_object(c, UNPACK_INT, &u) ? (uint64_t)u.value : 0;
}

/* NULL: none, or damaged. */
static const char *take_text(struct cursor *c)
{
    struct unpack u;
    if (!take_object(c, UNPACK_STR, &u) || !u.length)
        return NULL;
    c->is_damaged = u.data[u.length - 1] != 0;
    return c->is_damaged ? NULL : (const char *)u.data;
}

static void take_into(struct cursor *c, char *out, size_t size)
{
    const char *text = take_text(c);
    size_t length = text ? strlen(text) : 0;
    if (length >= size)
        length = size - 1;
    if (length)
        memcpy(out, text, length);
    out[length] = 0;
}

static void take_command(struct cursor *c, struct raft_entry *entry)
{
    const char *text = take_text(c);
    if (!text)
        return;
    const char *end = text + strlen(text) + 1;
    memcpy(entry->text, text, strnlen(text, sizeof entry->text - 1));
    if (end < (const char *)c->data + c->at)
        memcpy(entry->end, end, strnlen(end, sizeof entry->end - 1));
}

static void take_entry(struct cursor *c, struct raft_entry *entry)
{
    *entry = (struct raft_entry){ .index = take(c) };
    entry->term = take(c);
    entry->digest = take(c);
    entry->type = (char)take(c);
    take_command(c, entry);
    entry->members = take_text(c);
}

static bool take_entries(struct cursor *c, struct raft_message *m)
{
    if (c->is_damaged || m->entries > (c->length - c->at) / ENTRY_LEAST)
        return false;
    ARRAY_GROW(c->entry, m->entries, c->entries);
    for (size_t i = 0; i < m->entries; i++)
        take_entry(c, &c->entry[i]);
    m->entry = c->entry;
    return !c->is_damaged;
}

static void take_client(struct cursor *c, struct client_operation *op)
{
    uint64_t kind = take(c);
    uint64_t outcome = take(c);
    uint64_t flags = take(c);
    op->kind = kind < CLIENT_KINDS ? (enum client_kind)kind : CLIENT_OTHER;
    op->outcome = outcome < CLIENT_OUTCOMES ? (enum client_outcome)outcome : CLIENT_DONE;
    op->may_expire = flags & 1;
    op->may_be_deleted = flags >> 1 & 1;

    uint64_t *const number[] = {&op->expected, &op->expected_revision, &op->revision, &op->modified, &op->range};
    for (size_t i = 0; i < sizeof number / sizeof *number; i++)
        *number[i] = take(c);
    take_into(c, op->text, sizeof op->text);
    take_into(c, op->expected_text, sizeof op->expected_text);
}

/* Version 2 knew reads and writes only, and stored 0 for a key that a read did not find. */
static void upgrade_from_2(struct raft_fact *f, struct raft_message *m)
{
    f->from_database = f->kind == RAFT_FACT_APPLY && !strcmp(f->protocol, "etcd");
    if (!f->message || !strcmp(f->protocol, "ovsdb")) /* Its keys are tables, and its reads are queries. */
        return;

    struct client_operation *op = &m->client;
    if (m->type == RAFT_CLIENT_REQUEST && (op->key[0] || !strcmp(f->protocol, "mark")))
        op->kind = op->read ? CLIENT_GET : CLIENT_PUT;
    if (m->type == RAFT_CLIENT_RESULT && op->read && m->success && !op->value)
        op->value = CLIENT_VALUE_ABSENT;
}

static bool take_message(struct cursor *c, struct raft_message *m)
{
    uint64_t type = take(c), flags;
    uint64_t *const number[] = { &m->id, &m->term, &m->prev_index, &m->prev_term, &m->commit, &m->match, &m->asked, &m->round };
    *m = (struct raft_message){ .type = type <= RAFT_CLIENT_RESULT ? (enum raft_type)type : RAFT_NONE };
    for (size_t i = 0; i < sizeof number / sizeof *number; i++)
        *number[i] = take(c);
    m->length = (size_t)take(c);
    m->client.value = take(c);
    flags = take(c);
    m->success = flags & 1;
    m->pre_vote = flags >> 1 & 1;
    m->may_disregard = flags >> 2 & 1;
    m->client.read = flags >> 3 & 1;
    m->commit_only = flags >> 4 & 1;
    m->diverges = flags >> 7 & 1;
    m->queued = flags >> 5 & 1;
    m->client.via_leader = flags >> 6 & 1;
    m->entries = (size_t)take(c);
    take_into(c, m->name, sizeof m->name);
    take_into(c, m->from, sizeof m->from);
    take_into(c, m->to, sizeof m->to);
    take_into(c, m->vote, sizeof m->vote);
    take_into(c, m->client.request, sizeof m->client.request);
    take_into(c, m->client.once, sizeof m->client.once);
    take_into(c, m->client.key, sizeof m->client.key);
    if (c->version >= 3)
        take_client(c, &m->client);
    return take_entries(c, m);
}

static bool take_fact(struct cursor *c, struct raft_fact *f, struct raft_message *m)
{
    uint64_t kind = take(c), flags;
    *f = (struct raft_fact){ .kind = kind <= RAFT_FACT_LOG_END ? (enum raft_fact_kind)kind : RAFT_FACT_TEXT };
    f->process = (uint32_t)take(c);
    f->sequence = take(c);
    f->thread = (uint32_t)take(c);
    f->time = take(c);
    flags = take(c);
    f->written = flags & 1;
    f->durable = flags >> 1 & 1;
    f->again = flags >> 2 & 1;
    f->loaded = flags >> 3 & 1;
    f->cast = flags >> 4 & 1;
    f->from_database = flags >> 5 & 1;
    f->deferred = flags >> 6 & 1;
    f->inside = flags >> 7 & 1;
    f->is_sampled = flags >> 8 & 1;
    f->is_unordered = flags >> 9 & 1;
    f->is_delivered = flags >> 10 & 1;
    f->is_restored = flags >> 11 & 1;
    f->term = take(c);
    f->index = take(c);
    f->role = (int)(int64_t)take(c);
    bool message = take(c) != 0;
    const char *protocol = take_text(c);
    f->protocol = protocol_name(protocol ? protocol : "");
    take_into(c, f->peer, sizeof f->peer);
    f->text = take_text(c);
    if (f->kind == RAFT_FACT_FAULT && f->text)
        f->fault = fault_kind_of(f->text, strlen(f->text));
    take_entry(c, &f->entry);
    if (c->version >= 3) {
        f->group = (uint32_t)take(c);
        take_into(c, f->self, sizeof f->self);
    }
    if (f->from_database)
        f->revision = take(c);
    if (message && !take_message(c, m))
        return false;
    f->message = message ? m : NULL;
    if (c->version == 2)
        upgrade_from_2(f, m);
    /* a message where there is to be one, and nowhere else: those who use facts rely on it */
    bool wanted = f->kind == RAFT_FACT_SENT || f->kind == RAFT_FACT_RECEIVED;
    return !c->is_damaged && wanted == message;
}

static bool walk_block(const char *data, size_t length, int version, raft_fact_fn fn, void *context)
{
    struct cursor c = {.data = data, .length = length, .version = version};
    struct raft_fact fact;
    struct raft_message message;
    bool ok = true;
    while (ok && c.at < length && (ok = take_fact(&c, &fact, &message)))
        fn(context, &fact);
    free(c.entry);
    return ok;
}

bool facts_begin_with(const void *data, size_t length, enum raft_fact_kind kind)
{
    struct cursor c = {.data = data, .length = length};
    return length && take(&c) == kind;
}

bool facts_decode(const void *data, size_t length, int version, raft_fact_fn fn, void *context)
{
    return walk_block(data, length, version, fn, context);
}

static bool expand_block(sqlite3_stmt *st, int version, raft_fact_fn fn, void *context)
{
    sqlite3_int64 length = sqlite3_column_int64(st, 0);
    const void *packed = sqlite3_column_blob(st, 1);
    if (length <= 0 || length > BLOCK_MAX || !packed)
        return false;
    char *data = xmalloc((size_t)length);
    size_t n = ZSTD_decompress(data, (size_t)length, packed, (size_t)sqlite3_column_bytes(st, 1));
    bool ok = n == (size_t)length && walk_block(data, n, version, fn, context);
    free(data);
    return ok;
}

static bool walk_blocks(struct store *s, int version, raft_fact_fn fn, void *context, struct drd_error *e)
{
    sqlite3_stmt *st = NULL;
    int rc = sqlite3_prepare_v2(store_database(s), "SELECT length, data FROM fact_block ORDER BY id", -1, &st, NULL);
    bool ok = rc == SQLITE_OK;
    while (ok && (rc = sqlite3_step(st)) == SQLITE_ROW)
        ok = expand_block(st, version, fn, context);
    sqlite3_finalize(st);
    return (ok && rc == SQLITE_DONE) || error_set(e, DRD_EXIT_FATAL, "%s: damaged: its facts cannot be read", store_path(s));
}

/* A view of that name could compute for ever. */
static bool has_table(struct store *s)
{
    sqlite3_stmt *st = NULL;
    bool found = sqlite3_prepare_v2(store_database(s), "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'fact_block' AND "
                                    "sql NOT LIKE '%VIRTUAL%'", -1, &st, NULL) == SQLITE_OK && sqlite3_step(st) == SQLITE_ROW;
    sqlite3_finalize(st);
    return found;
}

struct teller {
    raft_fact_fn fn;
    void *context;
    bool is_by_clock;
    struct fact_parts parts;
};

static void kept_tell(void *context, const struct raft_fact *told)
{
    struct teller *to = context;
    struct raft_fact fact = *told;
    fact.is_unordered |= to->is_by_clock;
    fact_part_set(&to->parts, &fact);
    to->fn(to->context, &fact);
}

bool facts_walk(struct store *s, raft_fact_fn fn, void *context, struct drd_error *e)
{
    char version[16] = "";
    store_fact(s, store_is_autopsy(s) ? "autopsy" : "redacted", version, sizeof version);
    if (strcmp(version, FACTS_VERSION) && strcmp(version, "2"))
        return error_set(e, DRD_EXIT_FATAL, "%s: redacted by another version of drd (facts of version %s, this one reads %s)",
                         store_path(s), version, FACTS_VERSION);
    if (!has_table(s))
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: it was redacted, and has no facts", store_path(s));
    struct teller teller = {fn, context, .is_by_clock = !store_fact(s, FACTS_ORDER, NULL, 0)};
    return walk_blocks(s, version[0] - '0', kept_tell, &teller, e);
}
