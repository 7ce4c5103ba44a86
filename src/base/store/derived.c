#include "store/derived.h"

#include <stdlib.h>
#include <string.h>

#include "store/internal.h"
#include "store/mask.h"
#include "util/alloc.h"
#include "util/io_error.h"

#define BLOCK (1u << 18)
#define BLOCK_MOST (64u << 20) /* that a reader expands */
#define LEVEL 3

struct record_head {
    uint64_t sequence, position;
    uint32_t channel, length;
};

#define TABLE                                                                                                          \
    "derived(kind INTEGER NOT NULL, process INTEGER NOT NULL, block INTEGER NOT NULL, data BLOB NOT NULL,"             \
    " PRIMARY KEY(kind, process, block))"

static bool block_write(struct store *s, enum derived_kind kind, uint32_t process, size_t number, struct buffer *block,
                        struct drd_error *e)
{
    const size_t room = ZSTD_compressBound(block->length);
    uint8_t *packed = xmalloc(room);
    const size_t size = ZSTD_compress(packed, room, block->data, block->length, LEVEL);
    sqlite3_stmt *st = NULL;
    if (ZSTD_isError(size) || block->length > BLOCK_MOST)
        error_set(e, DRD_EXIT_CANNOT, "%s: a derived record is too large", s->path);
    else
        st = store_prepare(s, "INSERT INTO derived VALUES(?1, ?2, ?3, ?4)", e);
    if (st) {
        sqlite3_bind_int(st, 1, kind);
        sqlite3_bind_int64(st, 2, process);
        sqlite3_bind_int64(st, 3, (sqlite3_int64)number);
        sqlite3_bind_blob64(st, 4, packed, size, SQLITE_STATIC);
    }
    const bool is_written = st && store_run(s, st, e);
    sqlite3_finalize(st);
    free(packed);
    block->length = 0;
    return is_written;
}

static bool records_write(struct store *s, enum derived_kind kind, const struct derived_record *record, size_t count,
                          struct drd_error *e)
{
    struct buffer block = {0};
    char *removal = xasprintf("DELETE FROM derived WHERE kind = %d", kind);
    bool is_written = store_execute(s, removal, e);
    for (size_t i = 0; is_written && i < count; i++) {
        const struct derived_record *r = &record[i];
        const struct record_head head = {r->sequence, r->position, r->channel, (uint32_t)r->length};
        buffer_add(&block, &head, sizeof head);
        if (r->length)
            buffer_add(&block, r->data, r->length);
        mask_bytes(s, block.data + block.length - r->length, r->length);
        if (block.length >= BLOCK || i + 1 == count || r[1].process != r->process)
            is_written = block_write(s, kind, r->process, i, &block, e);
    }
    free(removal);
    free(block.data);
    return is_written;
}

static bool is_query_only(struct store *s)
{
    sqlite3_stmt *st = store_prepare(s, "PRAGMA query_only", NULL);
    const bool is_set = st && sqlite3_step(st) == SQLITE_ROW && sqlite3_column_int(st, 0);
    sqlite3_finalize(st);
    return is_set;
}

static bool has_table(struct store *s, const char *database)
{
    return sqlite3_table_column_metadata(s->db, database, "derived", NULL, NULL, NULL, NULL, NULL, NULL) == SQLITE_OK;
}

/* SQLite looks for a table among the temporary ones first, so all readers get these copies. */
static bool tables_shadow(struct store *s, struct drd_error *e)
{
    static const char copies[] = "CREATE TEMP TABLE fact(key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;"
                                 "INSERT OR IGNORE INTO temp.fact SELECT key, value FROM main.fact;"
                                 "CREATE TEMP TABLE " TABLE;
    return store_execute(s, copies, e) &&
           (!has_table(s, "main") || store_execute(s, "INSERT INTO temp.derived SELECT * FROM main.derived", e));
}

struct replacement {
    enum derived_kind kind;
    const struct derived_record *record;
    size_t count;
    const char *key, *value;
};

/* `begin` starts the transaction, and makes sure that there is a table. */
static bool replacement_write(struct store *s, const char *begin, const struct replacement *r, struct drd_error *e)
{
    const bool is_written = store_execute(s, begin, e) && records_write(s, r->kind, r->record, r->count, e) &&
                            store_fact_set(s, r->key, r->value, e) && store_execute(s, "COMMIT", e);
    if (!is_written)
        store_execute(s, "ROLLBACK", NULL);
    return is_written;
}

bool derived_replace(struct store *s, enum derived_kind kind, const struct derived_record *record, size_t count,
                     const char *key, const char *value, struct drd_error *e)
{
    const struct replacement r = {kind, record, count, key, value};
    const bool was_query_only = is_query_only(s);
    store_execute(s, "PRAGMA query_only=0", NULL);

    const bool is_shadowed = derived_is_temporary(s);
    const bool may_store = !is_shadowed && !sqlite3_db_readonly(s->db, "main") && !io_error_is_pending();
    bool is_written = may_store && replacement_write(s, "BEGIN IMMEDIATE; CREATE TABLE IF NOT EXISTS " TABLE, &r, NULL);
    if (!is_written)
        is_written = (is_shadowed || tables_shadow(s, e)) && replacement_write(s, "BEGIN", &r, e);
    if (was_query_only)
        store_execute(s, "PRAGMA query_only=1", NULL);
    return is_written;
}

bool derived_is_temporary(struct store *s)
{
    return has_table(s, "temp");
}

void derived_hide(struct store *s, bool is_hidden)
{
    s->hides_derived = is_hidden;
}

bool derived_is_hidden(const struct store *s)
{
    return s->hides_derived;
}

bool derived_any(struct store *s)
{
    return !s->hides_derived && has_table(s, NULL);
}

/* ---- reading ---- */

struct lane {
    int64_t block; /* the one that is loaded */
    uint8_t *data;
    size_t size, at;
    bool has_ended;
};

struct derived {
    sqlite3_stmt *next;
    struct lane *lane; /* by process number */
    size_t lanes;
};

struct derived *derived_open(struct store *s, enum derived_kind kind)
{
    static const char next[] = "SELECT block, data FROM derived WHERE kind = ?1 AND process = ?2 AND block > ?3"
                               " ORDER BY block LIMIT 1";
    const struct store_process *process;
    size_t count;
    if (!derived_any(s) || !store_processes(s, &process, &count, NULL))
        return NULL;
    struct derived *d = xcalloc(1, sizeof *d);
    const size_t last = count ? process[count - 1].number : 0;
    d->lanes = 1 + (last < UINT16_MAX * 16 ? last : 0);
    d->lane = xcalloc(d->lanes, sizeof *d->lane);
    d->next = store_prepare(s, next, NULL);
    sqlite3_bind_int(d->next, 1, kind);
    return d;
}

void derived_close(struct derived *d)
{
    if (!d)
        return;
    for (size_t i = 0; i < d->lanes; i++)
        free(d->lane[i].data);
    sqlite3_finalize(d->next);
    free(d->lane);
    free(d);
}

static bool block_load(struct derived *d, uint32_t process, struct lane *l)
{
    sqlite3_bind_int64(d->next, 2, process);
    sqlite3_bind_int64(d->next, 3, l->data ? l->block : -1);
    const int status = sqlite3_step(d->next);
    bool is_whole = status == SQLITE_DONE;
    free(l->data);
    *l = (struct lane){.has_ended = true};
    if (status == SQLITE_ROW) {
        const void *packed = sqlite3_column_blob(d->next, 1);
        const size_t length = (size_t)sqlite3_column_bytes(d->next, 1);
        const unsigned long long size = packed ? ZSTD_getFrameContentSize(packed, length) : 0;
        if (size && size <= BLOCK_MOST) {
            *l = (struct lane){sqlite3_column_int64(d->next, 0), xmalloc(size), .size = size};
            is_whole = ZSTD_decompress(l->data, size, packed, length) == size;
        }
    }
    sqlite3_reset(d->next);
    return is_whole;
}

int derived_next(struct derived *d, uint32_t process, uint64_t sequence, struct derived_record *out)
{
    struct lane *l = process < d->lanes ? &d->lane[process] : NULL;
    struct record_head head;
    if (l && !l->has_ended && l->at == l->size && !block_load(d, process, l))
        return -1;
    if (!l || l->has_ended)
        return 0;
    if (l->size - l->at < sizeof head)
        return -1;
    memcpy(&head, l->data + l->at, sizeof head);
    if (head.sequence > sequence)
        return 0;
    if (head.length > l->size - l->at - sizeof head)
        return -1;
    *out = (struct derived_record){
        process, head.sequence, head.channel, head.position, l->data + l->at + sizeof head, head.length};
    l->at += sizeof head + head.length;
    return 1;
}
