/* Where the next test begins among the state lines of one process. */
#include "lib/check.h"
#include "printed/generations.h"

/* `lines` has a word for each line: the digits of its id, term, commit index and number of entries. Returns a digit for
 * the generation of each line. */
static const char *generations_of(const char *lines)
{
    static char found[64];
    struct generations all = {0};
    size_t count = 0;
    for (const char *at = lines; *at; at += at[4] ? 5 : 4, count++) {
        struct state_line line = {.id = {at[0]}, .term = (uint64_t)(at[1] - '0'), .commit = at[2] - '0'};
        line.entries = (size_t)(at[3] - '0');
        line.has[STATE_TERM] = line.has[STATE_COMMIT] = true;
        generations_see(&all, 1, &line);
    }
    for (size_t i = 0; i < count; i++)
        found[i] = (char)('0' + generations_find(&all, 1, i));
    found[count] = '\0';
    generations_fini(&all);
    return found;
}

#define TEST "1000 2000 3000 1111 2111 3111"

static void each_test_is_a_generation(void **state)
{
    (void)state;
    assert_string_equal(generations_of(TEST), "000000");
    assert_string_equal(generations_of(TEST " " TEST " " TEST), "111111222222333333");
}

static void a_node_may_print_its_first_line_late(void **state)
{
    (void)state;
    assert_string_equal(generations_of("1100 2100 1111 2111 1100 1101 2100"), "1111222");
}

static void the_next_test_may_have_fewer_nodes(void **state)
{
    (void)state;
    assert_string_equal(generations_of(TEST " 1000 2000 1111 " TEST), "111111222333333");
}

static void one_empty_node_has_lost_its_state(void **state)
{
    (void)state;
    assert_string_equal(generations_of(TEST " 2000 2100"), "00000000");
}

static void a_new_node_may_print_first_in_the_next_test(void **state)
{
    (void)state;
    assert_string_equal(generations_of(TEST " 4000 3000 2000 1000"), "1111112222");
    assert_string_equal(generations_of(TEST " 4000 4111 3000 2000"), "1111111122");
}

static void a_node_that_goes_on_keeps_the_cluster(void **state)
{
    (void)state;
    assert_string_equal(generations_of(TEST " 2000 3000 1112"), "000000000");
}

static void nodes_that_keep_their_logs_have_restarted(void **state)
{
    (void)state;
    assert_string_equal(generations_of(TEST " 1101 2101 3101"), "000000000");
}

/* The second cluster is a step behind the first one. */
static void two_clusters_at_a_time_are_no_generations(void **state)
{
    (void)state;
    assert_string_equal(generations_of("1000 2000 1000 2000 1111 2111 1100 2100"), "00000000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_test_is_a_generation),
        cmocka_unit_test(a_node_may_print_its_first_line_late),
        cmocka_unit_test(the_next_test_may_have_fewer_nodes),
        cmocka_unit_test(a_new_node_may_print_first_in_the_next_test),
        cmocka_unit_test(one_empty_node_has_lost_its_state),
        cmocka_unit_test(a_node_that_goes_on_keeps_the_cluster),
        cmocka_unit_test(nodes_that_keep_their_logs_have_restarted),
        cmocka_unit_test(two_clusters_at_a_time_are_no_generations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
