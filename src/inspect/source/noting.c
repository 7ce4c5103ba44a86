#include "source/noting.h"

#include <assert.h>
#include <dirent.h>
#include <stdlib.h>
#include <sys/param.h>

#include "program/owner.h"
#include "replay/recorded_file.h"
#include "source/compiled.h"
#include "source/files.h"
#include "store/built.h"
#include "store/commit.h"
#include "store/origin.h"
#include "store/source_digests.h"
#include "trace/numbers.h"
#include "trace/record.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/modified.h"
#include "util/text.h"

#define ENTRIES_MOST 50000 /* of directories, for a JVM that ran in a home directory */
#define LINKER_MS 1000     /* A linker sets the mode of its output after the last write. */

struct noting {
    struct store *store;
    FILE *out;
    struct map seen;     /* programs and folders, by path */
    struct map versions; /* by a file's name: the int64_t time of its contents, or 0 if no further program matters */
    int64_t started;     /* All times are in ms since 1970. */
    size_t entries;

    /* Of the program whose files are noted. */
    const char *directory;
    int64_t built;
    bool is_in_place; /* It has not been copied or unpacked since it was built. */
};

static bool is_new(struct noting *n, const char *path)
{
    const uint64_t key = map_text_key(path);
    if (map_get(&n->seen, key))
        return false;
    map_put(&n->seen, key, n);
    return true;
}

/* A file that is newer than its program needs a new build, as make sees it. Beside a program that is still in place,
 * the time of change also shows a file that was put there with an old date. */
static void file_note(void *context, const char *name)
{
    struct noting *n = context;
    char path[PATH_MAX];
    struct stat status;
    int64_t *version = map_get(&n->versions, map_text_key(name));
    if (version && *version <= n->built) /* An older program that shares the file needs a second line. */
        return;
    if (!version)
        map_put(&n->versions, map_text_key(name), version = xmalloc(sizeof *version));
    *version = 0;
    if (!source_at_home(n->directory, name, path) || stat(path, &status))
        return;
    if (time_ms(status.st_ctim) > MAX(n->started, n->built)) /* The run may have seen other contents. */
        return;

    const int64_t time = time_ms(n->is_in_place ? status.st_ctim : status.st_mtim);
    source_digest_write(n->out, name, path, time <= n->built);
    *version = time <= n->built ? time : 0;
}

/* ---- compiled programs ---- */

/* A program that is gone was built by the run's command, as `go test` does. One that is replaced has no known age. */
static void build_time_read(struct noting *n, const char *path, const struct build_id *id)
{
    struct stat status;
    n->is_in_place = false;
    if (stat(path, &status)) {
        n->built = n->started;
    } else if (!recorded_file_is_here(n->store, path, id)) {
        n->built = 0;
    } else {
        n->built = MAX(time_ms(status.st_mtim), built_renewed(path));
        n->is_in_place = time_ms(status.st_ctim) - time_ms(status.st_mtim) < LINKER_MS;
    }
}

static void program_note(struct noting *n, const char *path, const struct build_id *id)
{
    if (!commit_may_build(path) || !is_new(n, path))
        return;
    build_time_read(n, path, id);
    compiled_object_visit(n->store, path, id, file_note, n);
}

/* ---- interpreters ---- */

/* Python only looks at a module whose compiled form is current. */
static bool names_file(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_open || call == SYS_openat || call == SYS_stat || call == SYS_newfstatat || call == SYS_statx;
}

/* Returns the time of the newest class or jar that the process used; 0 if there is none. */
static int64_t scripts_note(struct noting *n, struct stream *st)
{
    struct trace_event event;
    int64_t newest = 0;
    n->built = n->started;
    n->is_in_place = true;
    while (stream_next_wanted(st, &event, names_file, NULL, NULL) == 1) {
        if (!names_file(NULL, event.code) || !event.complete || event.result < 0)
            continue;
        char path[PATH_MAX];
        struct stat status;
        const struct trace_bytes name = event.input[event.code != SYS_open && event.code != SYS_stat];
        const bool is_relative = name.length && *name.data != '/';
        snprintf(path, sizeof path, "%s%s%.*s", is_relative ? n->directory : "", is_relative ? "/" : "",
                 (int)name.length, name.length ? (const char *)name.data : "");
        if (source_is_script(path) && !owner_is_library(program_owner(NULL, path, NULL)))
            file_note(n, path);
        else if ((text_ends(path, ".class") || text_ends(path, ".jar")) && commit_may_build(path) &&
                 !stat(path, &status))
            newest = MAX(newest, time_ms(status.st_mtim));
    }
    return newest;
}

/* It follows no link, and skips hidden folders. */
static void folder_note(struct noting *n, const char *folder)
{
    DIR *all = is_new(n, folder) ? opendir(folder) : NULL;
    for (const struct dirent *entry; all && n->entries++ < ENTRIES_MOST && (entry = readdir(all));) {
        char path[PATH_MAX];
        if (*entry->d_name == '.' || snprintf(path, sizeof path, "%s/%s", folder, entry->d_name) >= PATH_MAX)
            continue;
        const bool is_output = text_is_any(entry->d_name, (const char *[]){"build", "target", "node_modules", NULL});
        if (source_is_of_jvm(path))
            file_note(n, path);
        else if ((entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) && (!is_output || strstr(folder, "/src/")))
            folder_note(n, path);
    }
    if (all)
        closedir(all);
}

static void process_note(struct noting *n, const struct store_process *p)
{
    static const char *const interpreters[] = {"python", "java", "node", "ruby", NULL};
    struct trace_event event;
    struct manifest m = {0};
    struct stream *st = stream_open(n->store, p->number, NULL);
    const bool has_start = st && stream_next(st, &event, NULL) > 0 && event.code == TRACE_START;
    if (has_start && manifest_parse(&m, event.raw.data, event.raw.length, NULL)) {
        n->directory = m.cwd;
        for (size_t i = 0; i < m.objects; i++)
            program_note(n, *m.object[i].path ? m.object[i].path : m.program, &m.object[i].id);
        if (text_starts_any(text_base_name(m.program), interpreters))
            n->built = scripts_note(n, st) ?: n->started;
        if (text_is(text_base_name(m.program), "java")) {
            char root[PATH_MAX];
            source_project_root(m.cwd, root);
            n->is_in_place = false;
            folder_note(n, m.cwd);
            folder_note(n, root);
        }
    }
    manifest_fini(&m);
    stream_close(st);
}

void source_digests_note(const char *run)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    struct store *s = store_open(run, STORE_WRITE, NULL);
    const bool is_wanted = s && origin_is_local(s) && !store_fact(s, SOURCE_DIGESTS_FACT, NULL, 0);
    if (is_wanted && store_processes(s, &process, &count, NULL)) {
        char *text = NULL;
        size_t size;
        struct noting n = {s, xopen_memstream(&text, &size), .started = store_fact_time(s, "started")};
        for (size_t i = 0; i < count; i++)
            process_note(&n, &process[i]);
        fclose(n.out);
        commit_parents_note(s);
        assert(!size || text[size - 1] == '\n');
        if (size)
            store_fact_set(s, SOURCE_DIGESTS_FACT, text, NULL);
        free(text);
        map_fini(&n.seen);
        map_free(&n.versions);
    }
    store_close(s);
}
