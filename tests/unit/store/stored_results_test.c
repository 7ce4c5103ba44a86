/* The two writers of results: the user's cache, and the run. */
#include <fcntl.h>
#include <glob.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/check.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "store/result_cache.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/textfile.h"

static char tree[PATH_MAX];
static struct basis basis;
static const struct result_key key = {"cache", {1, 2}};

static int tree_enter(void **)
{
    basis = basis_begin();
    if (chdir(temporary_directory()) || !temporary_tree_create("drd-test", tree, NULL) || chdir(tree))
        return -1;
    struct store *s = store_create("run.drd", NULL);
    const bool is_made = s && store_fact_set(s, "state", "complete", NULL);
    store_close(s);
    return !is_made;
}

static int tree_leave(void **)
{
    basis_end(&basis);
    own_probes_forget();
    temporary_tree_remove(tree);
    return chdir("/");
}

/* ---- the cache ---- */

static bool is_cached(const struct result_key *k, const char *question)
{
    struct buffer entry;
    const bool is_found = result_cache_get(k, question, &entry);
    assert_true(!is_found || (entry.length == 3 && !memcmp(entry.data, "a\0b", 4)));
    free(entry.data);
    return is_found;
}

static void only_entry_find(char out[PATH_MAX])
{
    glob_t all;
    assert_int_equal(glob("cache/c-*", 0, NULL, &all), 0);
    assert_int_equal(all.gl_pathc, 1);
    text_copy(*all.gl_pathv, out, PATH_MAX);
    globfree(&all);
}

static void an_entry_is_forgotten_when_a_missing_file_appears(void **)
{
    basis_file("node.debug");
    result_cache_put(&key, "why", basis, "a\0b", 3);
    assert_true(is_cached(&key, "why"));
    assert_false(is_cached(&key, "how"));
    assert_true(textfile_write("node.debug", ""));
    assert_false(is_cached(&key, "why"));
}

static void an_incomplete_result_leaves_the_entry_alone(void **)
{
    result_cache_put(&key, "why", basis, "a\0b", 3);
    basis_lack();
    result_cache_put(&key, "why", basis, "poorer", 6);
    assert_true(is_cached(&key, "why"));
}

static void a_damaged_entry_is_none(void **)
{
    char path[PATH_MAX];
    result_cache_put(&key, "why", basis, "a\0b", 3);
    only_entry_find(path);
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, "!", 1, lseek(fd, 0, SEEK_END) - 1), 1);
    assert_false(is_cached(&key, "why"));
    assert_int_equal(ftruncate(fd, 9), 0);
    assert_false(is_cached(&key, "why"));
    close(fd);
}

/* The second use on a day writes nothing. */
static void an_entry_that_is_used_stays(void **)
{
    char path[PATH_MAX];
    struct stat first, second;
    result_cache_put(&key, "why", basis, "a\0b", 3);
    only_entry_find(path);
    assert_int_equal(utimensat(AT_FDCWD, path, (struct timespec[]){{.tv_sec = 1000000}, {.tv_sec = 1000000}}, 0), 0);
    assert_true(is_cached(&key, "why"));
    assert_int_equal(stat(path, &first), 0);
    assert_true(first.st_mtim.tv_sec > 1000000);
    assert_true(is_cached(&key, "why"));
    assert_int_equal(stat(path, &second), 0);
    assert_int_equal(first.st_mtim.tv_nsec, second.st_mtim.tv_nsec);
}

static void entry_of(const char *name, int64_t days, int64_t now)
{
    char path[96];
    struct timespec times[2] = {{.tv_sec = now - days * 86400}, {.tv_sec = now - days * 86400}};
    snprintf(path, sizeof path, "cache/%s", name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fclose(f);
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

static bool has_entry(const char *name)
{
    char path[96];
    snprintf(path, sizeof path, "cache/%s", name);
    return access(path, F_OK) == 0;
}

static void unused_entries_go(void **)
{
    const int64_t now = 1800000000;
    assert_int_equal(mkdir("cache", 0700), 0);
    entry_of("p-00ff-1", 31, now);
    entry_of("c-0aff-2", 29, now);
    entry_of("c-01", 3, now);
    entry_of("draft-abcdef", 1, now);
    entry_of("draft-ABCDEF", 0, now);
    entry_of("notes.txt", 400, now);
    entry_of("c-notes.txt", 400, now);
    assert_int_equal(mkdir("cache/c-00", 0700), 0);
    result_cache_prune("cache", now, 100);
    assert_false(has_entry("p-00ff-1") || has_entry("draft-abcdef"));
    assert_true(has_entry("c-0aff-2") && has_entry("draft-ABCDEF"));
    result_cache_prune("cache", now, 1);
    assert_false(has_entry("c-0aff-2"));
    assert_true(has_entry("c-01") && has_entry("notes.txt") && has_entry("c-notes.txt") && has_entry("c-00"));
    result_cache_prune("nowhere", now, 0);
}

/* ---- the run ---- */

static bool file_has(const char *fact)
{
    struct store *s = store_open("run.drd", STORE_READ, NULL);
    const bool has = store_fact(s, fact, NULL, 0);
    store_close(s);
    return has;
}

static void the_key_follows_the_file(void **)
{
    struct store *s = store_open("run.drd", STORE_READ, NULL);
    const struct result_key first = result_key_of("cache", s);
    assert_true(derived_fact_store(s, "stored", "1"));
    const struct result_key second = result_key_of("cache", s);
    assert_int_not_equal(first.subject[0], second.subject[0]);
    basis_lack();
    assert_true(derived_fact_store(s, "temporary", "1"));
    assert_int_equal(result_key_of("cache", s).subject[0], second.subject[0]);
    store_close(s);
}

static void results_after_a_lack_last_until_the_store_is_closed(void **)
{
    struct store *s = store_open("run.drd", STORE_READ, NULL);
    assert_true(derived_fact_store(s, "before", "1"));
    basis_lack();
    assert_true(derived_fact_store(s, "after", "1"));
    assert_true(store_fact(s, "before", NULL, 0) && store_fact(s, "after", NULL, 0));
    store_close(s);
    assert_true(file_has("before"));
    assert_false(file_has("after"));
}

static bool file_refuse(struct store *, const char *database, const void *)
{
    return text_is(database, "temp");
}

static void a_result_is_stored_whole_or_not_at_all(void **)
{
    for (int is_held = 0; is_held < 2; is_held++) {
        struct store *s = store_open("run.drd", STORE_READ, NULL);
        assert_true(!is_held || store_hold(s));
        assert_true(
            derived_store(s, &(struct derived_result){.fact = {{"part", "1"}}, .rows_write = file_refuse}, NULL));
        assert_true(!is_held || store_commit(s, NULL));
        assert_true(store_fact(s, "part", NULL, 0) && derived_is_temporary(s));
        store_close(s);
        assert_false(file_has("part"));
    }
}

static void a_chosen_probe_file_is_a_trial_unless_the_run_carries_it(void **)
{
    assert_true(textfile_write("my.probes", "node n *node\n") && own_probes_choose("my.probes", NULL));
    struct store *s = store_open("run.drd", STORE_WRITE, NULL);
    assert_true(derived_is_temporary(s));
    assert_true(own_probes_save(s, NULL));
    assert_false(derived_is_temporary(s));
    store_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_entry_is_forgotten_when_a_missing_file_appears, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(an_incomplete_result_leaves_the_entry_alone, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_damaged_entry_is_none, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(an_entry_that_is_used_stays, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(unused_entries_go, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(the_key_follows_the_file, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(results_after_a_lack_last_until_the_store_is_closed, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_result_is_stored_whole_or_not_at_all, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_chosen_probe_file_is_a_trial_unless_the_run_carries_it, tree_enter,
                                        tree_leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
