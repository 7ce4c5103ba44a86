#include "store/commit.h"

#include <assert.h>
#include <ctype.h>
#include <limits.h>
#include <stdlib.h>

#include "util/buffer.h"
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
    c.is_head = !*c.name && git_head(c.name, sizeof c.name);
    name_clean(c.name);
    return c;
}

bool commit_note(struct store *s, struct store *parent, struct drd_error *e)
{
    const struct commit here = commit_here();
    const bool is_open = parent && !text_is(commit_read(parent).name, here.name);
    return commit_write(s, is_open ? (struct commit){0} : here, e);
}

/* The system's programs and DRD's are the same at every commit. */
static bool is_of_project(const struct unpack *path)
{
    static const char *const system[] = {"/usr/", "/bin/", "/sbin/", "/lib", NULL};
    static const char *const own[] = {"drd_", "libdrd_", NULL};
    char text[PATH_MAX];
    snprintf(text, sizeof text, "%.*s", (int)path->length, path->data ? (const char *)path->data : "");
    return strchr(text, '/') && !text_starts_any(text, system) && !text_starts_any(text_base_name(text), own);
}

/* Collects the build-ids of the project's programs and libraries, each after a byte with its length. */
static void builds_read(struct store *s, struct buffer *out)
{
    struct store_process *process = NULL;
    size_t count = 0;
    store_processes(s, &process, &count, NULL);
    for (const struct store_process *p = process; p < process + count; p++) {
        const uint8_t *end = NULL;
        struct stream *st = interpreter_is_watchable(p->exe) ? NULL : stream_open(s, p->number, NULL);
        struct unpack object, path, address, id;
        bool is_program = true;
        for (const uint8_t *at = start_array(st, "objects", &end); at && at < end; is_program = false) {
            struct unpack *const part[] = {&object, &path, &address, &id};
            for (size_t i = 0; at && i < sizeof part / sizeof *part; i++)
                at = unpack_next(at, end, part[i]);
            if (is_program && p->exe)
                path = (struct unpack){.data = (const uint8_t *)p->exe, .length = (uint32_t)strlen(p->exe)};
            if (!at || !id.data || !id.length || id.length > UINT8_MAX || !is_of_project(&path))
                continue;
            buffer_add(out, &(uint8_t){(uint8_t)id.length}, 1);
            buffer_add(out, id.data, id.length);
        }
        stream_close(st);
    }
    store_processes_free(process, count);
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
    struct commit c = commit_read(s);
    struct store *old = *c.name ? NULL : store_open(parent, STORE_READ, NULL);
    if (!old)
        return true;

    if (files == COMMIT_FILES_RESUMED || has_programs_of(s, old))
        c = commit_read(old);
    else if (files == COMMIT_FILES_PRESENT)
        c = commit_here();
    store_close(old);
    return commit_write(s, c, e);
}

bool commit_copy(struct store *from, struct store *to, struct drd_error *e)
{
    return commit_write(to, commit_read(from), e);
}
