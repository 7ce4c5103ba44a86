#include "store/commit.h"

#include <assert.h>
#include <ctype.h>
#include <limits.h>
#include <stdlib.h>

#include "store/source_digests.h"
#include "store/started_file.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/cxx_library.h"
#include "util/git.h"
#include "util/interpreter.h"
#include "util/text.h"

#define SHORT_DIGITS 7

static const char *const variables[] = {"CI_COMMIT_SHA", "GITHUB_SHA", "GIT_COMMIT", NULL};

struct commit {
    char name[COMMIT_SIZE];
    bool is_head;
};

static void name_clean(char *name)
{
    for (char *c = name; *c; c++)
        if (!isalnum((unsigned char)*c) && (c == name || !strchr("._/-", *c)))
            *c = '_';
}

/* ---- reading ---- */

/* Finds an array in the first record of a process. Returns its first item, or NULL. It lasts as long as `st`. */
static const uint8_t *start_array(struct stream *st, const char *key, const uint8_t **end)
{
    struct trace_event event;
    struct unpack all;
    const bool has_start = st && stream_next(st, &event, NULL) == 1 && event.code == TRACE_START;
    if (!has_start || !trace_map_find(event.field_bytes[0], key, &all) || all.type != UNPACK_ARRAY || !all.data)
        return NULL;
    *end = all.data + all.length;
    return unpack_next(all.data, *end, &all);
}

static void variable_read(const uint8_t *at, const uint8_t *end, const char *name, char out[COMMIT_SIZE])
{
    const size_t length = strlen(name);
    struct unpack u;
    while (at && at < end && (at = unpack_next(at, end, &u)))
        if (u.type == UNPACK_STR && u.length > length && u.data[length] == '=' && !memcmp(u.data, name, length))
            snprintf(out, COMMIT_SIZE, "%.*s", (int)(u.length - length - 1), (const char *)u.data + length + 1);
}

bool commit_of_run(struct store *s, char out[COMMIT_SIZE])
{
    *out = '\0';
    if (!store_fact(s, COMMIT_FACT, out, COMMIT_SIZE)) {
        const uint8_t *end = NULL;
        struct stream *st = stream_open(s, 1, NULL);
        const uint8_t *environment = start_array(st, "env", &end);
        for (const char *const *name = variables; *name && !*out; name++)
            variable_read(environment, end, *name, out);
        stream_close(st);
    }
    name_clean(out);
    return *out;
}

bool commit_is_head(struct store *s)
{
    char text[4];
    return store_fact(s, COMMIT_HEAD_FACT, text, sizeof text) && *text;
}

bool commit_parents(struct store *s, char base[COMMIT_SIZE], char merged[COMMIT_SIZE])
{
    char text[2 * COMMIT_SIZE] = "";
    store_fact(s, COMMIT_PARENTS_FACT, text, sizeof text);
    return sscanf(text, "%64[0-9a-f] %64[0-9a-f]", base, merged) == 2;
}

const char *commit_short(const char *commit, char out[COMMIT_SIZE])
{
    const size_t length = strlen(commit);
    assert(length < COMMIT_SIZE);
    const bool is_long_hash = length > SHORT_DIGITS && strspn(commit, "0123456789abcdefABCDEF") == length;
    const size_t kept = is_long_hash ? SHORT_DIGITS : length;
    memmove(out, commit, kept);
    out[kept] = '\0';
    return out;
}

/* ---- making a run ---- */

static struct commit commit_read(struct store *s)
{
    struct commit c = {.is_head = commit_is_head(s)};
    commit_of_run(s, c.name);
    return c;
}

static bool commit_write(struct store *s, struct commit c, struct drd_error *e)
{
    return store_fact_set(s, COMMIT_FACT, c.name, e) && (!c.is_head || store_fact_set(s, COMMIT_HEAD_FACT, "yes", e));
}

/* DRD's own environment counts. The command's environment may be that of an older run. */
static struct commit commit_here(void)
{
    struct commit c = {0};
    for (const char *const *name = variables; *name && !*c.name; name++)
        text_copy(getenv(*name) ? getenv(*name) : "", c.name, sizeof c.name);

    char head[COMMIT_SIZE];
    if (git_head(head, sizeof head)) {
        c.is_head = !*c.name;
        text_copy(head, c.name, sizeof c.name);
    }
    name_clean(c.name);
    return c;
}

bool commit_note(struct store *s, struct store *parent, struct drd_error *e)
{
    const struct commit here = commit_here();
    const bool is_open = parent && !text_is(commit_read(parent).name, here.name);
    return commit_write(s, is_open ? (struct commit){0} : here, e);
}

void commit_parents_note(struct store *s)
{
    char base[GIT_HASH_SIZE], merged[GIT_HASH_SIZE];
    const struct commit c = commit_read(s);
    if (c.is_head || !git_merge_parents(c.name, base, merged))
        return;
    char *text = xasprintf("%s %s", base, merged);
    store_fact_set(s, COMMIT_PARENTS_FACT, text, NULL);
    free(text);
}

bool commit_may_build(const char *path)
{
    static const char *const system[] = {"/usr/bin/", "/usr/sbin/", "/usr/lib", "/bin/",
                                         "/sbin/",    "/lib/",      "/lib64/",  NULL};
    static const char *const own[] = {"drd_", "libdrd_", NULL};
    const bool is_of_system = text_starts_any(path, system) || path_is_cxx_library(path);
    return *path == '/' && !is_of_system && !text_starts_any(text_base_name(path), own);
}

/* Collects the keys of the project's programs and libraries, each after a byte with its length. */
static void builds_read(struct store *s, struct buffer *out)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    store_processes(s, &process, &count, NULL);
    for (const struct store_process *p = process; p < process + count; p++) {
        struct stream *st = interpreter_is_watchable(p->exe) ? NULL : stream_open(s, p->number, NULL);
        struct trace_event start;
        struct started_file file;
        const bool has_start = st && stream_next(st, &start, NULL) == 1 && start.code == TRACE_START;
        for (size_t i = 0; has_start && started_file_read(&start, i, &file); i++) {
            char key[FILE_CACHE_KEY];
            if (!commit_may_build(file.path) || !started_file_key(s, &file, key))
                continue;
            buffer_add(out, &(uint8_t){(uint8_t)strlen(key)}, 1);
            buffer_add(out, key, strlen(key));
        }
        stream_close(st);
    }
}

static bool has_programs_of(struct store *s, struct store *parent)
{
    struct buffer own = {0};
    struct buffer old = {0};
    builds_read(s, &own);
    builds_read(parent, &old);
    bool is_same = own.length && old.length;
    for (size_t at = 0; is_same && at < own.length; at += 1 + own.data[at])
        is_same = memmem(old.data, old.length, own.data + at, 1 + own.data[at]);
    free(own.data);
    free(old.data);
    return is_same;
}

bool commit_settle(struct store *s, const char *parent, enum commit_files files, struct drd_error *e)
{
    const bool has_commit = *commit_read(s).name;
    struct store *old = has_commit && files == COMMIT_FILES_PRESENT ? NULL : store_open(parent, STORE_READ, NULL);
    if (!old)
        return true;

    const bool is_old_build = files == COMMIT_FILES_RESUMED || has_programs_of(s, old);
    bool ok = true;
    if (!has_commit && (is_old_build || files == COMMIT_FILES_PRESENT))
        ok = commit_write(s, is_old_build ? commit_read(old) : commit_here(), e);
    char *digests = store_fact_text(old, SOURCE_DIGESTS_FACT);
    if (ok && *digests && is_old_build && files != COMMIT_FILES_PRESENT)
        ok = store_fact_set(s, SOURCE_DIGESTS_FACT, digests, e);
    free(digests);
    store_close(old);
    return ok;
}

bool commit_copy(struct store *from, struct store *to, struct drd_error *e)
{
    return commit_write(to, commit_read(from), e);
}
