#include "store/derived.h"

#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "store/internal.h"
#include "store/mask.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/text.h"

#define BLOCK (1u << 18)
#define BLOCK_MOST (64u << 20) /* that a reader expands */
#define LEVEL 3

struct record_head {
    uint64_t sequence, position;
    uint32_t channel, length;
};

#define RECORD_COLUMNS                                                                                                 \
    "(kind INTEGER NOT NULL, process INTEGER NOT NULL, block INTEGER NOT NULL, data BLOB NOT NULL,"                    \
    " PRIMARY KEY(kind, process, block))"
#define FACT_COLUMNS "(key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID"

/* ---- writing ---- */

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

static bool records_write(struct store *s, const struct derived_records *all, struct drd_error *e)
{
    struct buffer block = {0};
    char *removal = xasprintf("DELETE FROM derived WHERE kind = %d", all->kind);
    bool is_written = store_execute(s, removal, e);
    for (size_t i = 0; is_written && i < all->count; i++) {
        const struct derived_record *r = &all->record[i];
        const struct record_head head = {r->sequence, r->position, r->channel, (uint32_t)r->length};
        buffer_add(&block, &head, sizeof head);
        if (r->length)
            buffer_add(&block, r->data, r->length);
        mask_bytes(s, block.data + block.length - r->length, r->length);
        if (block.length >= BLOCK || i + 1 == all->count || r[1].process != r->process)
            is_written = block_write(s, all->kind, r->process, i, &block, e);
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

static bool has_table(struct store *s, const char *database, const char *name)
{
    return sqlite3_table_column_metadata(s->db, database, name, NULL, NULL, NULL, NULL, NULL, NULL) == SQLITE_OK;
}

/* SQLite looks for a table among the temporary ones first, so all readers get a copy that is there. */
static bool table_prepare(struct store *s, const char *database, const char *name, const char *columns,
                          struct drd_error *e)
{
    if (has_table(s, database, name))
        return true;
    char *creation = xasprintf("CREATE TABLE %s.%s%s", database, name, columns);
    char *copying = xasprintf("INSERT OR IGNORE INTO temp.%s SELECT * FROM main.%s", name, name);
    const bool is_copy = has_table(s, "main", name);
    const bool is_there = store_execute(s, creation, e) && (!is_copy || store_execute(s, copying, e));
    free(creation);
    free(copying);
    return is_there;
}

static bool aids_write(struct store *s, const char *name, struct drd_error *e)
{
    char *key = xasprintf(AIDS_FACT "%s", name);
    char *aids = basis_aids_text(s->basis);
    const bool is_written = (!*aids && !store_fact(s, key, NULL, 0)) || store_fact_set(s, key, aids, e);
    free(aids);
    free(key);
    return is_written;
}

static bool result_write(struct store *s, const char *database, const struct derived_result *r, struct drd_error *e)
{
    if (!r->is_private && !table_prepare(s, database, "fact", FACT_COLUMNS, e))
        return false;
    for (const struct derived_records *all = r->records; all < r->records + countof(r->records); all++) {
        if (all->kind && !(table_prepare(s, database, "derived", RECORD_COLUMNS, e) && records_write(s, all, e)))
            return false;
    }
    for (const struct derived_fact *f = r->fact; f < r->fact + countof(r->fact); f++) {
        if (f->value && !store_fact_set(s, f->key, f->value, e))
            return false;
    }
    if (r->table && !table_prepare(s, database, r->table, r->columns, e))
        return false;
    if (r->rows_write && !r->rows_write(s, database, r->context))
        return store_failed(s, e);
    return !r->name || aids_write(s, r->name, e);
}

/* A reader may be holding the file. Its transaction then gets a savepoint. */
static bool transaction_run(struct store *s, const char *database, const struct derived_result *r, struct drd_error *e)
{
    const bool was_query_only = is_query_only(s);
    const bool is_inner = !sqlite3_get_autocommit(s->db);
    const bool needs_lock = !is_inner && text_is(database, "main");
    store_execute(s, "PRAGMA query_only=0", NULL);
    const bool is_written = store_execute(s, needs_lock ? "BEGIN IMMEDIATE" : "SAVEPOINT derived", e) &&
                            result_write(s, database, r, e) &&
                            store_execute(s, needs_lock ? "COMMIT" : "RELEASE derived", e);
    if (!is_written)
        store_execute(s, is_inner ? "ROLLBACK TO derived; RELEASE derived" : "ROLLBACK", NULL);
    if (was_query_only)
        store_execute(s, "PRAGMA query_only=1", NULL);
    return is_written;
}

static bool may_write_file(struct store *s)
{
    return basis_is_complete(s->basis) && !sqlite3_db_readonly(s->db, "main") && !own_probes_is_trial(s);
}

bool derived_is_temporary(struct store *s)
{
    return s->is_on_trial || has_table(s, "temp", "fact") || !may_write_file(s);
}

bool derived_store(struct store *s, const struct derived_result *r, struct drd_error *e)
{
    if (!r->is_private && !derived_is_temporary(s) && transaction_run(s, "main", r, NULL))
        return true;
    return transaction_run(s, "temp", r, e);
}

bool derived_fact_store(struct store *s, const char *key, const char *value)
{
    return derived_store(s, &(struct derived_result){.fact = {{key, value}}}, NULL);
}

char *derived_aids(struct store *s, const char *name)
{
    char *key = xasprintf(AIDS_FACT "%s", name);
    char *aids = store_fact_text(s, key);
    free(key);
    return aids;
}

void derived_trial_begin(struct store *s)
{
    s->is_on_trial |= !derived_is_temporary(s);
}

static bool copies_write(struct store *s, const char *, const void *)
{
    return store_execute(
        s,
        "REPLACE INTO main.fact SELECT * FROM temp.fact; DROP TABLE temp.fact; DELETE FROM main.derived;"
        "INSERT INTO main.derived SELECT * FROM temp.derived; DROP TABLE temp.derived",
        NULL);
}

bool derived_trial_accept(struct store *s)
{
    const bool is_due = s->is_on_trial && may_write_file(s) && has_table(s, "temp", "derived");
    s->is_on_trial = false;
    return is_due && transaction_run(s, "main", &(struct derived_result){.rows_write = copies_write}, NULL);
}

struct json_writer *derived_json_begin(struct derived_json *d, const char *head)
{
    jw_init(&d->writer, xopen_memstream(&d->text, &d->length));
    fputs(head, d->writer.out);
    return &d->writer;
}

char *derived_json_end(struct derived_json *d)
{
    fclose(d->writer.out);
    return d->text;
}

void derived_json_store(struct derived_json *d, struct store *s, const char *key)
{
    derived_store(s, &(struct derived_result){key, .fact = {{key, derived_json_end(d)}}}, NULL);
    free(d->text);
}

/* ---- reading ---- */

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
    return !s->hides_derived && has_table(s, NULL, "derived");
}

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
