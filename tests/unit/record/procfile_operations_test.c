#include <stdlib.h>

#include "lib/check.h"
#include "record/procfile_operations.h"

static bool is_upgrade(const char *line)
{
    struct node_list lines = {0};
    assert_true(node_list_add(&lines, line, ':', NULL));
    assert_true(node_list_add(&lines, "n1: ./server", ':', NULL));
    char *upgrade = procfile_operations_take(&lines).upgrade;
    const bool is_taken = upgrade != NULL;
    assert_string_equal(lines.item->name, is_taken ? "n1" : "upgrade");
    assert_int_equal(lines.count, is_taken ? 1 : 2);
    free(upgrade);
    node_list_fini(&lines);
    return is_taken;
}

static void assignments_are_an_upgrade(void **state)
{
    (void)state;
    assert_true(is_upgrade("upgrade: SERVER=./new"));
    assert_true(is_upgrade("upgrade: A= B_2='x y'\tC=\"it's \\\"so\\\"\" D=a\\ b"));
    assert_true(is_upgrade("upgrade: SERVER=$(ls new/* | tail -n 1) # it's the newest"));
}

static void a_command_is_a_node(void **state)
{
    (void)state;
    assert_false(is_upgrade("upgrade: ./migrate --to=2"));
    assert_false(is_upgrade("upgrade: TO=2 ./migrate"));
    assert_false(is_upgrade("upgrade: TO=2;./migrate"));
    assert_false(is_upgrade("upgrade: TO='2"));
    assert_false(is_upgrade("upgrade: 2=2"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(assignments_are_an_upgrade),
        cmocka_unit_test(a_command_is_a_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
