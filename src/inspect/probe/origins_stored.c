#include "probe/origins_stored.h"

#include <sqlite3.h>
#include <stdlib.h>

#include "store/derived.h"
#include "util/alloc.h"

/* In each statement, %s is the database: "main" is the run's file, and "temp" is in memory. */
#define TABLE "probe_origins"
#define CREATE                                                                                                         \
    "CREATE TABLE IF NOT EXISTS %s." TABLE "(process INTEGER NOT NULL, maker TEXT NOT NULL, first INTEGER NOT NULL,"   \
    " last INTEGER NOT NULL, counted INTEGER NOT NULL, data BLOB NOT NULL)"
#define SPANS_MOST "8" /* of one process */
#define DELETE_OUTDATED                                                                                                \
    "DELETE FROM %s." TABLE " WHERE process = ?1 AND (maker <> ?2 OR (first >= ?3 AND last <= ?4 AND counted <= ?5))"
#define INSERT "INSERT INTO %s." TABLE " VALUES(?1, ?2, ?3, ?4, ?5, ?6)"
#define DELETE_OLDEST                                                                                                  \
    "DELETE FROM %1$s." TABLE " WHERE rowid IN"                                                                        \
    " (SELECT rowid FROM %1$s." TABLE " WHERE process = ?1 ORDER BY rowid DESC LIMIT -1 OFFSET " SPANS_MOST ")"
#define SELECT                                                                                                         \
    "SELECT first, last, counted, data FROM %s." TABLE " WHERE process = ?1 AND maker = ?2 AND first <= ?3"            \
    " AND last >= ?4 ORDER BY counted DESC, rowid DESC LIMIT " SPANS_MOST
#define DROP "DROP TABLE IF EXISTS %s." TABLE

struct row {
    const struct origins_span *span;
    struct buffer data;
};

/* A statement ignores the parameters that it lacks. NULL: there is no such table, or it has other columns. */
static sqlite3_stmt *prepare(struct store *s, char *sql, const struct row *row)
{
    sqlite3_stmt *st = NULL;
    sqlite3_prepare_v2(store_database(s), sql, -1, &st, NULL);
    free(sql);
    if (!st || !row)
        return st;

    sqlite3_bind_int64(st, 1, row->span->process->number);
    sqlite3_bind_text(st, 2, row->span->maker, -1, SQLITE_STATIC);
    sqlite3_bind_int64(st, 3, (sqlite3_int64)row->span->from);
    sqlite3_bind_int64(st, 4, (sqlite3_int64)row->span->until);
    sqlite3_bind_int(st, 5, row->span->has_counted_returns);
    sqlite3_bind_blob64(st, 6, row->data.data, row->data.length, SQLITE_STATIC);
    return st;
}

static bool execute(struct store *s, char *sql, const struct row *row)
{
    sqlite3_stmt *st = prepare(s, sql, row);
    const bool is_done = st && sqlite3_step(st) == SQLITE_DONE;
    sqlite3_finalize(st);
    return is_done;
}

/* ---- reading ---- */

static bool span_find(struct store *s, const char *database, struct origins_span *span)
{
    sqlite3_stmt *st = prepare(s, xasprintf(SELECT, database), &(struct row){.span = span});
    bool is_found = false;
    while (st && !is_found && sqlite3_step(st) == SQLITE_ROW) {
        struct origins_span stored = *span;
        stored.from = (uint64_t)sqlite3_column_int64(st, 0);
        stored.until = (uint64_t)sqlite3_column_int64(st, 1);
        stored.has_counted_returns = sqlite3_column_int(st, 2);
        const void *data = sqlite3_column_blob(st, 3);
        const bool covers = stored.from <= span->from && stored.until >= span->until; /* A column may hold text. */
        is_found = covers && origins_decode(&stored, data, (size_t)sqlite3_column_bytes(st, 3));
        if (is_found)
            *span = stored;
    }
    sqlite3_finalize(st);
    return is_found;
}

bool origins_stored_read(struct store *s, struct origins_span *span)
{
    if (!span_find(s, "temp", span) && !span_find(s, "main", span))
        return false;
    sqlite3_stmt *st = prepare(s, xasprintf(SELECT, "main"), &(struct row){.span = span});
    span->is_in_file = st && sqlite3_step(st) == SQLITE_ROW;
    sqlite3_finalize(st);
    return true;
}

/* ---- writing ---- */

static bool row_write(struct store *s, const char *database, const void *row)
{
    return execute(s, xasprintf(CREATE, database), NULL) && execute(s, xasprintf(DELETE_OUTDATED, database), row) &&
           execute(s, xasprintf(INSERT, database), row) && execute(s, xasprintf(DELETE_OLDEST, database), row);
}

void origins_stored_write(struct store *s, const struct origins_span *span, bool may_persist)
{
    struct row row = {.span = span};
    if (!origins_encode(span, &row.data))
        return;

    const bool is_private = !may_persist || store_is_unfinished(s);
    derived_store(s, &(struct derived_result){.rows_write = row_write, .context = &row, .is_private = is_private},
                  NULL);
    free(row.data.data);
}

bool origins_stored_drop(struct store *s, const char *database, const void *)
{
    return execute(s, xasprintf(DROP, "temp"), NULL) && execute(s, xasprintf(DROP, database), NULL);
}
