#include "store/store.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "store/foreign.h"
#include "store/hosts.h"
#include "store/internal.h"
#include "store/live.h"
#include "store/mask.h"
#include "store/page.h"
#include "store/process_ends.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/monotonic.h"
#include "util/search.h"
#include "util/text.h"
#include "util/version.h"

/* docs/dev/trace-format.md explains every column. */
static const char schema[] =
    "CREATE TABLE fact(key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE process(number INTEGER PRIMARY KEY, parent INTEGER NOT NULL, forked INTEGER NOT NULL,"
    " same_pid INTEGER NOT NULL, pid INTEGER NOT NULL, node TEXT NOT NULL, incarnation INTEGER NOT NULL,"
    " event_base INTEGER NOT NULL, exe TEXT NOT NULL, start_time INTEGER NOT NULL, end_time INTEGER NOT NULL,"
    " status INTEGER NOT NULL, events INTEGER NOT NULL, bytes INTEGER NOT NULL, complete INTEGER NOT NULL,"
    " incomplete_reason TEXT, draft INTEGER NOT NULL);"
    "CREATE TABLE chunk(id INTEGER PRIMARY KEY, process INTEGER NOT NULL, first INTEGER NOT NULL,"
    " records INTEGER NOT NULL, clock INTEGER NOT NULL, stamp INTEGER NOT NULL, time INTEGER NOT NULL,"
    " thread INTEGER NOT NULL, raw INTEGER NOT NULL, length INTEGER NOT NULL, checksum INTEGER NOT NULL,"
    " data BLOB NOT NULL, UNIQUE(process, first));"
    "CREATE TABLE payload(key BLOB PRIMARY KEY, length INTEGER NOT NULL, data BLOB NOT NULL);";

#define CHUNK_COLUMNS "process, first, records, clock, stamp, time, thread, raw, length, checksum, data"

static const char *const sql[ST_COUNT] = {
    [ST_FACT_SET] = "INSERT OR REPLACE INTO fact(key, value) VALUES(?1, ?2)",
    [ST_FACT_GET] = "SELECT value FROM fact WHERE key = ?1 ORDER BY key",
    [ST_PROCESS_PUT] = "INSERT OR REPLACE INTO process VALUES(?1,?2,?3,?4,?5,?6,?7,?8,?9,?10,?11,?12,?13,?14,?15,?16,?17)",
    [ST_PROCESS_ALL] = "SELECT number, parent, forked, same_pid, pid, node, incarnation, event_base, exe, start_time,"
                       " end_time, status, events, bytes, complete, incomplete_reason, draft FROM process ORDER BY number",
    [ST_CHUNK_PUT] = "INSERT INTO chunk(" CHUNK_COLUMNS ") VALUES(?1,?2,?3,?4,?5,?6,?7,?8,?9,?10,?11)",
    [ST_CHUNK_FROM] = "SELECT " CHUNK_COLUMNS " FROM chunk WHERE process = ?1 AND first >= ?2 ORDER BY first LIMIT 1",
    [ST_CHUNK_BEFORE] = "SELECT " CHUNK_COLUMNS " FROM chunk WHERE process = ?1 AND first <= ?2 ORDER BY first DESC LIMIT 1",
    [ST_CHUNK_MODEL] = "SELECT " CHUNK_COLUMNS " FROM chunk WHERE process = ?1 ORDER BY first LIMIT 1",
    [ST_PAYLOAD_HAS] = "SELECT 1 FROM payload WHERE key = ?1 ORDER BY key",
    [ST_PAYLOAD_PUT] = "INSERT INTO payload(key, length, data) VALUES(?1, ?2, ?3)",
    [ST_PAYLOAD_GET] = "SELECT key, length, data FROM payload WHERE key = ?1 ORDER BY key",
    [ST_PAYLOAD_GET_PART] = "SELECT key, length, data FROM payload WHERE key = ?1 ORDER BY key", /* while the whole is read */
    [ST_PAYLOAD_ALL] = "SELECT key, length, data FROM payload ORDER BY rowid",
};

#define HELD_NS 100000000u /* so long others may wait who want to write */

/* The part of SQLite's file header that says whose file it is. Source: https://www.sqlite.org/fileformat2.html */
enum { HEADER_SIZE = 100, HEADER_PAGES = 28, HEADER_USER_VERSION = 60, HEADER_APPLICATION = 68 };

/* user_version holds both numbers, so that a reader can refuse a file before it knows any table. */
#define USER_VERSION (STORE_MIN_READER_VERSION << 16 | STORE_FORMAT_VERSION)

/* ---- statements ---- */

bool store_failed(struct store *s, struct drd_error *e)
{
    int rc = sqlite3_extended_errcode(s->db);
    if (rc == SQLITE_IOERR_DATA || (rc & 0xff) == SQLITE_CORRUPT || (rc & 0xff) == SQLITE_NOTADB)
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged (a page has a checksum mismatch); run drd fsck for details", s->path);
    if ((rc & 0xff) == SQLITE_FULL)
        return error_set(e, DRD_EXIT_FATAL, "%s: no space left on its file system", s->path);
    if ((rc & 0xff) == SQLITE_BUSY)
        return error_set(e, DRD_EXIT_FATAL, "%s: in use by another process", s->path);
    return error_set(e, DRD_EXIT_FATAL, "%s: %s", s->path, sqlite3_errmsg(s->db));
}

sqlite3_stmt *store_prepare(struct store *s, const char *text, struct drd_error *e)
{
    sqlite3_stmt *st = NULL;
    if (sqlite3_prepare_v2(s->db, text, -1, &st, NULL) == SQLITE_OK)
        return st;
    store_failed(s, e);
    return NULL;
}

bool store_execute(struct store *s, const char *text, struct drd_error *e)
{
    return sqlite3_exec(s->db, text, NULL, NULL, NULL) == SQLITE_OK || store_failed(s, e);
}

sqlite3_stmt *store_statement(struct store *s, enum statement which, struct drd_error *e)
{
    sqlite3_stmt **slot = &s->statement[which];
    if (!*slot && sqlite3_prepare_v3(s->db, sql[which], -1, SQLITE_PREPARE_PERSISTENT, slot, NULL) != SQLITE_OK)
        return store_failed(s, e), NULL;
    return *slot;
}

bool store_run(struct store *s, sqlite3_stmt *statement, struct drd_error *e)
{
    bool ok = sqlite3_step(statement) == SQLITE_DONE || store_failed(s, e);
    sqlite3_reset(statement);
    sqlite3_clear_bindings(statement);
    return ok;
}

/* ---- open and close ---- */

static struct store *store_allocate(const char *path, struct drd_error *e)
{
    struct store *s = calloc(1, sizeof *s);
    if (!s || !(s->path = strdup(path))) {
        free(s);
        return error_set(e, DRD_EXIT_FATAL, "out of memory"), NULL;
    }
    s->lock_fd = -1;
    s->basis = basis_now();
    return s;
}

void store_close(struct store *s)
{
    if (!s)
        return;
    runs_unload(s);
    store_sweep(s);
    for (int i = 0; i < ST_COUNT; i++)
        sqlite3_finalize(s->statement[i]);
    sqlite3_close(s->db);
    if (s->pages.path) /* A reader that finds no list must not find the lock. */
        flock(s->lock_fd, LOCK_UN);
    page_list_end(&s->pages);
    if (s->lock_fd >= 0)
        close(s->lock_fd);
    ZSTD_freeCCtx(s->compressor);
    ZSTD_freeDCtx(s->decompressor);
    free(s->plain.data);
    free(s->packed.data);
    for (int i = 0; i < COLUMN_COUNT; i++) {
        free(s->column[i].data);
        free(s->written.column[i].data);
        free(s->read.column[i].data);
    }
    recent_free(s->recent);
    mask_free(s->mask);
    store_forget_ends(s);
    free(s->host);
    free(s->path);
    free(s);
}

/* Say what a file is by its first page, before SQLite gets to see it. */
static bool header_check(int fd, const char *path, struct drd_error *e)
{
    uint8_t page[PAGE_SIZE];
    ssize_t n = pread(fd, page, sizeof page, 0);
    if (n < 0)
        return error_set_errno(e, DRD_EXIT_FATAL, "%s", path);
    if (n < HEADER_SIZE || memcmp(page, "SQLite format 3", 16) ||
        be32(page + HEADER_APPLICATION) != STORE_APPLICATION_ID)
        return error_set(e, DRD_EXIT_FATAL, "%s: not a DRD run%s", path, foreign_hint(page, (size_t)n));
    if (n < PAGE_SIZE)
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: truncated after %zd bytes", path, n);
    uint32_t version = be32(page + HEADER_USER_VERSION);
    if (version >> 16 > STORE_FORMAT_VERSION)
        return error_set(e, DRD_EXIT_FATAL, "%s: written by a newer drd (format %u, this one reads up to %d)", path,
                         version & 0xffff, STORE_FORMAT_VERSION);
    return true;
}

static bool store_attach(struct store *s, const char *file, int flags, struct drd_error *e)
{
    if (!page_register())
        return error_set(e, DRD_EXIT_FATAL, "cannot initialize SQLite");
    if (sqlite3_open_v2(file, &s->db, flags | SQLITE_OPEN_NOMUTEX, PAGE_VFS) != SQLITE_OK)
        return store_failed(s, e);
    sqlite3_extended_result_codes(s->db, 1);
    sqlite3_busy_timeout(s->db, 5000);
    /* A hostile schema must not call functions or write to its own tables. */
    sqlite3_db_config(s->db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
    sqlite3_db_config(s->db, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    /* Without secure_delete, a text that store_sweep replaces could stay in the free space of the file. */
    return store_execute(s, "PRAGMA cell_size_check=ON; PRAGMA temp_store=MEMORY; PRAGMA secure_delete=ON", e);
}

/* Where "run.1.drd" puts its number. */
static size_t stem_length(const char *path)
{
    size_t length = strlen(path);
    bool has_extension = length > 4 && !strcasecmp(path + length - 4, ".drd") && path[length - 5] != '/';
    return has_extension ? length - 4 : length;
}

static bool rename_to_free(const char *path, char *aside, struct drd_error *e)
{
    size_t stem = stem_length(path);
    for (unsigned n = 1; n < 1000000; n++) {
        if (snprintf(aside, PATH_MAX, "%.*s.%u%s", (int)stem, path, n, path + stem) >= PATH_MAX)
            return error_set(e, DRD_EXIT_FATAL, "%.60s...: path too long", path);
        int failed = renameat2(AT_FDCWD, path, AT_FDCWD, aside, RENAME_NOREPLACE) ? errno : 0;
        if (failed == EINVAL && access(aside, F_OK)) /* a file system without RENAME_NOREPLACE */
            failed = rename(path, aside) ? errno : 0;
        else if (failed == EINVAL)
            failed = EEXIST;
        if (!failed)
            return true;
        errno = failed;
        if (failed != EEXIST)
            break;
    }
    return error_set_errno(e, DRD_EXIT_FATAL, "cannot keep the run in %s under another name", path);
}

bool store_step_aside(const char *path, char *aside, struct drd_error *e)
{
    struct stat st;
    *aside = '\0';
    if (stat(path, &st))
        return errno == ENOENT || error_set_errno(e, DRD_EXIT_FATAL, "%s", path);
    if (S_ISREG(st.st_mode) && st.st_size == 0)
        return unlink(path) == 0 || error_set_errno(e, DRD_EXIT_FATAL, "%s", path);
    struct store *old = store_open(path, STORE_READ, e);
    if (!old)
        return error_wrap(e, "will not replace");
    char word[PATH_MAX];
    bool is_unfinished = store_is_unfinished(old);
    store_close(old);
    if (is_unfinished)
        return error_set(e, DRD_EXIT_FATAL, "%s: holds an unfinished recording; `drd fsck --repair %s` finishes it", path,
                         text_shell_word(path, word, sizeof word));
    return rename_to_free(path, aside, e);
}

static bool create_file(struct store *s, struct drd_error *e)
{
    int flags = O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
    s->lock_fd = open(s->path, flags, 0600);
    if (s->lock_fd < 0 && errno == EEXIST) {
        char aside[PATH_MAX];
        if (!store_step_aside(s->path, aside, e))
            return false;
        s->lock_fd = open(s->path, flags, 0600);
    }
    if (s->lock_fd < 0)
        return error_set_errno(e, DRD_EXIT_FATAL, "%s", s->path);
    if (flock(s->lock_fd, LOCK_EX | LOCK_NB) < 0)
        return error_set(e, DRD_EXIT_FATAL, "%s: being recorded by another process", s->path);
    return true;
}

static bool create_tables(struct store *s, struct drd_error *e)
{
    int reserved = PAGE_RESERVED;
    sqlite3_file_control(s->db, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
    char text[256];
    /* Without synchronous writes a power failure may cost the run, as it does any other trace; kill -9 costs nothing. */
    snprintf(text, sizeof text, "PRAGMA page_size=%d; PRAGMA synchronous=OFF; PRAGMA locking_mode=EXCLUSIVE; BEGIN;"
             "PRAGMA application_id=%d; PRAGMA user_version=%d", PAGE_SIZE, STORE_APPLICATION_ID, USER_VERSION);
    return store_execute(s, text, e) && store_execute(s, schema, e) && store_fact_set(s, "state", "recording", e) &&
           store_execute(s, "COMMIT", e);
}

struct store *store_create(const char *path, struct drd_error *e)
{
    struct store *s = store_allocate(path, e);
    if (!s)
        return NULL;
    bool created = create_file(s, e);
    if (created && store_attach(s, path, SQLITE_OPEN_READWRITE, e) && create_tables(s, e))
        return s;
    if (created)
        unlink(path);
    store_close(s);
    return NULL;
}

static bool open_file(struct store *s, struct drd_error *e)
{
    struct stat st;
    s->lock_fd = open(live_file_of(s->path), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (s->lock_fd < 0)
        return error_set_errno(e, DRD_EXIT_FATAL, "%s", s->path);
    if (fstat(s->lock_fd, &st) < 0 || !S_ISREG(st.st_mode))
        return error_set(e, DRD_EXIT_FATAL, "%s: not a DRD run", s->path);
    /* A file system without locks cannot hold a run that is being recorded (record/plain.c). */
    if (flock(s->lock_fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK)
        return error_set(e, DRD_EXIT_FATAL, "%s: being recorded; try this again when the recorded command has ended", s->path);
    return header_check(s->lock_fd, s->path, e);
}

bool store_damage(const char *path, char *out, size_t size)
{
    static const char magic[16] = "SQLite format 3";
    uint8_t head[HEADER_SIZE] = {0};
    struct stat st = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t n = fd < 0 ? -1 : pread(fd, head, sizeof head, 0);
    bool is_free = fd >= 0 && !fstat(fd, &st) && (flock(fd, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK);
    if (fd >= 0)
        close(fd);
    if (!is_free || n < (ssize_t)sizeof magic || memcmp(head, magic, sizeof magic) != 0)
        return false;
    bool is_whole = n == HEADER_SIZE; /* else cut so short that nothing says whose file it was */
    if (is_whole && (be32(head + HEADER_APPLICATION) != STORE_APPLICATION_ID ||
                     be32(head + HEADER_USER_VERSION) >> 16 > STORE_FORMAT_VERSION))
        return false;
    uint64_t wanted = (uint64_t)be32(head + HEADER_PAGES) * PAGE_SIZE, have = (uint64_t)st.st_size;
    if (!is_whole)
        snprintf(out, size, "truncated: it has only %" PRIu64 " bytes", have);
    else if (have < wanted)
        snprintf(out, size, "truncated: %" PRIu64 " bytes out of %" PRIu64, have, wanted);
    else
        snprintf(out, size, "checksum mismatch in the header or schema of the file");
    return true;
}

/* A view, a trigger or a virtual table in a file that somebody made could compute forever. DRD's own views, which are
 * for `drd sql`, have these names and no recursion. */
static bool schema_check(struct store *s, struct drd_error *e)
{
    static const char strange[] =
        "SELECT type, name FROM sqlite_schema WHERE type NOT IN ('table', 'index', 'view')"
        " OR (type = 'table' AND sql GLOB '*[Vv][Ii][Rr][Tt][Uu][Aa][Ll]*') OR (type = 'view' AND (sql GLOB '*[Ww][Ii][Tt][Hh]*' OR lower(name) NOT IN"
        " ('node', 'message', 'timer', 'draw', 'mark', 'durable_write', 'sync', 'fault')))";
    sqlite3_stmt *st = store_prepare(s, strange, e);
    if (!st)
        return false;
    int rc = sqlite3_step(st);
    if (rc == SQLITE_ROW)
        error_set(e, DRD_EXIT_FATAL, "%s: damaged: its schema has the unexpected %.16s '%.64s'", s->path,
                  (const char *)sqlite3_column_text(st, 0), (const char *)sqlite3_column_text(st, 1));
    else if (rc != SQLITE_DONE)
        store_failed(s, e);
    sqlite3_finalize(st);
    return rc == SQLITE_DONE;
}

struct store *store_open(const char *path, enum store_mode mode, struct drd_error *e)
{
    struct store *s = store_allocate(path, e);
    if (!s)
        return NULL;
    /* Also to read: what a killed recorder left half-written is rolled back first. SQLite falls back to reading alone. */
    bool ok = open_file(s, e) && store_attach(s, live_file_of(path), SQLITE_OPEN_READWRITE, e);
    s->is_reader = mode == STORE_READ;
    if (ok && mode == STORE_READ)
        ok = store_execute(s, "PRAGMA query_only=1", e);
    if (ok && mode == STORE_WRITE && sqlite3_db_readonly(s->db, "main"))
        ok = error_set(e, DRD_EXIT_FATAL, "%s: not writable", path);
    ok = ok && schema_check(s, e) && store_execute(s, "PRAGMA synchronous=OFF; SELECT count(*) FROM fact ORDER BY 1", e);
    if (ok)
        return s;
    store_close(s);
    return NULL;
}

/* With "immutable", SQLite takes no lock and ignores the journal. https://www.sqlite.org/uri.html */
struct store *store_open_unlocked(const char *path)
{
    struct store *s = store_allocate(path, NULL);
    if (!s)
        return NULL;
    sqlite3_str *text = page_register() ? sqlite3_str_new(NULL) : NULL;
    for (const char *c = path; text && *c; c++)
        sqlite3_str_appendf(text, "%s%%%02X", c == path ? "file:" : "", (unsigned char)*c);
    if (text)
        sqlite3_str_appendall(text, "?immutable=1");
    char *uri = sqlite3_str_finish(text);
    const bool ok = uri && store_attach(s, uri, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, NULL) && schema_check(s, NULL) &&
                    store_execute(s, "BEGIN; SELECT count(*) FROM fact ORDER BY 1", NULL);
    sqlite3_free(uri);
    if (ok)
        return s;
    store_close(s);
    return NULL;
}

struct sqlite3 *store_database(struct store *s)
{
    return s->db;
}

const char *store_path(const struct store *s)
{
    return s->path;
}

bool store_begin(struct store *s, struct drd_error *e)
{
    return store_execute(s, "BEGIN IMMEDIATE", e);
}

bool store_commit(struct store *s, struct drd_error *e)
{
    if (!s->held_since)
        return store_execute(s, "COMMIT", e);

    /* A reader has written only what it can find out again, so it does not fail for lack of room. */
    s->held_since = 0;
    if (!store_execute(s, "COMMIT", NULL))
        store_execute(s, "ROLLBACK", NULL);
    return true;
}

bool store_hold(struct store *s)
{
    if (!sqlite3_get_autocommit(s->db) || !store_execute(s, "BEGIN", NULL))
        return false;
    s->held_since = monotonic_ns();
    return true;
}

void store_reads_again(struct store *s)
{
    recent_reads_again(&s->recent);
}

/* Who waits to write keeps new readers out, and so has its turn before the lock is taken again. */
void store_let_in(struct store *s)
{
    if (!s->held_since || monotonic_ns() - s->held_since < HELD_NS)
        return;
    if (store_execute(s, "COMMIT; BEGIN", NULL))
        s->held_since = monotonic_ns();
}

/* ---- facts ---- */

/* Any fact may quote the recorded command or its output. The exceptions are those that DRD needs to find the run's
 * secrets and files: a variable such as PROJECT_KEY may have an ordinary word as its value. */
bool store_fact_is_unmasked(const char *key)
{
    static const char *const exempt[] = {MASKED_FACT, MASK_DIGESTS_FACT, "state", "origin", "spool", "directory", "seed",
                                         LIVE_CUT_FACT, NULL};
    return text_is_any(key, exempt);
}

static void fact_mask(struct store *s, const char *key, bool is_writing, char *value)
{
    if (store_fact_is_unmasked(key))
        return;

    enum mask_way way = mask_way(s, is_writing);
    mask_apply(s->mask, way, value, strlen(value));
}

bool store_fact_set(struct store *s, const char *key, const char *value, struct drd_error *e)
{
    char *masked = xstrdup(value);
    fact_mask(s, key, true, masked);
    sqlite3_stmt *st = store_statement(s, ST_FACT_SET, e);
    if (st) {
        sqlite3_bind_text(st, 1, key, -1, SQLITE_STATIC);
        sqlite3_bind_text(st, 2, masked, -1, SQLITE_STATIC);
    }
    bool is_set = st && store_run(s, st, e);
    free(masked);
    return is_set;
}

/* Returns NULL if there is no such fact. */
static char *fact_find(struct store *s, const char *key)
{
    sqlite3_stmt *st = store_statement(s, ST_FACT_GET, NULL);
    if (!st)
        return NULL;
    sqlite3_bind_text(st, 1, key, -1, SQLITE_STATIC);
    char *text = NULL;
    if (sqlite3_step(st) == SQLITE_ROW) {
        const char *value = (const char *)sqlite3_column_text(st, 0);
        text = xstrdup(value ? value : "");
    }
    sqlite3_reset(st);
    if (text)
        fact_mask(s, key, false, text);
    return text;
}

bool store_fact(struct store *s, const char *key, char *out, size_t size)
{
    char *text = fact_find(s, key);
    bool found = text != NULL;
    if (found && size)
        snprintf(out, size, "%s", text);
    free(text);
    return found;
}

bool store_is_of_other_release(struct store *s)
{
    char made_by[VERSION_SIZE] = "";
    store_fact(s, "drd_version", made_by, sizeof made_by);
    return strcmp(made_by, version_full()) != 0;
}

bool store_times_sleeps(struct store *s)
{
    const bool is_simulated = store_fact(s, "seed", NULL, 0);
    return !is_simulated || store_fact(s, STORE_TIMED_SLEEPS_FACT, NULL, 0);
}

char *store_fact_text(struct store *s, const char *key)
{
    char *text = fact_find(s, key);
    return text ? text : xstrdup("");
}

int64_t store_fact_time(struct store *s, const char *key)
{
    char text[40] = "";
    struct tm parts = {0};
    store_fact(s, key, text, sizeof text);
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &parts);
    return rest ? (int64_t)timegm(&parts) * 1000 + (*rest == '.' ? strtol(rest + 1, NULL, 10) : 0) : 0;
}

bool store_is_unfinished(struct store *s)
{
    char state[32] = "";
    return store_fact(s, "state", state, sizeof state) && !strcmp(state, "recording");
}

/* ---- processes ---- */

void store_process_fini(struct store_process *p)
{
    if (!p)
        return;
    free(p->node);
    free(p->exe);
    free(p->incomplete_reason);
    memset(p, 0, sizeof *p);
}

const struct store_process *store_process_find(const struct store_process *list, size_t count, uint32_t number)
{
    size_t before = COUNT_BEFORE(i, count, list[i].number < number);
    return before < count && list[before].number == number ? &list[before] : NULL;
}

uint64_t store_processes_begin(const struct store_process *list, size_t count)
{
    uint64_t first = count ? list[0].start : 0;
    for (size_t i = 1; i < count; i++)
        if (list[i].start < first)
            first = list[i].start;
    return first;
}

bool store_process_is_helper(const struct store_process *p)
{
    return strchr(p->node, '#') != NULL; /* called after its program, "sh#3" */
}

bool store_process_put(struct store *s, const struct store_process *p, struct drd_error *e)
{
    sqlite3_stmt *st = store_statement(s, ST_PROCESS_PUT, e);
    if (!st)
        return false;
    const sqlite3_int64 number[] = {p->number, p->parent, p->forked, p->same_pid, p->pid};
    for (int i = 0; i < 5; i++)
        sqlite3_bind_int64(st, 1 + i, number[i]);
    store_bind_swept(s, st, 6, p->node ? p->node : "");
    sqlite3_bind_int64(st, 7, p->incarnation);
    sqlite3_bind_int64(st, 8, (sqlite3_int64)p->event_base);
    sqlite3_bind_text(st, 9, p->exe ? p->exe : "", -1, SQLITE_STATIC);
    const sqlite3_int64 count[] = {(sqlite3_int64)p->start, (sqlite3_int64)p->end, p->status, (sqlite3_int64)p->events,
                                   (sqlite3_int64)p->bytes, p->complete};
    for (int i = 0; i < 6; i++)
        sqlite3_bind_int64(st, 10 + i, count[i]);
    sqlite3_bind_text(st, 16, p->incomplete_reason, -1, SQLITE_STATIC); /* NULL binds NULL */
    sqlite3_bind_int64(st, 17, (sqlite3_int64)p->draft);
    return store_run(s, st, e);
}

static char *column_text(sqlite3_stmt *st, int column)
{
    const char *text = (const char *)sqlite3_column_text(st, column);
    return text ? strdup(text) : NULL;
}

static void process_read(sqlite3_stmt *st, struct store_process *p)
{
    *p = (struct store_process){
        .number = (uint32_t)sqlite3_column_int64(st, 0),
        .parent = (uint32_t)sqlite3_column_int64(st, 1),
        .forked = sqlite3_column_int(st, 2),
        .same_pid = sqlite3_column_int(st, 3),
        .pid = sqlite3_column_int(st, 4),
        .node = column_text(st, 5),
        .incarnation = (uint32_t)sqlite3_column_int64(st, 6),
        .event_base = (uint64_t)sqlite3_column_int64(st, 7),
        .exe = column_text(st, 8),
        .start = (uint64_t)sqlite3_column_int64(st, 9),
        .end = (uint64_t)sqlite3_column_int64(st, 10),
        .status = sqlite3_column_int(st, 11),
        .events = (uint64_t)sqlite3_column_int64(st, 12),
        .bytes = (uint64_t)sqlite3_column_int64(st, 13),
        .complete = sqlite3_column_int(st, 14),
        .incomplete_reason = column_text(st, 15),
        .draft = (uint64_t)sqlite3_column_int64(st, 16),
    };
    /* The filter of the output (util/guard.h) cannot tell these from DRD's own, and a name could forge a line. */
    for (char *c = p->node; c && (c = strpbrk(c, "\n\t"));)
        *c = '?';
}

/* Room for one more; NULL and nothing changed if there is none. */
static struct store_process *process_grow(struct store_process **list, size_t count)
{
    if (count & (count - 1))
        return *list + count;
    struct store_process *more = realloc(*list, (count ? 2 * count : 1) * sizeof *more);
    return more ? (*list = more) + count : NULL;
}

bool store_processes_load(struct store *s, struct store_process **out, size_t *count, struct drd_error *e)
{
    struct store_process *list = NULL, *p;
    const struct host *host;
    size_t n = 0, hosts;
    sqlite3_stmt *st = hosts_read(s, &host, &hosts, e) ? store_statement(s, ST_PROCESS_ALL, e) : NULL;
    if (!st)
        return false;
    int rc;
    while ((rc = sqlite3_step(st)) == SQLITE_ROW && (p = process_grow(&list, n))) {
        process_read(st, p);
        p->host = hosts_number_of(host, hosts, p->number);
        n++;
        if (!p->node || !p->exe)
            break;
    }
    bool ok = rc == SQLITE_DONE;
    if (!ok && rc == SQLITE_ROW)
        error_set(e, DRD_EXIT_FATAL, "%s: damaged table of processes, or out of memory", s->path);
    else if (!ok)
        store_failed(s, e);
    sqlite3_reset(st);
    if (ok) {
        process_ends_read(s, list, n);
        *out = list;
        *count = n;
        return true;
    }
    store_processes_free(list, n);
    return false;
}

void store_processes_free(struct store_process *list, size_t count)
{
    for (size_t i = 0; i < count; i++)
        store_process_fini(&list[i]);
    free(list);
}
