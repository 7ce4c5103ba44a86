#include "store/passed.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <xxhash.h>

#include "store/commit.h"
#include "store/refs.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/text.h"

#define HASH_DIGITS 16 /* of a command, in a file's name */
#define RECEIPT_FACT "receipt"
#define LOOKED_AT 50 /* runs of the store, the latest: opening one takes a millisecond */

static bool name_it(const char *command, char directory[PATH_MAX], char out[PATH_MAX])
{
    char store[PATH_MAX];
    if (refs_directory(store, NULL) != 1)
        return false;
    int length = snprintf(directory, PATH_MAX, "%s/passed", store);
    int whole = snprintf(out, PATH_MAX, "%s/passed/%016" PRIx64 ".run", store, XXH3_64bits(command, strlen(command)));
    return length < PATH_MAX && whole < PATH_MAX;
}

bool passed_keep(const char *path, const char *command, char to[PATH_MAX], struct drd_error *e)
{
    char directory[PATH_MAX];
    if (!name_it(command, directory, to))
        return error_set(e, DRD_EXIT_FATAL, "there is no store directory");
    mkdir(directory, 0777); /* mostly it is there; else rename says why not */
    refs_ignore(directory, "/*.run\n/.gitignore\n");
    return rename(path, to) == 0 || error_set_errno(e, DRD_EXIT_FATAL, "cannot move %s to %s", path, to);
}

static bool is_newer(const struct stat *a, const struct stat *b)
{
    if (a->st_mtim.tv_sec != b->st_mtim.tv_sec)
        return a->st_mtim.tv_sec > b->st_mtim.tv_sec;
    return a->st_mtim.tv_nsec > b->st_mtim.tv_nsec;
}

bool passed_latest(char out[PATH_MAX])
{
    char directory[PATH_MAX];
    char path[PATH_MAX];
    DIR *d = name_it("", directory, path) ? opendir(directory) : NULL;
    struct stat latest = {0};
    *out = '\0';
    for (struct dirent *entry; d && (entry = readdir(d));) {
        struct stat st;
        const char *suffix = strrchr(entry->d_name, '.');
        bool is_run = suffix == entry->d_name + HASH_DIGITS && !strcmp(suffix, ".run") &&
                      snprintf(path, sizeof path, "%s/%s", directory, entry->d_name) < PATH_MAX;
        if (is_run && !stat(path, &st) && is_newer(&st, &latest)) {
            latest = st;
            strcpy(out, path);
        }
    }
    if (d)
        closedir(d);
    return *out != '\0';
}

/* To be freed; "" if the run lacks the fact. */
static char *fact_of(const char *path, const char *key)
{
    struct store *s = store_open(path, STORE_READ, NULL);
    char *text = s ? store_fact_text(s, key) : xstrdup("");
    store_close(s);
    return text;
}

/* Projects may share a store, and a command such as `make test` fits them all. A run from another machine names a
 * directory that is not here, so the current directory stands for it. */
static bool is_of_same_directory(const char *passed, const char *run)
{
    char here[PATH_MAX];
    char *own = fact_of(passed, "directory");
    char *wanted = fact_of(run, "directory");
    bool is_same = !*own || !*wanted || text_is(own, wanted);
    if (!is_same && access(wanted, F_OK))
        is_same = getcwd(here, sizeof here) && text_is(own, here);
    free(own);
    free(wanted);
    return is_same;
}

bool passed_renew(const char *run)
{
    char directory[PATH_MAX], path[PATH_MAX];
    char *command = fact_of(run, "command");
    const bool is_kept = name_it(command, directory, path) && is_of_same_directory(path, run);
    const bool is_renewed = is_kept && !utimensat(AT_FDCWD, path, NULL, 0);
    free(command);
    return is_renewed;
}

bool passed_resolve(char out[PATH_MAX], struct drd_error *e)
{
    char latest[PATH_MAX];
    if (!passed_latest(out))
        return error_set(e, DRD_EXIT_FATAL,
                         "no such run: " PASSED_NAME
                         " (neither a search nor 'drd record --keep failure' has kept a passing run here)");
    if (!refs_resolve("@", latest, NULL))
        return true;

    char *own = fact_of(out, "command");
    char *other = fact_of(latest, "command");
    if (!text_is(own, other)) {
        fputs("drd: " PASSED_NAME " ran a different command from @: ", stderr);
        text_plain(own, stderr);
        fputc('\n', stderr);
    } else if (!is_of_same_directory(out, latest)) {
        fputs("drd: " PASSED_NAME " ran in a different directory from @\n", stderr);
    }
    free(own);
    free(other);
    return true;
}

static bool has_passed(const char *path, const char *command)
{
    char said[256] = "", status[16] = "", state[32] = "";
    struct store *s = store_open(path, STORE_READ, NULL);
    if (!s)
        return false;
    store_fact(s, "command", said, sizeof said);
    store_fact(s, "exit_status", status, sizeof status);
    store_fact(s, "state", state, sizeof state);
    bool is_cut = store_fact(s, "cut_short", NULL, 0);
    bool has_failed_test = store_fact(s, PASSED_WITH_FAILED_TEST, NULL, 0);
    store_close(s);
    return !strcmp(said, command) && !strcmp(status, "0") && !strcmp(state, "complete") && !is_cut && !has_failed_test;
}

bool passed_find(const char *command, const char *but, char out[PATH_MAX])
{
    char directory[PATH_MAX], aside[PATH_MAX];
    struct refs_entry *run = NULL;
    struct stat st, other;
    size_t count = 0;
    bool has_aside = name_it(command, directory, aside) && strcmp(aside, but) != 0 && stat(aside, &st) == 0 &&
                     is_of_same_directory(aside, but);
    bool found = false;
    refs_list(&run, &count, NULL);
    for (size_t i = 0; i < count && i < LOOKED_AT && !found; i++) {
        bool is_older = has_aside && stat(run[i].path, &other) == 0 && !is_newer(&other, &st);
        if (is_older)
            break;
        if (strcmp(run[i].path, but) != 0 && has_passed(run[i].path, command) &&
            is_of_same_directory(run[i].path, but)) {
            snprintf(out, PATH_MAX, "%s", run[i].path);
            found = true;
        }
    }
    free(run);
    if (!found && has_aside && has_passed(aside, command)) {
        snprintf(out, PATH_MAX, "%s", aside);
        found = true;
    }
    return found;
}

/* ---- ids ---- */

/* Returns the name of a file in passed/, or NULL for another file. */
static const char *kept_name(const char *path, char real[PATH_MAX])
{
    char directory[PATH_MAX], own[PATH_MAX];
    if (!name_it("", directory, own) || !realpath(directory, own) || !realpath(path, real))
        return NULL;
    return text_is_below(real, own) && text_ends(real, ".run") ? text_base_name(real) : NULL;
}

void passed_hold(const char *path)
{
    char real[PATH_MAX];
    struct stat st;
    const char *name = kept_name(path, real);
    if (!name || strlen(name) != HASH_DIGITS + strlen(".run") || stat(real, &st))
        return;

    /* Two commands that hold the run at once choose the same id. */
    const uint64_t identity[] = {st.st_ino, (uint64_t)st.st_mtim.tv_sec, (uint64_t)st.st_mtim.tv_nsec};
    const uint64_t id = XXH3_64bits(identity, sizeof identity) >> (64 - 4 * REFS_ID);
    char *held = xasprintf("%.*s-%0*" PRIx64 ".run", (int)(name + HASH_DIGITS - real), real, REFS_ID, id);
    char *pointer = xasprintf("%s.link", held);
    if (!link(real, held) && !symlink(text_base_name(held), pointer) && rename(pointer, real))
        unlink(pointer);
    free(pointer);
    free(held);
}

bool passed_id(const char *path, char id[REFS_ID + 1])
{
    char real[PATH_MAX];
    const char *name = kept_name(path, real);
    if (!name || strlen(name) != HASH_DIGITS + strlen("-") + REFS_ID + strlen(".run"))
        return false;
    snprintf(id, REFS_ID + 1, "%.*s", REFS_ID, name + HASH_DIGITS + strlen("-"));
    return true;
}

/* Finds the next held run. `d` may be NULL. */
static bool held_next(DIR *d, const char *directory, char path[PATH_MAX], char id[REFS_ID + 1])
{
    for (const struct dirent *entry; d && (entry = readdir(d));) {
        const bool has_id = strlen(entry->d_name) > HASH_DIGITS + strlen(".run");
        if (has_id && snprintf(path, PATH_MAX, "%s/%s", directory, entry->d_name) < PATH_MAX && passed_id(path, id))
            return true;
    }
    return false;
}

bool passed_find_id(const char *id, char out[PATH_MAX])
{
    char directory[PATH_MAX], own[REFS_ID + 1];
    DIR *d = name_it("", directory, out) ? opendir(directory) : NULL;
    bool is_found = false;
    while (!is_found && held_next(d, directory, out, own))
        is_found = text_is(own, id);
    if (d)
        closedir(d);
    return is_found;
}

uint64_t passed_sweep(void)
{
    char directory[PATH_MAX], path[PATH_MAX], id[REFS_ID + 1], latest[REFS_ID + 1];
    DIR *d = name_it("", directory, path) ? opendir(directory) : NULL;
    uint64_t bytes = 0;
    while (held_next(d, directory, path, id)) {
        struct stat st;
        char *pointer = xasprintf("%s/%.*s.run", directory, HASH_DIGITS, text_base_name(path));
        const bool is_latest = passed_id(pointer, latest) && text_is(latest, id);
        if (!is_latest && !stat(path, &st) && !unlink(path))
            bytes += (uint64_t)st.st_size;
        free(pointer);
    }
    if (d)
        closedir(d);
    return bytes;
}

/* ---- passes in CI ---- */

bool passed_needs_receipt(struct store *run)
{
    char commit[COMMIT_SIZE];
    return commit_of_run(run, commit) && !commit_is_head(run);
}

static bool receipt_fill(struct store *receipt, struct store *run, struct drd_error *e)
{
    static const char *const copied[] = {"command",     "started",          "state", "exit_status",
                                         "drd_version", PASSED_SAMPLE_FACT, NULL};
    bool is_stored = store_fact_set(receipt, RECEIPT_FACT, "yes", e) && commit_copy(run, receipt, e);
    for (const char *const *key = copied; is_stored && *key; key++) {
        char *value = store_fact_text(run, *key);
        is_stored = store_fact_set(receipt, *key, value, e);
        free(value);
    }
    return is_stored;
}

bool passed_receipt_write(struct store *run, struct drd_error *e)
{
    struct refs_entry name;
    if (!refs_new(&name, e))
        return false;

    char *path = xasprintf("%.*s-passed.drd", (int)(strlen(name.path) - strlen(".drd")), name.path);
    struct store *receipt = store_create(path, e);
    const bool is_written =
        receipt && store_begin(receipt, e) && receipt_fill(receipt, run, e) && store_commit(receipt, e);
    store_close(receipt);
    if (!is_written)
        unlink(path);
    free(path);
    return is_written;
}

bool passed_is_receipt(struct store *s)
{
    return store_fact(s, RECEIPT_FACT, NULL, 0);
}

bool passed_is_sample(struct store *s)
{
    char how[sizeof PASSED_SAMPLE_BY_RECEIPT] = "";
    store_fact(s, PASSED_SAMPLE_FACT, how, sizeof how);
    return text_is(how, PASSED_SAMPLE_ALWAYS) || (text_is(how, PASSED_SAMPLE_BY_RECEIPT) && passed_needs_receipt(s));
}
