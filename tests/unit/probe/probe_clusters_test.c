/* Which lives of probed nodes form one cluster. */
#include "lib/check.h"
#include "probe/nodes.h"

static const struct store_process first = {.number = 1, .start = 1}, second = {.number = 2, .start = 2};
static char both[][RAFT_NODE_NAME] = {"a", "b"};

/* Server a deletes its node in term 3, and later gets an empty one that reaches `term`. Server b runs on. */
static bool returns_to_its_group(uint64_t term)
{
    struct life old = {&first, .id = "a", .is_deleted = true, .term = 3, .first_term = 1, .born = 1, .last = 2};
    struct life again = {&first, .id = "a", .term = term, .first_term = 1, .born = 3, .last = 4};
    struct life other = {&second,   .id = "b", .term = 3,    .first_term = 1,
                         .born = 5, .last = 6, .peer = both, .peers = 2};
    clusters_assign((struct life *[]){&old, &again, &other}, 3);
    return old.group == again.group && old.group == other.group;
}

static void a_removed_server_is_added_again(void **state)
{
    (void)state;
    assert_true(returns_to_its_group(3));
}

static void a_group_with_lower_terms_is_new(void **state)
{
    (void)state;
    assert_false(returns_to_its_group(1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_removed_server_is_added_again),
        cmocka_unit_test(a_group_with_lower_terms_is_new),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
