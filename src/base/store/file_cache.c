#include "store/file_cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "store/internal.h"
#include "store/objects.h"
#include "trace/slow.h"
#include "util/basis.h"
#include "util/file.h"
#include "util/memo.h"

#define DIGEST_QUESTION 0x646967657374 /* for memo_key */
#define DAY (24 * 60 * 60)
#define LATEST_SLOTS 61
#define NOTE_NAME (PATH_MAX + 32)

/* Outside a search the memo keeps nothing, and one replay asks for the digests of its files many times. */
static _Thread_local struct latest {
    uint64_t question;
    char key[FILE_CACHE_KEY];
} latest_of[LATEST_SLOTS];

bool file_cache_key(int fd, const char *build_id, char out[FILE_CACHE_KEY])
{
    struct stat st;
    if (*build_id)
        return snprintf(out, FILE_CACHE_KEY, "%s", build_id) < FILE_CACHE_KEY;
    if (fstat(fd, &st) || !S_ISREG(st.st_mode) || !st.st_size)
        return false;
    const uint64_t question = memo_key(DIGEST_QUESTION, &st);
    struct latest *latest = &latest_of[question % LATEST_SLOTS];
    if (memo_get(question, out, FILE_CACHE_KEY))
        return true;
    if (question && question == latest->question && !slow_is_chosen(getenv(SLOW_VARIABLE), "memo")) {
        memcpy(out, latest->key, FILE_CACHE_KEY);
        return true;
    }

    void *data = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (data == MAP_FAILED)
        return false;
    XXH128_hash_t digest = XXH3_128bits(data, (size_t)st.st_size);
    munmap(data, (size_t)st.st_size);
    snprintf(out, FILE_CACHE_KEY, FILE_CACHE_DIGEST "%016llx%016llx-%llu", (unsigned long long)digest.high64,
             (unsigned long long)digest.low64, (unsigned long long)st.st_size);
    memo_put(question, out, FILE_CACHE_KEY);
    latest->question = question;
    memcpy(latest->key, out, FILE_CACHE_KEY);
    return true;
}

bool file_cache_path(const char *below, bool make, char *path)
{
    const char *xdg = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
    bool is_xdg = xdg && *xdg == '/';
    if (!is_xdg && (!home || *home != '/'))
        return false;
    const char *parts[] = {is_xdg ? xdg : home, is_xdg ? "" : "/.cache", "/drd", below};
    size_t length = 0;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        length += (size_t)snprintf(path + length, PATH_MAX - length, "%s", parts[i]);
        if (length >= PATH_MAX || (make && !file_directory_make(path)))
            return false;
    }
    return true;
}

int file_cache_directory(const char *below, bool make)
{
    char path[PATH_MAX];
    return file_cache_path(below, make, path) ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
}

static bool is_key(const char *key)
{
    return *key && *key != '.' && !strchr(key, '/');
}

int file_cache_open(const char *key)
{
    char directory[PATH_MAX];
    char path[PATH_MAX];
    if (!is_key(key) || !file_cache_path("/files", false, directory) ||
        snprintf(path, sizeof path, "%s/%s", directory, key) >= PATH_MAX)
        return -1;
    basis_file(path);
    return open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
}

struct cached {
    char name[FILE_CACHE_KEY];
    time_t used;
    uint64_t size;
};

static int by_use(const void *a, const void *b)
{
    const struct cached *x = a, *y = b;
    return x->used < y->used ? -1 : x->used > y->used;
}

static size_t list(int directory, struct cached **out)
{
    size_t count = 0;
    struct stat st;
    DIR *d = fdopendir(dup(directory));
    for (struct dirent *entry; d && (entry = readdir(d));) {
        struct cached *grown = (count & (count - 1)) ? *out : realloc(*out, (count ? 2 * count : 1) * sizeof **out);
        if (!grown)
            break;
        *out = grown;
        if (entry->d_name[0] == '.' || strlen(entry->d_name) >= FILE_CACHE_KEY ||
            fstatat(directory, entry->d_name, &st, 0))
            continue;
        struct cached *one = &grown[count++];
        *one = (struct cached){.used = st.st_mtime, .size = (uint64_t)st.st_size};
        strcpy(one->name, entry->d_name);
    }
    if (d)
        closedir(d);
    return count;
}

static void trim(int directory)
{
    struct cached *all = NULL;
    size_t count = list(directory, &all);
    uint64_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += all[i].size;
    if (total > FILE_CACHE_MOST)
        qsort(all, count, sizeof *all, by_use);
    for (size_t i = 0; total > FILE_CACHE_MOST && i + 1 < count; i++)
        if (!unlinkat(directory, all[i].name, 0))
            total -= all[i].size;
    free(all);
}

/* Under another name first: what has its name is whole. */
static bool copy(int directory, const char *key, int from, size_t size)
{
    char part[FILE_CACHE_KEY + 32];
    snprintf(part, sizeof part, ".%s.%d", key, (int)getpid());
    int fd = openat(directory, part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0700);
    if (fd < 0)
        return false;
    loff_t at = 0;
    ssize_t n = 1;
    while ((size_t)at < size && (n = copy_file_range(from, &at, fd, NULL, size - (size_t)at, 0)) > 0)
        ;
    void *data = n < 0 ? mmap(NULL, size, PROT_READ, MAP_PRIVATE, from, 0) : MAP_FAILED; /* another file system */
    bool ok = (size_t)at == size;
    if (data != MAP_FAILED) {
        ok = !ftruncate(fd, 0) && lseek(fd, 0, SEEK_SET) == 0 && file_write_all(fd, data, size);
        munmap(data, size);
    }
    ok = !close(fd) && ok && !renameat(directory, part, directory, key);
    if (!ok)
        unlinkat(directory, part, 0);
    return ok;
}

bool file_cache_put(const char *key, int fd)
{
    struct stat st, there;
    int directory = is_key(key) && !fstat(fd, &st) ? file_cache_directory("/files", true) : -1;
    if (directory < 0)
        return false;
    bool is_there = !fstatat(directory, key, &there, AT_SYMLINK_NOFOLLOW) && there.st_size == st.st_size;
    if (is_there && there.st_mtime + DAY < time(NULL))
        utimensat(directory, key, NULL, AT_SYMLINK_NOFOLLOW);
    if (!is_there && st.st_size > 0 && (is_there = copy(directory, key, fd, (size_t)st.st_size)))
        trim(directory);
    close(directory);
    return is_there;
}

/* ---- files without a build-id ---- */

static void note_name(const char *path, uint64_t stamp, char out[NOTE_NAME])
{
    if (stamp)
        snprintf(out, NOTE_NAME, "%016" PRIx64 ":%s", stamp, path);
    else
        snprintf(out, NOTE_NAME, "%s", path);
}

bool file_cache_note(struct store *s, const char *path, uint64_t stamp, const char *key, struct drd_error *e)
{
    char name[NOTE_NAME];
    note_name(path, stamp, name);
    if (!store_execute(
            s, "CREATE TABLE IF NOT EXISTS kept_file(path TEXT PRIMARY KEY, key TEXT NOT NULL) WITHOUT ROWID", e))
        return false;
    sqlite3_stmt *st = store_prepare(s, "INSERT OR IGNORE INTO kept_file VALUES(?1, ?2)", e);
    if (!st)
        return false;
    sqlite3_bind_text(st, 1, name, -1, SQLITE_STATIC);
    sqlite3_bind_text(st, 2, key, -1, SQLITE_STATIC);
    bool ok = sqlite3_step(st) == SQLITE_DONE || store_failed(s, e);
    sqlite3_finalize(st);
    return ok;
}

bool file_cache_noted(struct store *s, const char *path, uint64_t stamp, char out[FILE_CACHE_KEY])
{
    struct drd_error ignored;
    char name[NOTE_NAME];
    note_name(path, stamp, name);
    *out = 0;
    if (pack_is_table(s, "kept_file", &ignored) <= 0)
        return false;
    sqlite3_stmt *st = store_prepare(s, "SELECT key FROM kept_file WHERE path = ?1", &ignored);
    if (st)
        sqlite3_bind_text(st, 1, name, -1, SQLITE_STATIC);
    if (st && sqlite3_step(st) == SQLITE_ROW && sqlite3_column_text(st, 0))
        snprintf(out, FILE_CACHE_KEY, "%s", (const char *)sqlite3_column_text(st, 0));
    sqlite3_finalize(st);
    return *out;
}

bool file_cache_notes_copy(struct store *from, struct store *to, void (*differs)(void *context, const char *path),
                           void *context, struct drd_error *e)
{
    const int is_there = pack_is_table(from, "kept_file", e);
    if (is_there <= 0)
        return is_there == 0;

    sqlite3_stmt *st = store_prepare(from, "SELECT path, key FROM kept_file", e);
    bool ok = st != NULL;
    while (ok && sqlite3_step(st) == SQLITE_ROW) {
        char known[FILE_CACHE_KEY];
        const char *name = (const char *)sqlite3_column_text(st, 0);
        const char *key = (const char *)sqlite3_column_text(st, 1);
        if (!name || !key)
            continue;
        if (differs && file_cache_noted(to, name, 0, known) && strcmp(known, key) != 0)
            differs(context, name);
        ok = file_cache_note(to, name, 0, key, e);
    }
    sqlite3_finalize(st);
    return ok;
}
