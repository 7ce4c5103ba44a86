/* An entry is one file: a checksum of the rest, the text of the basis with a final 0, and the result. Its time of
 * modification is that of its last use. */
#include "store/result_cache.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <link.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "store/file_cache.h"
#include "store/internal.h"
#include "store/live.h"
#include "store/own_probes.h"
#include "store/states_option.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/io_error.h"
#include "util/secret.h"
#include "util/text.h"
#include "util/version.h"

#define HOUR ((int64_t)60 * 60)
#define DAY (24 * HOUR)
#define ENTRY_MOST (64 << 20) /* bytes; a report has at most 16 MiB */
#define NAME_SIZE 64
#define DRAFT "draft-XXXXXX"
#define PRUNED "pruned" /* an empty file, with the time of the latest pruning */

/* ---- keys ---- */

/* The build-id is in a note of the program, which is the first object. */
static int notes_hash(struct dl_phdr_info *info, size_t, void *context)
{
    uint64_t *hash = context;
    for (const ElfW(Phdr) *h = info->dlpi_phdr; h < info->dlpi_phdr + info->dlpi_phnum; h++) {
        if (h->p_type == PT_NOTE)
            *hash = XXH3_64bits_withSeed((const void *)(info->dlpi_addr + h->p_vaddr), h->p_memsz, *hash);
    }
    return 1;
}

static uint64_t build_hash(void)
{
    uint64_t hash = map_text_key(version_full());
    dl_iterate_phdr(notes_hash, &hash);
    return hash;
}

static uint64_t settings_hash(void)
{
    struct own_probes own;
    own_probes_find(NULL, &own);
    const uint64_t part[] = {own.text ? map_text_key(own.text) : own.is_empty, map_text_key(own.far_path),
                             own_probes_is_chosen() ? map_text_key(own.name) : 0, states_option_is_set(NULL)};
    free(own.text);
    return map_key(part, sizeof part);
}

static bool rows_hash(struct store *s, const char *sql, XXH3_state_t *state)
{
    sqlite3_stmt *st = store_prepare(s, sql, NULL);
    int status = SQLITE_ERROR;
    while (st && (status = sqlite3_step(st)) == SQLITE_ROW) {
        for (int i = 0; i < sqlite3_column_count(st); i++) {
            const char *text = (const char *)sqlite3_column_text(st, i) ?: "";
            XXH3_128bits_update(state, text, strlen(text) + 1);
        }
    }
    sqlite3_finalize(st);
    return status == SQLITE_DONE;
}

const char *result_cache_directory(void)
{
    static char path[PATH_MAX];
    return file_cache_path("/triage", false, path) ? path : NULL;
}

/* The checksums stand for the chunks. Facts that exist only in memory are no part of the run. */
struct result_key result_key_of(const char *directory, struct store *run)
{
    static const char facts[] = "SELECT key, value FROM main.fact WHERE key NOT IN ('index_version', 'tls_seen')"
                                " AND key NOT GLOB '" AIDS_FACT "*' ORDER BY key";
    static const char processes[] = "SELECT * FROM process ORDER BY number";
    static const char chunks[] = "SELECT process, first, records, checksum FROM chunk ORDER BY process, first";
    XXH3_state_t *state = directory && !live_is_copied(store_path(run)) ? XXH3_createState() : NULL;
    if (!state)
        return (struct result_key){};

    XXH3_128bits_reset_withSeed(state, settings_hash());
    const bool is_held = store_hold(run);
    const bool is_read =
        rows_hash(run, facts, state) && rows_hash(run, processes, state) && rows_hash(run, chunks, state);
    if (is_held)
        store_commit(run, NULL);
    const XXH128_hash_t digest = XXH3_128bits_digest(state);
    XXH3_freeState(state);
    return (struct result_key){is_read ? directory : NULL, {digest.high64, digest.low64}};
}

static bool entry_path(const struct result_key *key, const char *question, char out[PATH_MAX])
{
    return key->directory &&
           snprintf(out, PATH_MAX, "%s/c-%016" PRIx64 "%016" PRIx64 "-%016" PRIx64, key->directory, key->subject[0],
                    key->subject[1], map_pair_key(build_hash(), map_text_key(question))) < PATH_MAX;
}

/* ---- reading ---- */

static bool entry_read(int fd, struct buffer *out)
{
    struct stat st;
    uint64_t checksum;
    if (fstat(fd, &st) || st.st_size <= (off_t)sizeof checksum || st.st_size > ENTRY_MOST)
        return false;

    const size_t size = (size_t)st.st_size - sizeof checksum;
    char *body = xcalloc(size + 1, 1);
    const bool is_whole = file_read_at(fd, &checksum, sizeof checksum, 0) &&
                          file_read_at(fd, body, size, sizeof checksum) && checksum == XXH3_64bits(body, size);
    const size_t head = strlen(body) + 1;
    if (!is_whole || head > size || !basis_text_adopt(body)) {
        free(body);
        return false;
    }
    if (time(NULL) - st.st_mtim.tv_sec > DAY)
        futimens(fd, NULL);
    *out = (struct buffer){memmove(body, body + head, size + 1 - head), size - head, size + 1};
    return true;
}

bool result_cache_get(const struct result_key *key, const char *question, struct buffer *out)
{
    char path[PATH_MAX];
    *out = (struct buffer){};
    const int fd = entry_path(key, question, path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return false;
    const bool is_read = entry_read(fd, out);
    close(fd);
    return is_read;
}

/* ---- pruning ---- */

struct entry {
    int64_t used;
    char name[NAME_SIZE];
};

/* No other file is touched, because --cache may name any directory. Earlier releases also wrote "p-". */
static bool is_entry(const char *name)
{
    const size_t length = strlen(name);
    const bool has_prefix = text_starts(name, "c-") || text_starts(name, "p-");
    return has_prefix && length > 2 && length < NAME_SIZE && strspn(name + 2, "0123456789abcdef-") == length - 2;
}

static bool is_draft(const char *name)
{
    return text_starts(name, "draft-") && strlen(name) == strlen(DRAFT);
}

static int by_use(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    return (x->used > y->used) - (x->used < y->used);
}

void result_cache_prune(const char *directory, int64_t now, size_t most)
{
    struct entry *entry = NULL;
    size_t count = 0;
    DIR *all = opendir(directory);
    if (!all)
        return;
    for (const struct dirent *file; (file = readdir(all));) {
        struct stat st;
        const char *name = file->d_name;
        const bool is_ours = is_entry(name) || is_draft(name);
        if (!is_ours || fstatat(dirfd(all), name, &st, AT_SYMLINK_NOFOLLOW) || !S_ISREG(st.st_mode))
            continue;
        if (now - st.st_mtim.tv_sec > (is_draft(name) ? HOUR : RESULT_CACHE_DAYS * DAY)) {
            unlinkat(dirfd(all), name, 0);
        } else if (is_entry(name)) {
            struct entry *kept = ARRAY_ADD(entry, count);
            kept->used = st.st_mtim.tv_sec;
            text_copy(name, kept->name, sizeof kept->name);
        }
    }
    if (count > most)
        qsort(entry, count, sizeof *entry, by_use);
    for (size_t i = 0; i + most < count; i++)
        unlinkat(dirfd(all), entry[i].name, 0);
    free(entry);
    closedir(all);
}

/* Pruning looks at every entry, so doing it for each new entry would be quadratic. */
static void prune_hourly(const char *directory)
{
    struct stat st;
    char path[PATH_MAX];
    const int64_t now = time(NULL);
    snprintf(path, sizeof path, "%s/" PRUNED, directory);
    if (!stat(path, &st) && llabs(now - st.st_mtim.tv_sec) < HOUR)
        return;
    const int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd >= 0) {
        futimens(fd, NULL);
        close(fd);
    }
    result_cache_prune(directory, now, RESULT_CACHE_ENTRIES);
}

/* ---- writing ---- */

/* The entry gets its name last, so a reader never sees a part. */
static void entry_write(const char *directory, const char *path, const struct buffer *body)
{
    char draft[PATH_MAX];
    snprintf(draft, sizeof draft, "%s/" DRAFT, directory);
    if (!file_is_directory(directory))
        file_parents_make(draft);
    const int fd = mkostemp(draft, O_CLOEXEC);
    if (fd < 0)
        return;

    const uint64_t checksum = XXH3_64bits(body->data, body->length);
    const bool is_written =
        file_write_all(fd, &checksum, sizeof checksum) && file_write_all(fd, body->data, body->length);
    if (close(fd) || !is_written || rename(draft, path))
        unlink(draft);
    prune_hourly(directory);
}

void result_cache_put(const struct result_key *key, const char *question, struct basis basis, const void *data,
                      size_t length)
{
    char path[PATH_MAX];
    if (!basis_is_complete(basis) || !entry_path(key, question, path))
        return;

    struct buffer body = {};
    char *text = basis_text(basis);
    buffer_add(&body, text, strlen(text) + 1);
    buffer_add(&body, data, length);
    secret_hide(text, strlen(text));
    if (text_is(text, (const char *)body.data)) /* A path with a masked secret could not be checked. */
        entry_write(key->directory, path, &body);
    io_error_check(NULL); /* No error was pending, and a full cache must not fail the command. */
    free(text);
    free(body.data);
}
