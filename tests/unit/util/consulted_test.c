#include "util/consulted.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/check.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/textfile.h"

static char tree[PATH_MAX];

static int tree_enter(void **state)
{
    (void)state;
    consulted_begin();
    return chdir(temporary_directory()) || !temporary_tree_create("drd-test", tree, NULL) || chdir(tree);
}

static int tree_leave(void **state)
{
    (void)state;
    consulted_end();
    temporary_tree_remove(tree);
    return chdir("/");
}

static bool is_current(void)
{
    char *list = consulted_text();
    const bool is_same = consulted_check(list) != NULL;
    free(list);
    return is_same;
}

static void a_file_that_appears_is_a_change(void **state)
{
    (void)state;
    const char *name = "1 odd\nname";
    consulted_file(name);
    assert_true(is_current());
    assert_true(textfile_write(name, "text"));
    assert_false(is_current());

    consulted_file(name); /* The first look counts. */
    assert_false(is_current());
    assert_int_equal(unlink(name), 0);
    assert_true(is_current());
}

static void a_file_that_was_read_is_noted(void **state)
{
    (void)state;
    assert_true(textfile_write("a.go", "text"));
    free(textfile_read("a.go", DRD_EXIT_FATAL, NULL));
    assert_true(is_current());
    assert_true(textfile_write("a.go", "longer text"));
    assert_false(is_current());
}

static void only_the_wanted_names_of_a_folder_count(void **state)
{
    (void)state;
    consulted_file(".");
    consulted_folder(".", ".go");
    assert_true(textfile_write("out", "text"));
    assert_true(is_current());
    assert_true(textfile_write("a.go", "text"));
    assert_false(is_current());
}

static void own_files_do_not_count(void **state)
{
    (void)state;
    assert_int_equal(mkdir("stage", 0700), 0);
    consulted_exclude("stage");
    consulted_file("stage/program");
    consulted_file("stage2");
    assert_true(textfile_write("stage/program", "text"));
    assert_true(is_current());
    assert_true(textfile_write("stage2", "text"));
    assert_false(is_current());
}

static void a_list_that_is_cut_off_is_none(void **state)
{
    (void)state;
    consulted_file("a.go");
    consulted_folder(".", ".go");
    char *list = consulted_text();
    char *entry = xasprintf("%sanswer", list);
    assert_string_equal(consulted_check(entry), "answer");
    for (size_t length = 0; length < strlen(list); length++) {
        char *part = xstrndup(list, length);
        assert_null(consulted_check(part));
        free(part);
    }
    free(entry);
    free(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_file_that_appears_is_a_change, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_file_that_was_read_is_noted, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(only_the_wanted_names_of_a_folder_count, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(own_files_do_not_count, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_list_that_is_cut_off_is_none, tree_enter, tree_leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
