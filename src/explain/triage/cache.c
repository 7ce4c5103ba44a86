/* What was found out about a run, kept for the next time.
 *
 * A file for each run and build of drd: rules change, so nothing that another build found is used. It has two names: by
 * path, size and time of change, which cost one stat; and by the content of the streams, which are never rewritten: a
 * run that came back as an artifact, or got its derived rows made anew, is known by that. */
#include "triage/triage.h"

#include <assert.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "store/states_option.h"
#include "store/file_cache.h"
#include "store/own_probes.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/consulted.h"
#include "util/file.h"
#include "util/version.h"

#define FILES_MOST (1 << 24) /* bytes of a list of consulted files */

/* The results follow, and then the list of consulted files. */
struct entry {
    uint64_t checksum; /* of both */
    uint64_t count;
    uint64_t files; /* bytes of that list, with its final 0 */
};

/* --- this build --- */

static int find_build_id(struct dl_phdr_info *info, size_t size, void *out)
{
    (void)size;
    for (int i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *h = &info->dlpi_phdr[i];
        if (h->p_type == PT_NOTE)
            XXH3_64bits_update(out, (const void *)(info->dlpi_addr + h->p_vaddr), h->p_memsz);
    }
    return 1; /* the first is the program itself */
}

/* The build-id stands in a note of the program. */
static uint64_t build_hash(void)
{
    static uint64_t hash;
    XXH3_state_t *state = hash ? NULL : XXH3_createState();
    if (!state)
        return hash;
    XXH3_64bits_reset(state);
    XXH3_64bits_update(state, version_full(), strlen(version_full()));
    dl_iterate_phdr(find_build_id, state);
    hash = XXH3_64bits_digest(state);
    XXH3_freeState(state);
    return hash;
}

/* Another probe file may give another result. */
static uint64_t probes_hash(void)
{
    struct own_probes own;
    own_probes_find(NULL, &own);
    const uint64_t hash = own.text ? XXH3_64bits(own.text, strlen(own.text)) : own.is_empty;
    free(own.text);
    return hash;
}

static void key_text(char out[64], char how, XXH128_hash_t h)
{
    h.low64 ^= probes_hash();
    snprintf(out, 64, "%c-%016lx%016lx-%016lx", how, (unsigned long)h.high64, (unsigned long)h.low64,
             (unsigned long)build_hash());
}

/* --- keys --- */

void triage_key_fast(struct triage_key *key, const char *path)
{
    struct stat st;
    char text[PATH_MAX + 128];
    *key->fast = '\0';
    if (stat(path, &st))
        return;
    snprintf(text, sizeof text, "%s %lu %ld.%09ld%s", path, (unsigned long)st.st_size, (long)st.st_mtim.tv_sec,
             st.st_mtim.tv_nsec, states_option_is_set(NULL) ? " states" : "");
    key_text(key->fast, 'p', XXH3_128bits(text, strlen(text)));
}

static bool hash_rows(struct sqlite3 *db, const char *sql, XXH3_state_t *state)
{
    sqlite3_stmt *st = NULL;
    int rc = sqlite3_prepare_v2(db, sql, -1, &st, NULL);
    while (rc == SQLITE_OK && (rc = sqlite3_step(st)) == SQLITE_ROW) {
        for (int i = 0; i < sqlite3_column_count(st); i++) {
            const unsigned char *text = sqlite3_column_text(st, i);
            if (text)
                XXH3_128bits_update(state, text, strlen((const char *)text) + 1);
        }
        rc = SQLITE_OK;
    }
    sqlite3_finalize(st);
    return rc == SQLITE_DONE;
}

/* Chunks are told by the checksums that stand beside them. */
bool triage_key_store(struct triage_key *key, struct store *s)
{
    XXH3_state_t *state = XXH3_createState();
    bool good = state != NULL;
    const bool is_held = store_hold(s);
    if (good) {
        struct sqlite3 *db = store_database(s);
        XXH3_128bits_reset_withSeed(state, states_option_is_set(NULL));
        good = hash_rows(db, "SELECT key, value FROM fact WHERE key NOT IN ('index_version', 'tls_seen') ORDER BY key",
                         state) &&
               hash_rows(db, "SELECT number, pid, node, incarnation, start_time, end_time, status, events, complete"
                             " FROM process ORDER BY number", state) &&
               hash_rows(db, "SELECT process, first, records, checksum FROM chunk ORDER BY process, first", state);
    }
    if (good)
        key_text(key->content, 'c', XXH3_128bits_digest(state));
    if (is_held)
        store_commit(s, NULL);
    XXH3_freeState(state);
    return good;
}

/* --- entries --- */

static bool entry_path(const char *cache, const char *key, char out[PATH_MAX])
{
    return *key && snprintf(out, PATH_MAX, "%s/%s", cache, key) < PATH_MAX;
}

static void terminate(struct triage_result *r)
{
#define END(member) r->member[sizeof r->member - 1] = '\0'
    END(fingerprint);
    END(fingerprint_text);
    END(raft_seen.open);
    END(raft_seen.guessed);
    END(raft_seen.test);
    END(raft_seen.problem);
    END(title);
    END(story);
    END(cause);
    END(shown.story);
    END(shown.cause);
    END(shown.event);
    END(reference);
    END(location);
    END(proof);
    END(node);
    END(event);
    END(rule_event);
    END(second);
    END(symptom);
    END(before);
    END(aliases);
    END(weak_aliases);
    END(other_warnings);
    END(test);
    END(place);
    END(also);
    END(note);
    END(started);
    END(command);
    END(commit);
#undef END
}

/* Once a day will do: it is only asked what was not of use for weeks. An entry of others stays as it is. */
static void note_use(int fd)
{
    struct stat st;
    if (fstat(fd, &st) == 0 && time(NULL) - st.st_mtim.tv_sec > 24 * 60 * 60)
        futimens(fd, NULL);
}

/* An entry does not count if it is damaged, or if a file that it depends on has changed or appeared. */
static size_t entry_read(const char *path, struct triage_result *out, size_t room)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;

    struct entry in = {0};
    bool good = read(fd, &in, sizeof in) == (ssize_t)sizeof in && in.count && in.count <= TRIAGE_FAILURES;
    good = good && in.files && in.files <= FILES_MOST;
    const size_t size = good ? in.count * sizeof *out + in.files : 0;
    struct triage_result *result = xcalloc(size + 1, 1);
    good = good && read(fd, result, size) == (ssize_t)size && in.checksum == XXH3_64bits(result, size);
    good = good && consulted_check((const char *)&result[in.count]);
    for (size_t i = 0; good && i < in.count; i++)
        good = (unsigned)result[i].kind < TRIAGE_KINDS;
    if (good)
        note_use(fd);
    close(fd);

    size_t count = 0;
    for (; good && count < in.count && count < room; count++) {
        out[count] = result[count];
        terminate(&out[count]);
    }
    free(result);
    return count;
}

/* Give a file a name that another may have. */
static bool name_also(const char *file, const char *path)
{
    return link(file, path) == 0 || (errno == EEXIST && unlink(path) == 0 && link(file, path) == 0);
}

size_t triage_cache_get(const char *cache, const struct triage_key *key, struct triage_result *out, size_t room)
{
    char file[PATH_MAX];
    return entry_path(cache, key->fast, file) ? entry_read(file, out, room) : 0;
}

/* Where the fast name cannot be made, the content is looked at next time too. */
size_t triage_cache_find(const char *cache, const struct triage_key *key, struct triage_result *out, size_t room)
{
    char file[PATH_MAX], fast[PATH_MAX];
    const size_t count = entry_path(cache, key->content, file) ? entry_read(file, out, room) : 0;
    if (count && entry_path(cache, key->fast, fast))
        name_also(file, fast);
    return count;
}

static void make_directories(const char *path)
{
    char part[PATH_MAX];
    snprintf(part, sizeof part, "%s", path);
    file_parents_make(part);
    mkdir(part, 0700);
}

static int draft_open(const char *cache, char draft[PATH_MAX])
{
    static const char name[] = "draft-XXXXXX";
    if (snprintf(draft, PATH_MAX, "%s/%s", cache, name) >= PATH_MAX)
        return -1;
    int fd = mkostemp(draft, O_CLOEXEC);
    if (fd >= 0 || errno != ENOENT)
        return fd;
    make_directories(cache);
    snprintf(draft, PATH_MAX, "%s/%s", cache, name);
    return mkostemp(draft, O_CLOEXEC);
}

/* Written beside its places and then given their names: a reader never sees a part. */
static void entry_write(const char *cache, const char *content, const char *fast, const struct triage_result *result,
                        size_t count)
{
    char draft[PATH_MAX];
    int fd = draft_open(cache, draft);
    if (fd < 0)
        return;
    char *files = consulted_text();
    struct entry entry = {.count = count, .files = strlen(files) + 1};
    const size_t size = count * sizeof *result + entry.files;
    char *body = xmalloc(size);
    memcpy(mempcpy(body, result, count * sizeof *result), files, entry.files);
    entry.checksum = XXH3_64bits(body, size);
    bool good = write(fd, &entry, sizeof entry) == (ssize_t)sizeof entry && write(fd, body, size) == (ssize_t)size;
    free(body);
    free(files);
    good = close(fd) == 0 && good;
    /* Where a file system knows no second name, the content is the one that is kept. */
    good = good && rename(draft, name_also(draft, content) ? fast : content) == 0;
    if (!good)
        unlink(draft);
}

/* A cache that cannot be written costs time, nothing else. */
void triage_cache_put(const char *cache, const struct triage_key *key, const struct triage_result *result, size_t count)
{
    char content[PATH_MAX], fast[PATH_MAX];
    if (!result->is_provisional && entry_path(cache, key->content, content) && entry_path(cache, key->fast, fast))
        entry_write(cache, content, fast, result, count);
}

static void brief_put(const char *cache, const char *path, const struct triage_result *result)
{
    assert(*result->fingerprint);
    struct triage_key key;
    struct store *s = store_open(path, STORE_READ, &(struct drd_error){0});
    const bool has_key = s && triage_key_store(&key, s);
    store_close(s);
    if (!has_key)
        return;

    struct triage_result brief = *result;
    brief.is_brief = true;
    triage_key_fast(&key, path);
    consulted_begin(); /* The list stays empty: the entry repeats what the search has printed. */
    triage_cache_put(cache, &key, &brief, 1);
    consulted_end();
}

void triage_cache_put_brief(char **path, const struct triage_result *result, size_t paths)
{
    char cache[PATH_MAX];
    if (!paths || !triage_cache_default(cache))
        return;
    for (size_t i = 0; i < paths; i++)
        brief_put(cache, path[i], &result[i]);
    triage_cache_prune(cache, time(NULL), TRIAGE_CACHE_NAMES);
}

/* --- texts: a checksum, then the text --- */

static bool text_path(const char *run, const char *question, char cache[PATH_MAX], char out[PATH_MAX])
{
    struct triage_key key;
    triage_key_fast(&key, run);
    if (!*key.fast || !triage_cache_default(cache))
        return false;
    key_text(key.fast, 'p', XXH3_128bits_withSeed(question, strlen(question), XXH3_64bits(key.fast, strlen(key.fast))));
    return entry_path(cache, key.fast, out);
}

char *triage_cache_get_text(const char *run, const char *question)
{
    char cache[PATH_MAX], path[PATH_MAX];
    FILE *in = text_path(run, question, cache, path) ? fopen(path, "re") : NULL;
    if (!in)
        return NULL;

    uint64_t checksum;
    char *text = NULL;
    size_t room = 0;
    const bool is_read = fread(&checksum, sizeof checksum, 1, in) && getdelim(&text, &room, '\0', in) > 0;
    note_use(fileno(in));
    fclose(in);
    if (is_read && checksum == XXH3_64bits(text, strlen(text)))
        return text;
    free(text);
    return NULL;
}

void triage_cache_put_text(const char *run, const char *question, const char *text)
{
    char cache[PATH_MAX], path[PATH_MAX], draft[PATH_MAX];
    const int fd = text_path(run, question, cache, path) ? draft_open(cache, draft) : -1;
    if (fd < 0)
        return;

    const size_t size = strlen(text);
    const uint64_t checksum = XXH3_64bits(text, size);
    const bool is_written = write(fd, &checksum, sizeof checksum) > 0 && write(fd, text, size) == (ssize_t)size;
    if (close(fd) || !is_written || rename(draft, path))
        unlink(draft);
    triage_cache_prune(cache, time(NULL), TRIAGE_CACHE_NAMES);
}

bool triage_cache_default(char out[PATH_MAX])
{
    return file_cache_path("/triage", false, out);
}
