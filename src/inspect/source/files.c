#include "source/files.h"

#include <sys/stat.h>
#include <unistd.h>

#include "program/owner.h"
#include "replay/manifest.h"
#include "source/jvm_files.h"
#include "store/origin.h"
#include "trace/record.h"
#include "util/consulted.h"
#include "util/modified.h"
#include "util/text.h"

static bool has_ending(const char *file, const char *const *ending)
{
    const char *dot = strrchr(text_base_name(file), '.');
    while (dot && *ending && strcmp(dot + 1, *ending) != 0)
        ending++;
    return dot && *ending;
}

bool source_is_native(const char *file)
{
    static const char *const endings[] = {"go", "rs", "c", "h", "cc", "cpp", "cxx", "hh", "hpp", "hxx", NULL};
    return has_ending(file, endings);
}

/* A failure's message can name any file, such as one with passwords. */
static bool is_source(const char *file)
{
    static const char *const endings[] = {"py", "java", "kt",  "scala", "groovy", "js",
                                          "ts", "rb",   "erl", "ex",    "exs",    NULL};
    return source_is_native(file) || has_ending(file, endings);
}

static bool is_file(const char *path)
{
    struct stat status;
    consulted_file(path);
    return !stat(path, &status) && S_ISREG(status.st_mode);
}

static bool exists(const char *path)
{
    consulted_file(path);
    return !access(path, F_OK);
}

static bool path_join(const char *directory, const char *name, char out[PATH_MAX])
{
    return snprintf(out, PATH_MAX, "%s/%s", directory, name) < PATH_MAX;
}

/* Cuts off the last name. False if nothing but the root would be left. */
static bool path_shorten(char *directory)
{
    char *slash = strrchr(directory, '/');
    if (!slash || slash == directory)
        return false;
    *slash = '\0';
    return true;
}

/* The top of the repository that contains a directory; without one, of the outermost project; or else the directory. */
static void project_root(const char *directory, char out[PATH_MAX])
{
    static const char *const markers[] = {
        "go.mod", "Cargo.toml", "pom.xml", "settings.gradle", "settings.gradle.kts", "pyproject.toml", ".git"};
    const size_t count = sizeof markers / sizeof *markers;
    char at[PATH_MAX];
    char path[PATH_MAX];
    text_copy(directory, at, sizeof at);
    text_copy(directory, out, PATH_MAX);
    do {
        for (size_t i = 0; i < count; i++) {
            if (!path_join(at, markers[i], path) || !exists(path))
                continue;
            text_copy(at, out, PATH_MAX);
            if (i + 1 == count)
                return;
        }
    } while (path_shorten(at));
}

/* Tries each end of the recorded path, the longest first, in the directory and in those above it in its project. */
static bool project_search(const char *directory, const char *recorded, char out[PATH_MAX])
{
    char root[PATH_MAX];
    char at[PATH_MAX];
    project_root(directory, root);
    for (const char *end = recorded; *(end += strspn(end, "/")); end += strcspn(end, "/")) {
        if (strstr(end, "../"))
            continue;
        text_copy(directory, at, sizeof at);
        do {
            if (path_join(at, end, out) && is_file(out))
                return true;
        } while (strcmp(at, root) != 0 && path_shorten(at));
    }
    return false;
}

/* A file of the project may have the same name as one of a library. */
static bool is_library(const char *file)
{
    return owner_is_library(program_owner(NULL, file, NULL));
}

bool source_in_checkout(const char *recorded, char out[PATH_MAX])
{
    char here[PATH_MAX];
    const bool has_directory = getcwd(here, sizeof here) && strcmp(here, "/") != 0;
    return has_directory && is_source(recorded) && !is_library(recorded) && project_search(here, recorded, out);
}

/* A forked process has no manifest, and then the first process stands in. */
void source_directory(struct store *s, uint32_t process, char out[PATH_MAX])
{
    struct trace_event event;
    struct manifest m = {0};
    struct stream *stream = stream_open(s, process ? process : 1, NULL);
    const bool has_start = stream && stream_next(stream, &event, NULL) > 0 && event.code == TRACE_START;
    const bool is_read = has_start && manifest_parse(&m, event.raw.data, event.raw.length, NULL);
    text_copy(is_read ? m.cwd : "", out, PATH_MAX);
    manifest_fini(&m);
    stream_close(stream);
    if (!is_read && process > 1)
        source_directory(s, 1, out);
}

static bool has_changed(struct store *s, const char *path)
{
    struct stat status;
    return stat(path, &status) || modified_after(&status, store_fact_time(s, "started"));
}

static enum source_found path_find(struct store *s, const char *directory, const char *file, char out[PATH_MAX])
{
    char recorded[PATH_MAX];
    if (*file == '/')
        text_copy(file, recorded, sizeof recorded);
    else if (!path_join(directory, file, recorded))
        return SOURCE_MISSING;

    if (origin_is_local(s)) {
        const bool may_search = *file != '/' && *directory && !is_library(file);
        text_copy(recorded, out, PATH_MAX);
        if (is_file(out) || (may_search && project_search(directory, file, out)))
            return has_changed(s, out) ? SOURCE_MISSING : SOURCE_AS_RECORDED;
    }
    return source_in_checkout(recorded, out) && !has_changed(s, out) ? SOURCE_IN_CHECKOUT : SOURCE_MISSING;
}

/* The module in which the JVM ran comes first. Then the file must be in only one module of its project. */
static bool jvm_project_search(const char *directory, const struct replay_frame *place, char out[PATH_MAX])
{
    char root[PATH_MAX];
    project_root(directory, root);
    return *directory && strcmp(root, "/") != 0 && jvm_source_find(directory, root, place, out);
}

static enum source_found jvm_path_find(struct store *s, const char *directory, const struct replay_frame *place,
                                       char out[PATH_MAX])
{
    char here[PATH_MAX];
    if (origin_is_local(s) && jvm_project_search(directory, place, out))
        return has_changed(s, out) ? SOURCE_MISSING : SOURCE_AS_RECORDED;
    const bool is_here = getcwd(here, sizeof here) && jvm_project_search(here, place, out);
    return is_here && !has_changed(s, out) ? SOURCE_IN_CHECKOUT : SOURCE_MISSING;
}

enum source_found source_find(struct store *s, uint32_t process, const struct replay_frame *place, char out[PATH_MAX])
{
    static const char *const jvm[] = {"java", "kt", "scala", "groovy", NULL};
    char directory[PATH_MAX];
    if (!is_source(place->file))
        return SOURCE_MISSING;

    source_directory(s, process, directory);
    const enum source_found found =
        has_ending(place->file, jvm) ? jvm_path_find(s, directory, place, out) : SOURCE_MISSING;
    return found ? found : path_find(s, directory, place->file, out);
}
