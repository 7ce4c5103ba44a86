#include "store/hosts.h"

#include <stdio.h>
#include <stdlib.h>

#include "store/objects.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define COLUMNS                                                                                                        \
    "name, file, first_process, origin, shift, drift, monotonic_offset, wall_offset, error, connections,"              \
    " keeps_secrets, tree"

static const char table[] =
    "CREATE TABLE host(number INTEGER PRIMARY KEY, name TEXT NOT NULL, file TEXT NOT NULL,"
    " first_process INTEGER NOT NULL, origin INTEGER NOT NULL, shift INTEGER NOT NULL, drift INTEGER NOT NULL,"
    " monotonic_offset INTEGER NOT NULL, wall_offset INTEGER NOT NULL, error INTEGER NOT NULL,"
    " connections INTEGER NOT NULL, keeps_secrets INTEGER NOT NULL, tree INTEGER NOT NULL)";

static void column_copy(sqlite3_stmt *st, int column, char *out, size_t size)
{
    const char *text = (const char *)sqlite3_column_text(st, column);
    text_copy(text ? text : "", out, size);
}

static struct host row_read(sqlite3_stmt *st)
{
    struct host h = {
        .first_process = (uint32_t)sqlite3_column_int64(st, 2),
        .clock = {(uint64_t)sqlite3_column_int64(st, 3), sqlite3_column_int64(st, 4), sqlite3_column_int64(st, 5)},
        .monotonic_offset = sqlite3_column_int64(st, 6),
        .wall_offset = sqlite3_column_int64(st, 7),
        .error = sqlite3_column_int64(st, 8),
        .connections = (uint64_t)sqlite3_column_int64(st, 9),
        .keeps_secrets = sqlite3_column_int(st, 10) != 0,
        .tree = (uint32_t)sqlite3_column_int64(st, 11),
    };
    column_copy(st, 0, h.name, sizeof h.name);
    column_copy(st, 1, h.file, sizeof h.file);
    return h;
}

static bool can_follow(const struct store *s, const struct host *h)
{
    const uint32_t previous = s->hosts ? s->host[s->hosts - 1].first_process : 0;
    const bool has_valid_drift = h->clock.drift >= -HOST_DRIFT_MOST && h->clock.drift <= HOST_DRIFT_MOST;
    return s->hosts < HOSTS_MOST && h->first_process > previous && has_valid_drift;
}

static bool rows_read(struct store *s, struct drd_error *e)
{
    sqlite3_stmt *st = store_prepare(s, "SELECT " COLUMNS " FROM host ORDER BY number", e);
    if (!st)
        return false;

    int step;
    while ((step = sqlite3_step(st)) == SQLITE_ROW) {
        const struct host h = row_read(st);
        if (!can_follow(s, &h))
            break;
        *ARRAY_ADD(s->host, s->hosts) = h;
    }
    if (step == SQLITE_ROW)
        error_set(e, DRD_EXIT_FATAL, "%s: damaged table of hosts", s->path);
    else if (step != SQLITE_DONE)
        store_failed(s, e);
    sqlite3_finalize(st);
    return step == SQLITE_DONE;
}

static void forget(struct store *s)
{
    free(s->host);
    s->host = NULL;
    s->hosts = 0;
    s->knows_hosts = false;
}

bool hosts_read(struct store *s, const struct host **list, size_t *count, struct drd_error *e)
{
    if (!s->knows_hosts) {
        const int is_there = pack_is_table(s, "host", e);
        s->knows_hosts = is_there == 0 || (is_there > 0 && rows_read(s, e));
        if (!s->knows_hosts)
            forget(s);
    }
    *list = s->host;
    *count = s->hosts;
    return s->knows_hosts;
}

static bool row_write(struct store *s, sqlite3_stmt *st, const struct host *h, struct drd_error *e)
{
    const sqlite3_int64 number[] = {h->first_process,
                                    (sqlite3_int64)h->clock.origin,
                                    h->clock.shift,
                                    h->clock.drift,
                                    h->monotonic_offset,
                                    h->wall_offset,
                                    h->error,
                                    (sqlite3_int64)h->connections,
                                    h->keeps_secrets,
                                    h->tree};
    sqlite3_bind_text(st, 1, h->name, -1, SQLITE_STATIC);
    sqlite3_bind_text(st, 2, h->file, -1, SQLITE_STATIC);
    for (size_t i = 0; i < sizeof number / sizeof *number; i++)
        sqlite3_bind_int64(st, 3 + (int)i, number[i]);
    return store_run(s, st, e);
}

/* An earlier DRD would read the times of all hosts as one clock, so it must refuse the run. */
static bool version_raise(struct store *s, struct drd_error *e)
{
    char sql[64];
    snprintf(sql, sizeof sql, "PRAGMA main.user_version=%d", STORE_MERGED_READER_VERSION << 16 | STORE_FORMAT_VERSION);
    return store_execute(s, sql, e);
}

bool hosts_write(struct store *s, const struct host *list, size_t count, struct drd_error *e)
{
    forget(s);
    if (!version_raise(s, e) || !store_execute(s, table, e))
        return false;

    sqlite3_stmt *st = store_prepare(s, "INSERT INTO main.host(" COLUMNS ") VALUES(?,?,?,?,?,?,?,?,?,?,?,?)", e);
    bool ok = st != NULL;
    for (size_t i = 0; ok && i < count; i++)
        ok = row_write(s, st, &list[i], e);
    sqlite3_finalize(st);
    return ok;
}

bool hosts_copy(struct store *from, struct store *to, struct drd_error *e)
{
    const struct host *list;
    size_t count;
    return hosts_read(from, &list, &count, e) && (!count || hosts_write(to, list, count, e));
}

uint32_t hosts_number_of(const struct host *list, size_t count, uint32_t process)
{
    return (uint32_t)COUNT_BEFORE(i, count, list[i].first_process <= process);
}

const struct host *host_of(struct store *s, uint32_t process)
{
    const struct host *list;
    size_t count;
    const uint32_t number = hosts_read(s, &list, &count, NULL) ? hosts_number_of(list, count, process) : 0;
    return number ? &list[number - 1] : NULL;
}

bool hosts_are_merged(struct store *s)
{
    return host_of(s, UINT32_MAX) != NULL;
}
