#include "util/temporary.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/check.h"
#include "util/textfile.h"

static void a_tree_is_removed_but_not_what_it_links_to(void **state)
{
    (void)state;
    char tree[PATH_MAX];
    char other[PATH_MAX];
    assert_int_equal(chdir(temporary_directory()), 0);
    assert_true(temporary_tree_create("drd-test", tree, NULL));
    assert_true(temporary_tree_create("drd-test", other, NULL));
    assert_int_equal(tree[0], '/');

    assert_int_equal(chdir(tree), 0);
    assert_int_equal(mkdir("below", 0700), 0);
    assert_true(textfile_write("below/file", "text"));
    assert_int_equal(symlink(other, "link"), 0);
    assert_true(textfile_write("link/kept", "text"));

    assert_int_equal(chdir(other), 0);
    temporary_tree_remove(tree);
    assert_int_equal(access(tree, F_OK), -1);
    assert_int_equal(access("kept", F_OK), 0);
    assert_int_equal(chdir("/"), 0);
    temporary_tree_remove(other);
}

static void an_error_leaves_no_path_to_remove(void **state)
{
    (void)state;
    struct drd_error e = {0};
    char path[PATH_MAX] = "earlier";
    assert_false(temporary_tree_create("/dev/null/drd", path, &e));
    assert_string_equal(path, "");
    assert_non_null(strstr(e.message, "cannot create /dev/null/drd-"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_tree_is_removed_but_not_what_it_links_to),
        cmocka_unit_test(an_error_leaves_no_path_to_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
