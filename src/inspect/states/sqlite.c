/* The rows of an SQLite database that a state machine reaches through database/sql. They are not in Go's memory, so
 * they are read from the node's files as they were at that moment. */
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "states/walk.h"
#include "util/alloc.h"
#include "util/text.h"

#define STEPS_PER_CHECK 100000 /* of SQLite's virtual machine */
#define CHECKS_MOST 10000

static struct label label_copy(struct walk *w, const char *text, size_t length, enum label_kind kind)
{
    return (struct label){arena_copy(&w->image->arena, text, length), (uint32_t)length, kind};
}

static struct item cell_read(struct walk *w, sqlite3_stmt *row, int column)
{
    struct item out = {.shape = ITEM_NUMBER, .type = &type_int};
    const int type = sqlite3_column_type(row, column);
    if (type == SQLITE_INTEGER) {
        out.number = (uint64_t)sqlite3_column_int64(row, column);
    } else if (type == SQLITE_FLOAT) {
        const double number = sqlite3_column_double(row, column);
        memcpy(&out.number, &number, sizeof number);
        out.type = &type_float;
    } else if (type == SQLITE_NULL) {
        out = (struct item){.shape = ITEM_NIL};
    } else {
        const void *bytes = sqlite3_column_blob(row, column);
        out = (struct item){.shape = ITEM_TEXT, .count = (uint32_t)sqlite3_column_bytes(row, column)};
        out.text = arena_copy(&w->image->arena, bytes, out.count);
    }
    return out;
}

/* The expression that names a row: its primary key, or else its position in sorted order, since a restore may change
 * the rowids. To be freed with sqlite3_free. */
static char *query_make(sqlite3 *db, const char *table, bool *has_key)
{
    sqlite3_stmt *columns = NULL;
    sqlite3_str *key = sqlite3_str_new(db);
    sqlite3_str *all = sqlite3_str_new(db);
    sqlite3_prepare_v2(db, "SELECT name, pk FROM pragma_table_info(?) ORDER BY pk, cid", -1, &columns, NULL);
    sqlite3_bind_text(columns, 1, table, -1, SQLITE_STATIC);
    while (sqlite3_step(columns) == SQLITE_ROW) {
        const unsigned char *name = sqlite3_column_text(columns, 0);
        sqlite3_str_appendf(all, "%s\"%w\"", sqlite3_str_length(all) ? ", " : "", name);
        if (sqlite3_column_int(columns, 1))
            sqlite3_str_appendf(key, "%s\"%w\"", sqlite3_str_length(key) ? " || ',' || " : "", name);
    }
    sqlite3_finalize(columns);

    *has_key = sqlite3_str_length(key) > 0;
    char *query = *has_key ? sqlite3_mprintf("SELECT %s, * FROM \"%w\"", sqlite3_str_value(key), table)
                           : sqlite3_mprintf("SELECT 0, * FROM \"%w\" ORDER BY %s", table, sqlite3_str_value(all));
    sqlite3_free(sqlite3_str_finish(key));
    sqlite3_free(sqlite3_str_finish(all));
    return query;
}

static bool table_read(struct walk *w, sqlite3 *db, const char *table, struct item *out)
{
    struct item_list rows = {0};
    sqlite3_stmt *row = NULL;
    bool has_key;
    char *query = query_make(db, table, &has_key);
    int status = sqlite3_prepare_v2(db, query, -1, &row, NULL);
    const uint32_t count = status == SQLITE_OK ? (uint32_t)sqlite3_column_count(row) - 1 : 0;
    struct label *name = arena_allocate(&w->image->arena, count * sizeof *name);
    for (uint32_t i = 0; i < count; i++) {
        const char *text = sqlite3_column_name(row, (int)i + 1);
        name[i] = label_copy(w, text, strlen(text), LABEL_FIELD);
    }
    while (count && walk_has_room(w, count, sizeof *out) && (status = sqlite3_step(row)) == SQLITE_ROW) {
        struct item record = {.shape = ITEM_RECORD, .count = count};
        record.child = arena_allocate(&w->image->arena, count * sizeof record);
        for (uint32_t i = 0; i < count && walk_goes_on(w); i++) {
            record.child[i] = cell_read(w, row, (int)i + 1);
            record.child[i].label = name[i];
        }
        const enum label_kind kind = sqlite3_column_type(row, 0) == SQLITE_INTEGER ? LABEL_KEY : LABEL_STRING;
        const void *key = sqlite3_column_blob(row, 0);
        item_list_add(&rows, label_copy(w, key, (size_t)sqlite3_column_bytes(row, 0), kind), record);
    }
    sqlite3_finalize(row);
    sqlite3_free(query);
    *out = item_list_finish(w, &rows, has_key ? ITEM_TABLE : ITEM_SEQUENCE, 0);
    return status == SQLITE_DONE;
}

static int progress_check(void *checks)
{
    return ++*(unsigned *)checks > CHECKS_MOST;
}

/* The file comes from the run, so its views, triggers and virtual tables are not run. */
static bool sqlite_file_walk(struct walk *w, const char *path, struct item *out)
{
    static const char list[] =
        "SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0 AND name NOT LIKE 'sqlite_stat%'";
    struct item_list tables = {0};
    sqlite3 *db = NULL;
    sqlite3_stmt *table = NULL;
    unsigned checks = 0;
    int status = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL); /* It may have to recover its journal. */
    sqlite3_db_config(db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
    sqlite3_db_config(db, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    sqlite3_progress_handler(db, STEPS_PER_CHECK, progress_check, &checks);
    bool is_read = status == SQLITE_OK && sqlite3_exec(db, "PRAGMA synchronous = OFF", NULL, NULL, NULL) == SQLITE_OK &&
                   sqlite3_prepare_v2(db, list, -1, &table, NULL) == SQLITE_OK;
    while (is_read && (status = sqlite3_step(table)) == SQLITE_ROW) {
        const char *name = (const char *)sqlite3_column_text(table, 0);
        struct item rows;
        is_read = name && table_read(w, db, name, &rows);
        if (is_read)
            item_list_add(&tables, label_copy(w, name, strlen(name), LABEL_TABLE), rows);
    }
    sqlite3_finalize(table);
    sqlite3_close(db);
    *out = item_list_finish(w, &tables, ITEM_TABLE, 0);
    return is_read && status == SQLITE_DONE;
}

/* The name is "PATH" or "file:PATH", with options after a question mark. */
static char *file_name(struct walk *w, struct value db)
{
    struct value connector, name, driver;
    const char *text;
    size_t length;
    if (!value_field(w->reader, db, "connector", &connector) || !value_field(w->reader, connector, "dsn", &name) ||
        !value_field(w->reader, connector, "driver", &driver) || !value_settle(w->reader, driver, &driver) ||
        !strcasestr(driver.type->name, "sqlite") || !value_bytes(w->reader, name, &text, &length))
        return NULL;
    text = text_without(text, "file:");
    while (!strncmp(text, "./", 2) || !strncmp(text, "//", 2))
        text += *text == '.' ? 2 : 1;
    return xstrndup(text, strcspn(text, "?"));
}

bool sqlite_walk(struct walk *w, struct value db, struct item *out)
{
    struct value lock;
    if (!value_field(w->reader, db, "mu", &lock))
        return false;

    char *name = w->files ? file_name(w, db) : NULL;
    const uint64_t key = name ? map_text_key(name) : 0;
    *out = (struct item){.shape = ITEM_OPAQUE};
    if (!map_get(&w->seen, key)) { /* A program may have one pool for reading and one for writing. */
        const char *path = name ? w->files->find(w->files->context, name) : NULL;
        const bool is_read = path && sqlite_file_walk(w, path, out);
        out->shape = is_read ? ITEM_TABLE : ITEM_OPAQUE;
        out->address = lock.address; /* Each statement takes this lock. */
        out->file = FILE_SQLITE;
        w->image->lacks_database |= !is_read;
        map_put(&w->seen, key, w);
    }
    free(name);
    return true;
}
