#include "util/basis.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/check.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/textfile.h"

static char tree[PATH_MAX];
static struct basis basis;

static int tree_enter(void **state)
{
    (void)state;
    basis = basis_begin();
    return chdir(temporary_directory()) || !temporary_tree_create("drd-test", tree, NULL) || chdir(tree);
}

static int tree_leave(void **state)
{
    (void)state;
    basis_end(&basis);
    temporary_tree_remove(tree);
    return chdir("/");
}

static bool is_current(void)
{
    char *list = basis_text(basis);
    const bool is_same = basis_text_adopt(list);
    free(list);
    return is_same;
}

static void a_file_that_appears_is_a_change(void **state)
{
    (void)state;
    const char *name = "1 odd\nname";
    basis_file(name);
    assert_true(is_current());
    assert_true(textfile_write(name, "text"));
    assert_false(is_current());

    basis_file(name); /* The first look counts. */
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
    basis_file(".");
    basis_folder(".", ".go");
    assert_true(textfile_write("out", "text"));
    assert_true(is_current());
    assert_true(textfile_write("a.go", "text"));
    assert_false(is_current());
}

static void own_files_do_not_count(void **state)
{
    (void)state;
    assert_int_equal(mkdir("stage", 0700), 0);
    basis_exclude("stage");
    basis_file("stage/program");
    basis_file("stage2");
    assert_true(textfile_write("stage/program", "text"));
    assert_true(is_current());
    assert_true(textfile_write("stage2", "text"));
    assert_false(is_current());
}

static void a_list_that_is_cut_off_is_none(void **state)
{
    (void)state;
    basis_file("a.go");
    basis_folder(".", ".go");
    char *list = basis_text(basis);
    assert_true(basis_text_adopt(list));
    for (size_t length = 0; length < strlen(list); length++) {
        char *part = xstrndup(list, length);
        assert_false(basis_text_adopt(part));
        free(part);
    }
    free(list);
}

static void a_variable_is_an_input(void **)
{
    assert_null(basis_variable("DRD_TEST_SETTING"));
    assert_true(is_current());
    setenv("DRD_TEST_SETTING", "1", 1);
    assert_false(is_current());
    unsetenv("DRD_TEST_SETTING");
}

static void an_inner_basis_passes_its_notes_on(void **)
{
    basis_file("before");
    const struct basis inner = basis_begin();
    basis_file("within");
    char *text = basis_text(inner);
    basis_end(&inner);
    assert_null(strstr(text, "before"));
    assert_true(textfile_write("within", "text"));
    assert_false(basis_text_adopt(text));
    assert_false(is_current());
    free(text);
}

static void a_lack_counts_for_the_results_that_have_begun(void **)
{
    const struct basis inner = basis_now();
    assert_true(basis_is_complete(basis));
    basis_lack();
    assert_false(basis_is_complete(basis) || basis_is_complete(inner));
    assert_true(basis_is_complete(basis_now()));
}

static void aids_are_listed_if_one_was_missed(void **)
{
    basis_aid((struct aid){AID_FILE, true, "/a.go"});
    char *text = basis_aids_text(basis);
    assert_string_equal(text, "");
    free(text);

    basis_aid((struct aid){AID_SOURCE, false, "1 b.go"});
    basis_aids_adopt("+s1 b.go\n");
    text = basis_aids_text(basis);
    assert_string_equal(text, "+f/a.go\n-s1 b.go\n");
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_file_that_appears_is_a_change, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_file_that_was_read_is_noted, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(only_the_wanted_names_of_a_folder_count, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(own_files_do_not_count, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_list_that_is_cut_off_is_none, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_variable_is_an_input, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(an_inner_basis_passes_its_notes_on, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(a_lack_counts_for_the_results_that_have_begun, tree_enter, tree_leave),
        cmocka_unit_test_setup_teardown(aids_are_listed_if_one_was_missed, tree_enter, tree_leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
