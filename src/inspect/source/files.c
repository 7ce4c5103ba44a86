#include "source/files.h"

#include <stdlib.h>
#include <unistd.h>

#include "program/owner.h"
#include "replay/manifest.h"
#include "source/jvm_files.h"
#include "store/commit.h"
#include "store/origin.h"
#include "store/source_digests.h"
#include "syntax/scan.h"
#include "trace/record.h"
#include "util/basis.h"
#include "util/file.h"
#include "util/git.h"
#include "util/text.h"
#include "util/textfile.h"

static bool has_ending(const char *file, const char *const *ending)
{
    const char *dot = strrchr(text_base_name(file), '.');
    while (dot && *ending && strcmp(dot + 1, *ending) != 0)
        ending++;
    return dot && *ending;
}

char *source_code_read(const char *path)
{
    char *text = textfile_read(path, DRD_EXIT_CANNOT, NULL);
    return text ? syntax_blank_comments(syntax_language_of(path), text) : NULL;
}

bool source_is_native(const char *file)
{
    static const char *const endings[] = {"go", "rs", "c", "h", "cc", "cpp", "cxx", "hh", "hpp", "hxx", NULL};
    return has_ending(file, endings);
}

bool source_is_of_jvm(const char *file)
{
    static const char *const endings[] = {"java", "kt", "scala", "groovy", NULL};
    return has_ending(file, endings);
}

bool source_is_script(const char *file)
{
    static const char *const endings[] = {"py", "js", "ts", "rb", "erl", "ex", "exs", NULL};
    return has_ending(file, endings);
}

/* A failure's message can name any file, such as one with passwords. */
static bool is_source(const char *file)
{
    return source_is_native(file) || source_is_of_jvm(file) || source_is_script(file);
}

static bool is_file(const char *path)
{
    basis_file(path);
    return file_is_regular(path);
}

static bool exists(const char *path)
{
    basis_file(path);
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

void source_project_root(const char *directory, char out[PATH_MAX])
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
    source_project_root(directory, root);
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

bool source_at_home(const char *directory, const char *file, char out[PATH_MAX])
{
    if (!is_source(file) || !path_join(*file == '/' ? "" : directory, file + (*file == '/'), out))
        return false;
    const bool may_search = *file != '/' && *directory && !is_library(file);
    return is_file(out) || (may_search && project_search(directory, file, out));
}

/* The module in which the JVM ran comes first. Then the file must be in only one module of its project. */
static bool jvm_project_search(const char *directory, const struct replay_frame *place, char out[PATH_MAX])
{
    char root[PATH_MAX];
    source_project_root(directory, root);
    return *directory && strcmp(root, "/") != 0 && jvm_source_find(directory, root, place, out);
}

/* ---- whether a file is the one that ran ---- */

struct inquiry {
    struct store *store;
    char recorded[PATH_MAX];  /* the file's path, if it is relative to the directory of its process */
    char name[PATH_MAX];      /* as the program has it */
    char candidate[PATH_MAX]; /* the last file that was checked; "" if there was none */
    enum digest_match match;  /* of that candidate */
};

static enum digest_match text_match(const struct inquiry *q, const char *text)
{
    return source_digest_match(q->store, q->recorded, text) ?: source_digest_match(q->store, q->name, text);
}

/* The file in the commit that a CI system tested, or NULL. HEAD of another checkout proves nothing, since the build may
 * have had uncommitted changes. */
static char *committed_text(struct store *s, const char *path)
{
    char commit[COMMIT_SIZE];
    return commit_of_run(s, commit) && !commit_is_head(s) ? git_file_text(commit, path) : NULL;
}

/* Only a run of this machine can be compared with a file's date. A run of an earlier release may have nothing else. */
static enum source_found date_check(struct store *s, const char *path, enum source_found where, bool is_contradicted)
{
    const bool counts_status = is_contradicted || store_fact(s, SOURCE_DIGESTS_FACT, NULL, 0);
    if (!origin_is_local(s) || !source_predates_run(s, path, counts_status))
        return SOURCE_MISSING;
    if (where == SOURCE_AS_RECORDED)
        return where;
    return is_contradicted ? SOURCE_MISSING : SOURCE_UNCONFIRMED;
}

static enum source_found candidate_check(struct inquiry *q, const char *path, enum source_found where)
{
    char *text = textfile_read(path, DRD_EXIT_CANNOT, NULL);
    if (!text)
        return SOURCE_MISSING;

    q->match = text_match(q, text);
    text_copy(path, q->candidate, sizeof q->candidate);
    const bool is_open = q->match == DIGEST_NONE || q->match == DIGEST_UNBUILT;
    char *committed = is_open && !is_library(q->name) ? committed_text(q->store, path) : NULL;
    enum source_found found = SOURCE_MISSING;
    if (q->match == DIGEST_SAME || (committed && text_is(committed, text)))
        found = where;
    else if (q->match == DIGEST_NONE)
        found = date_check(q->store, path, where, committed != NULL);
    free(committed);
    free(text);
    return found;
}

static enum source_found inquire(struct inquiry *q, uint32_t process, const struct replay_frame *place,
                                 char out[PATH_MAX])
{
    char directory[PATH_MAX];
    char here[PATH_MAX];
    const char *file = place->file;
    if (!is_source(file))
        return SOURCE_MISSING;
    source_directory(q->store, process, directory);
    if (!path_join(*file == '/' ? "" : directory, file + (*file == '/'), q->recorded))
        return SOURCE_MISSING;

    const bool is_local = origin_is_local(q->store);
    const bool is_of_jvm = source_is_of_jvm(file);
    enum source_found found = SOURCE_MISSING;
    text_copy(file, q->name, sizeof q->name);
    if (is_of_jvm)
        jvm_source_name(place, q->name);
    if (is_of_jvm && is_local && jvm_project_search(directory, place, out))
        found = candidate_check(q, out, SOURCE_AS_RECORDED);
    if (!found && is_of_jvm && getcwd(here, sizeof here) && jvm_project_search(here, place, out))
        found = candidate_check(q, out, SOURCE_IN_CHECKOUT);
    if (!found && is_local && source_at_home(directory, file, out))
        found = candidate_check(q, out, SOURCE_AS_RECORDED);
    if (!found && source_in_checkout(q->recorded, out))
        found = candidate_check(q, out, SOURCE_IN_CHECKOUT);
    return found;
}

enum source_found source_find(struct store *s, uint32_t process, const struct replay_frame *place, char out[PATH_MAX])
{
    char name[sizeof "4294967295 " + sizeof place->file];
    const enum source_found found = inquire(&(struct inquiry){.store = s}, process, place, out);
    snprintf(name, sizeof name, "%u %s", process, place->file);
    if (source_is_native(place->file)) /* No stored result depends on other source files. */
        basis_aid((struct aid){AID_SOURCE, found != SOURCE_MISSING, name});
    return found;
}

bool source_aid_is_here(struct store *s, const char *name)
{
    char path[PATH_MAX];
    char *file;
    const uint32_t process = (uint32_t)strtoul(name, &file, 10);
    const struct replay_frame place = replay_frame_at("", file + (*file == ' '), 0);
    return source_find(s, process, &place, path) != SOURCE_MISSING;
}

/* If the commit's file is not the one that ran either, a checkout would not help. */
static bool was_uncommitted(const struct inquiry *q, const char *commit)
{
    char *committed = git_file_text(commit, q->candidate);
    const bool differs = committed && text_match(q, committed) == DIGEST_DIFFERS;
    free(committed);
    return differs;
}

bool source_doubt(struct store *s, uint32_t process, const struct replay_frame *place, char out[SOURCE_DOUBT])
{
    char path[PATH_MAX];
    char commit[COMMIT_SIZE];
    struct inquiry q = {.store = s};
    *out = '\0';
    const enum source_found found = inquire(&q, process, place, path);
    if ((found && found != SOURCE_UNCONFIRMED) || !*q.candidate || is_library(place->file))
        return false;

    const char *name = text_base_name(q.candidate);
    const char *words = q.match == DIGEST_DIFFERS ? "differs from the file that ran" : "may not be the file that ran";
    const bool has_commit = commit_of_run(s, commit);
    if (q.match == DIGEST_NONE && !has_commit && !origin_is_local(s)) /* The file may share nothing but its name. */
        return false;
    char base[COMMIT_SIZE], merged[COMMIT_SIZE];
    const bool is_uncommitted = has_commit && was_uncommitted(&q, commit);
    if (found)
        snprintf(out, SOURCE_DOUBT, "%.80s is from this checkout, and %s", name, words);
    else if (q.match == DIGEST_UNBUILT && (!has_commit || commit_is_head(s) || is_uncommitted))
        snprintf(out, SOURCE_DOUBT, "%.80s was newer than its program; build and record again", name);
    else if (!has_commit)
        snprintf(out, SOURCE_DOUBT, "%.80s %s; the run names no commit", name, words);
    else if (is_uncommitted)
        snprintf(out, SOURCE_DOUBT, "%.80s %s, which had uncommitted changes", name, words);
    else if (commit_parents(s, base, merged))
        snprintf(out, SOURCE_DOUBT, "%.80s %s; merge commit %s into %s", name, words, commit_short(merged, merged),
                 commit_short(base, base));
    else
        snprintf(out, SOURCE_DOUBT, "%.80s %s; check out commit %s", name, words, commit_short(commit, commit));
    return true;
}
