/* What a node was at a moment, by the facts up to then. */
#include "moment/roles.h"

#include <string.h>

#include "lib/check.h"
#include "raft/model.h"

static struct raft_node node[2] = {{.name = "n1"}, {.name = "n2"}};
static struct raft_cluster cluster = {.end_node = 2};
static const struct raft_model model = {.node = node, .nodes = 2, .cluster = &cluster, .clusters = 1};

static void at(struct roles *r, uint64_t time)
{
    const struct raft_fact fact = {.time = time};
    roles_observer(r).see(r, &(struct raft_observation){.fact = &fact, .model = &model});
}

static void check_role(const struct roles *r, const char *name, uint64_t time, const char *role, uint64_t commit)
{
    const struct role *found = roles_find(r, name, time);
    assert_non_null(found);
    assert_string_equal(role_names[found->role], role);
    assert_int_equal(found->commit, commit);
}

static void test_the_last_before_a_moment(void **state)
{
    struct roles r = {0};
    (void)state;
    at(&r, 5); /* nobody has spoken */
    node[0].speaks = true;
    node[0].term = 2;
    at(&r, 10);
    node[0].leading = 2;
    at(&r, 20);
    node[0].commit = 7;
    at(&r, 15); /* processes' clocks are coarse: it happened after the fact of 20 */
    at(&r, 30);
    assert_null(roles_find(&r, "n1", 9));
    assert_null(roles_find(&r, "n2", 100));
    assert_null(roles_find(&r, "n3", 100));
    check_role(&r, "n1", 10, "follower", 0);
    check_role(&r, "n1", 19, "follower", 0);
    check_role(&r, "n1", 20, "leader", 7);
    check_role(&r, "n1", 100, "leader", 7);
    assert_int_equal(r.count, 3);
    roles_fini(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_last_before_a_moment)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
