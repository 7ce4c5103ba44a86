#include "store/refs.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "store/passed.h"
#include "store/tags.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/monotonic.h"
#include "util/text.h"

#define TIME_LENGTH 18 /* YYYYMMDDTHHMMSSmmm */
#define FILE_LENGTH (TIME_LENGTH + 1 + REFS_ID + 4)
#define ID_DIGITS "0123456789abcdef"
#define TRIES 100
#define DOWNLOAD_DEPTH 3 /* directories between the current one and a downloaded run */

/* Look for .drd/ in `at` and above; `at` becomes its path. */
static bool find_upward(char at[PATH_MAX])
{
    for (;;) {
        size_t length = strlen(at);
        if (length + sizeof "/.drd" > PATH_MAX)
            return false;
        strcpy(at + length, length == 1 ? ".drd" : "/.drd");
        if (file_is_directory(at))
            return true;
        at[length] = '\0';
        char *slash = strrchr(at, '/');
        if (!slash || length == 1)
            return false;
        slash[slash == at] = '\0';
    }
}

int refs_directory(char out[PATH_MAX], struct drd_error *e)
{
    const char *chosen = getenv("DRD_STORE");
    if (chosen && *chosen) {
        snprintf(out, PATH_MAX, "%s", chosen);
        return file_is_directory(out);
    }
    if (!getcwd(out, PATH_MAX)) {
        error_set_errno(e, DRD_EXIT_FATAL, "cannot get the current directory");
        return -1;
    }
    return find_upward(out);
}

static bool make_directory(const char *path, struct drd_error *e)
{
    return file_directory_make(path) || error_set_errno(e, DRD_EXIT_FATAL, "cannot create %s", path);
}

static void ignore_write(const char *directory, const char *patterns)
{
    char *path = xasprintf("%s/.gitignore", directory);
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd >= 0 && !file_write_all(fd, patterns, strlen(patterns)))
        unlink(path);
    if (fd >= 0)
        close(fd);
    free(path);
}

/* DRD_STORE may name a directory that has the user's files too, or will get them. */
static bool is_only_store(const char *store)
{
    static const char *const own[] = {".",     "..",    ".gitignore", "runs",    "passed", "tags",    "objects",
                                      "built", "catch", "explore",    "patches", "twins",  "no-failure-since", NULL};
    char real[PATH_MAX], here[PATH_MAX];
    if (!realpath(store, real) || !getcwd(here, sizeof here) || text_is(here, real) || text_is_below(here, real))
        return false;

    DIR *d = opendir(real);
    bool is_own = d != NULL;
    for (struct dirent *entry; is_own && (entry = readdir(d));)
        is_own = text_is_any(entry->d_name, own);
    if (d)
        closedir(d);
    return is_own || text_is(text_base_name(real), ".drd");
}

void refs_ignore(const char *folder, const char *patterns)
{
    char *store = xasprintf("%s/..", folder);
    if (!is_only_store(store))
        ignore_write(folder, patterns);
    free(store);
}

/* The directory that holds the files of runs, made if missing. */
static bool make_store(char out[PATH_MAX], struct drd_error *e)
{
    char store[PATH_MAX];
    int found = refs_directory(store, e);
    if (found < 0)
        return false;
    const char *chosen = getenv("DRD_STORE");
    if (!found)
        snprintf(store, sizeof store, "%s", chosen && *chosen ? chosen : ".drd");
    char runs[PATH_MAX + 8];
    snprintf(runs, sizeof runs, "%s/runs", store);
    if (!make_directory(store, e) || !make_directory(runs, e))
        return false;
    if (is_only_store(store))
        ignore_write(store, "*\n");
    refs_ignore(runs, "/*.drd*\n/.gitignore\n");
    return realpath(runs, out) || error_set_errno(e, DRD_EXIT_FATAL, "cannot reach %s", runs);
}

/* The id inside a file name of ours, NULL if it is none. */
static const char *file_id(const char *name)
{
    if (strlen(name) != FILE_LENGTH || name[8] != 'T' || name[TIME_LENGTH] != '-' || strcmp(name + FILE_LENGTH - 4, ".drd"))
        return NULL;
    return strspn(name + TIME_LENGTH + 1, ID_DIGITS) == REFS_ID ? name + TIME_LENGTH + 1 : NULL;
}

static int later_first(const void *a, const void *b)
{
    const struct refs_entry *x = a, *y = b;
    return strcmp(y->path, x->path);
}

static bool read_directory(const char *directory, struct refs_entry **out, size_t *count, struct drd_error *e)
{
    DIR *d = opendir(directory);
    if (!d)
        return errno == ENOENT || error_set_errno(e, DRD_EXIT_FATAL, "cannot read %s", directory);
    for (struct dirent *entry; (entry = readdir(d));) {
        const char *id = file_id(entry->d_name);
        if (!id)
            continue;
        *out = xrealloc(*out, (*count + 1) * sizeof **out);
        struct refs_entry *r = &(*out)[*count];
        snprintf(r->id, sizeof r->id, "%s", id);
        if (snprintf(r->path, sizeof r->path, "%s/%s", directory, entry->d_name) < PATH_MAX)
            ++*count;
    }
    closedir(d);
    return true;
}

bool refs_list(struct refs_entry **out, size_t *count, struct drd_error *e)
{
    char store[PATH_MAX], runs[PATH_MAX + 8], absolute[PATH_MAX];
    int found = refs_directory(store, e);
    *out = NULL;
    *count = 0;
    if (found <= 0)
        return !found;
    snprintf(runs, sizeof runs, "%s/runs", store);
    if (!realpath(runs, absolute))
        return true; /* nothing recorded yet */
    if (!read_directory(absolute, out, count, e)) {
        free(*out);
        *out = NULL;
        return false;
    }
    if (*count)
        qsort(*out, *count, sizeof **out, later_first);
    return true;
}

static bool id_is_taken(const char *runs, const char *id)
{
    struct refs_entry *all = NULL;
    size_t count = 0;
    bool taken = false;
    read_directory(runs, &all, &count, NULL);
    for (size_t i = 0; i < count; i++)
        taken |= !strcmp(all[i].id, id);
    free(all);
    return taken;
}

/* Two names of one millisecond would be ordered by their random ids, so "@" could be the earlier run. */
static void wait_for_next_millisecond(void)
{
    const uint64_t millisecond = 1000000; /* ns */
    struct timespec rest = {.tv_nsec = (long)(millisecond - clock_ns(CLOCK_REALTIME) % millisecond)};
    while (nanosleep(&rest, &rest) && errno == EINTR)
        continue;
}

static bool name_new_run(const char *runs, struct refs_entry *out, struct drd_error *e)
{
    char when[24];
    wait_for_next_millisecond();
    for (int i = 0; i < TRIES; i++) {
        uint32_t random;
        struct timespec now;
        struct tm utc;
        if (getrandom(&random, sizeof random, 0) != sizeof random)
            return error_set_errno(e, DRD_EXIT_FATAL, "cannot generate a name for the run");
        clock_gettime(CLOCK_REALTIME, &now);
        strftime(when, sizeof when, "%Y%m%dT%H%M%S", gmtime_r(&now.tv_sec, &utc));
        snprintf(out->id, sizeof out->id, "%07x", random >> 4);
        if (snprintf(out->path, PATH_MAX, "%s/%s%03ld-%s.drd", runs, when, now.tv_nsec / 1000000, out->id) >= PATH_MAX)
            return error_set(e, DRD_EXIT_FATAL, "the path of the store is too long");
        if (!id_is_taken(runs, out->id))
            return true;
    }
    return error_set(e, DRD_EXIT_FATAL, "no unused name for the run in %s", runs);
}

bool refs_new(struct refs_entry *out, struct drd_error *e)
{
    char runs[PATH_MAX];
    return make_store(runs, e) && name_new_run(runs, out, e);
}

bool refs_renew(struct refs_entry *run, struct drd_error *e)
{
    struct refs_entry now;
    if (!refs_new(&now, e))
        return false;
    memcpy(strrchr(now.path, '-') + 1, run->id, REFS_ID);
    if (rename(run->path, now.path))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot keep a run as %s", now.path);
    memcpy(run->path, now.path, sizeof run->path);
    return true;
}

bool refs_new_in(const char *store, struct refs_entry *out, struct drd_error *e)
{
    char runs[PATH_MAX + 8];
    snprintf(runs, sizeof runs, "%s/runs", store);
    return make_directory(runs, e) && name_new_run(runs, out, e);
}

bool refs_adopt(const char *name, struct refs_entry *out, bool *taken, struct drd_error *e)
{
    char runs[PATH_MAX];
    const char *id = file_id(name);
    *taken = false;
    if (!id || strchr(name, '/'))
        return refs_new(out, e);
    if (!make_store(runs, e))
        return false;
    snprintf(out->id, sizeof out->id, "%s", id);
    if (snprintf(out->path, PATH_MAX, "%s/%s", runs, name) >= PATH_MAX)
        return error_set(e, DRD_EXIT_FATAL, "the path of the store is too long");
    *taken = !access(out->path, F_OK);
    return *taken || !id_is_taken(runs, out->id) || refs_new(out, e);
}

/* A file, else a tag. */
static bool resolve_path(const char *reference, char path[PATH_MAX], struct drd_error *e)
{
    struct stat st;
    if (snprintf(path, PATH_MAX, "%s", reference) >= PATH_MAX)
        return error_set(e, DRD_EXIT_FATAL, "the name of the run is too long");
    int missing = stat(path, &st) ? errno : 0;
    if (missing && tags_name_good(reference) && tags_find(reference, path))
        missing = stat(path, &st) ? errno : 0;
    errno = missing;
    if (missing)
        return error_set_errno(e, DRD_EXIT_FATAL, "no such run: %s", reference);
    if (S_ISDIR(st.st_mode))
        return error_set(e, DRD_EXIT_FATAL, "not a DRD run: %s is a directory; 'drd autopsy' reads data directories",
                         reference);
    if (!S_ISREG(st.st_mode))
        return error_set(e, DRD_EXIT_FATAL, "not a DRD run: %s is not a regular file", reference);
    return true;
}

/* "@" and "@~N"; -1 if it is neither. */
static long steps_back(const char *reference)
{
    if (!strcmp(reference, "@"))
        return 0;
    if (strncmp(reference, "@~", 2))
        return -1;
    if (!reference[2])
        return 1;
    char *end;
    long n = strtol(reference + 2, &end, 10);
    return *end || n < 0 || !isdigit((unsigned char)reference[2]) ? -1 : n;
}

static bool resolve_latest(const char *reference, long back, const struct refs_entry *all, size_t count,
                           char path[PATH_MAX], struct drd_error *e)
{
    if (!count && passed_latest(path))
        return error_set(e, DRD_EXIT_FATAL, "no such run: %s (only a run that passed was kept; name it as " PASSED_NAME ")",
                         reference);
    if (!count)
        return error_set(e, DRD_EXIT_FATAL, "no such run: %s (no run was recorded here; 'drd record -- COMMAND' makes one)",
                         reference);
    if ((size_t)back >= count)
        return error_set(e, DRD_EXIT_FATAL, "no such run: %s (there are only %zu here)", reference, count);
    strcpy(path, all[back].path);
    return true;
}

/* A CI artifact is unpacked into some directory, and its runs are in no store. Their file names still hold their ids. */
static bool find_downloaded(const char *id, char path[PATH_MAX])
{
    bool is_found = false;
    for (int depth = 0; !is_found && depth <= DOWNLOAD_DEPTH && strlen(id) == REFS_ID; depth++) {
        char pattern[64];
        glob_t match;
        snprintf(pattern, sizeof pattern, "%.*s*-%s.drd", 2 * depth, "*/*/*/", id);
        is_found = !glob(pattern, 0, NULL, &match) && realpath(match.gl_pathv[0], path);
        globfree(&match);
    }
    return is_found;
}

bool refs_downloaded_id(const char *path, char id[REFS_ID + 1])
{
    char here[PATH_MAX], real[PATH_MAX];
    if (!getcwd(here, sizeof here) || !realpath(path, real))
        return false;
    size_t length = strcmp(here, "/") ? strlen(here) : 0;
    const char *found = file_id(strrchr(real, '/') + 1);
    if (!found || strncmp(real, here, length) || real[length] != '/' || strstr(real + length, "/."))
        return false;

    int depth = 0;
    for (const char *p = real + length + 1; *p; p++)
        depth += *p == '/';
    snprintf(id, REFS_ID + 1, "%s", found);
    return depth <= DOWNLOAD_DEPTH;
}

static bool resolve_prefix(const char *reference, const struct refs_entry *all, size_t count, char path[PATH_MAX],
                           struct drd_error *e)
{
    const struct refs_entry *found = NULL;
    for (size_t i = 0; i < count; i++) {
        if (strncmp(all[i].id, reference, strlen(reference)))
            continue;
        if (found)
            return error_set(e, DRD_EXIT_FATAL, "ambiguous run: %s may be %s or %s", reference, found->id, all[i].id);
        found = &all[i];
    }
    if (!found && (passed_find_id(reference, path) || find_downloaded(reference, path)))
        return true;
    if (!found)
        return error_set(e, DRD_EXIT_FATAL, "no such run: %s (neither a file nor a prefix of a run id)", reference);
    strcpy(path, found->path);
    return true;
}

bool refs_resolve(const char *reference, char path[PATH_MAX], struct drd_error *e)
{
    if (!strcmp(reference, PASSED_NAME))
        return passed_resolve(path, e);
    size_t length = strlen(reference);
    long back = steps_back(reference);
    bool hex = length && length <= REFS_ID && strspn(reference, ID_DIGITS) == length;
    if (back < 0 && (!hex || !access(reference, F_OK))) {
        if (*reference == '@')
            return error_set(e, DRD_EXIT_FATAL, "no such run: %s (the latest is @, the one before @~1)", reference);
        return resolve_path(reference, path, e);
    }
    struct refs_entry *all;
    size_t count;
    if (!refs_list(&all, &count, e))
        return false;
    bool ok = back >= 0 ? resolve_latest(reference, back, all, count, path, e) : resolve_prefix(reference, all, count, path, e);
    free(all);
    return ok;
}

/* The '@' in front of the "4711" or "4711.2" that ends `text`, NULL if it does not end so. */
static const char *at_number(const char *text)
{
    const char *at = strrchr(text, '@');
    const char *end = at ? at + 1 + strspn(at + 1, "0123456789") : NULL;
    if (!at || end == at + 1)
        return NULL;
    if (*end == '.' && end[1])
        end += 1 + strspn(end + 1, "0123456789");
    return *end ? NULL : at;
}

static bool is_file(const char *text, const char *end)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.*s", (int)(end - text), text);
    return file_is_regular(path);
}

/* The name of a node may have a slash, "raft.test#1/0", but no '@'. */
static const char *node_start(const char *text, const char *end)
{
    const char *node = end;
    while (node > text && node[-1] != '@' && (node[-1] != '/' || !is_file(text, node - 1)))
        node--;
    return node;
}

/* Both a path and a node, "t/127.0.0.1:4001", may have colons. Other references to runs have none. */
const char *refs_node_colon(const char *text)
{
    if (!access(text, F_OK))
        return NULL;
    for (const char *colon = strchr(text, ':'); colon; colon = strchr(colon + 1, ':')) {
        if (colon[1] && is_file(text, colon))
            return colon;
    }

    const char *colon = strchr(text, ':');
    if (!colon || !colon[1])
        return NULL;
    const char *slash = strchr(text, '/'), *at = strchr(text + 1, '@');
    const bool is_in_event = (at && at < colon) || (slash && slash < colon && at_number(text));
    return is_in_event ? NULL : colon;
}

bool refs_split(const char *text, char run[PATH_MAX], char event[PATH_MAX], struct drd_error *e)
{
    if (strlen(text) >= PATH_MAX)
        return error_set(e, DRD_EXIT_USAGE, "the name of the run is too long");
    const char *number = at_number(text), *node = NULL;
    if (number && access(text, F_OK) && number > text)
        node = node_start(text, number);
    if (!node || node == number) {
        strcpy(run, text);
        *event = '\0';
        return true;
    }
    size_t before = (size_t)(node - text); /* with the '@' that ends the run reference */
    snprintf(run, PATH_MAX, "%.*s", before ? (int)before - 1 : 0, text);
    if (before <= 1)
        strcpy(run, "@");
    strcpy(event, node);
    return true;
}

const char *refs_name(const char *path, char id[REFS_ID + 1])
{
    struct refs_entry *all;
    size_t count;
    bool found = false;
    if (!refs_list(&all, &count, NULL))
        return path;
    for (size_t i = 0; i < count && !found; i++) {
        found = !strcmp(all[i].path, path);
        strcpy(id, all[i].id);
    }
    free(all);
    return found || passed_id(path, id) || refs_downloaded_id(path, id) ? id : path;
}
