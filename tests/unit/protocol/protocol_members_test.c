/* Membership as the adapters read it: etcd's changes, and the names of hashicorp/raft servers that change address. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "protocol/adapters/etcd.h"
#include "protocol/adapters/hashicorp.h"
#include "sources/walk.h"

/* --- etcd --- */

enum { ADD, REMOVE, UPDATE, LEARNER };

static void members_are(const struct etcd_members *m, const char *expected)
{
    char *text = etcd_members_text(m);
    assert_string_equal(text, expected);
    free(text);
}

static bool change(struct etcd_members *m, uint8_t type, uint8_t node, const char *context)
{
    uint8_t bytes[128] = {0x10, type, 0x18, node, 0x22, (uint8_t)strlen(context)};
    memcpy(bytes + 6, context, strlen(context) + 1);
    return etcd_members_change(m, ETCD_CHANGE, bytes, 6 + strlen(context));
}

static struct etcd_members three(void)
{
    struct etcd_members m = {0};
    assert_true(change(&m, ADD, 1, "{\"id\":18446744073709551615,\"peerURLs\":[\"http://a\"]}"));
    assert_true(change(&m, ADD, 2, "{\"id\":2,\"peerURLs\":[\"http://b\"]}"));
    assert_true(change(&m, ADD, 3, "{\"id\":3,\"peerURLs\":[\"http://c\"]}"));
    return m;
}

#define SINGLE(type, node) 0x12, 4, 0x08, type, 0x10, node

static void joint_change(void **state)
{
    static const uint8_t enter[] = {0x08, 0, SINGLE(ADD, 4), SINGLE(LEARNER, 2), SINGLE(REMOVE, 3)};
    struct etcd_members m = three();
    char text[48] = "";
    (void)state;
    assert_true(etcd_members_change(&m, ETCD_CHANGE_V2, enter, sizeof enter));
    members_are(&m, "1 2 3|1 2* 4");
    assert_true(etcd_members_change(&m, ETCD_CHANGE_V2, NULL, 0));
    members_are(&m, "1 2* 4");

    etcd_change_text(ETCD_CHANGE_V2, enter, sizeof enter, text, sizeof text);
    assert_string_equal(text, "add 4, add learner 2, remove 3");
    etcd_change_text(ETCD_CHANGE_V2, NULL, 0, text, sizeof text);
    assert_string_equal(text, "leave joint configuration");
}

static void single_change(void **state)
{
    static const uint8_t simple[] = {0x08, 0, SINGLE(ADD, 4)}, explicit[] = {0x08, 2, SINGLE(ADD, 5)};
    static const uint8_t unknown_type[] = {SINGLE(9, 4)};
    struct etcd_members m = three();
    (void)state;
    assert_true(etcd_members_change(&m, ETCD_CHANGE_V2, simple, sizeof simple));
    members_are(&m, "1 2 3 4");
    assert_true(etcd_members_change(&m, ETCD_CHANGE_V2, explicit, sizeof explicit));
    members_are(&m, "1 2 3 4|1 2 3 4 5");
    assert_false(etcd_members_change(&m, ETCD_CHANGE_V2, unknown_type, sizeof unknown_type));
    assert_false(etcd_members_change(&m, ETCD_CHANGE_V2, simple, sizeof simple - 1));
}

static void joint_state(void **state)
{
    static const uint8_t bytes[] = {0x08, 1, 0x08, 4, 0x18, 1, 0x18, 2, 0x18, 3, 0x20, 2, 0x28, 1};
    struct etcd_members m = {0};
    (void)state;
    assert_true(etcd_members_state(&m, bytes, sizeof bytes));
    members_are(&m, "1 2 3|1 4 2*");
}

static void refused_by_the_server(void **state)
{
    struct etcd_members m = three();
    (void)state;
    assert_false(change(&m, ADD, 4, "{\"id\":4,\"peerURLs\":[\"http://a\"]}"));
    assert_false(change(&m, LEARNER, 2, "{\"id\":2,\"peerURLs\":[\"http://d\"]}"));
    assert_false(change(&m, ADD, 4, "{\"id\":4,\"peerURLs\":null,\"isPromote\":true}"));
    members_are(&m, "1 2 3");

    assert_true(change(&m, UPDATE, 1, "{\"id\":1,\"peerURLs\":[\"http://d\"]}"));
    assert_true(change(&m, LEARNER, 4, "{\"id\":4,\"peerURLs\":[\"http://a\"]}"));
    assert_true(change(&m, ADD, 4, "{\"id\":4,\"peerURLs\":null,\"isPromote\":true}"));
    assert_true(change(&m, LEARNER, 2, "http://b")); /* Other programs may demote a voter. */
    members_are(&m, "1 2* 3 4");
}

static void removed_id_is_refused(void **state)
{
    static const char member[] = "{\"id\":4,\"peerURLs\":[\"http://d\"]}";
    struct etcd_members m = three();
    (void)state;
    assert_true(change(&m, REMOVE, 4, "")); /* It is no member, so its id stays free. */
    assert_true(change(&m, ADD, 4, member));
    m.index = 9;
    assert_true(change(&m, REMOVE, 4, ""));
    m.index = 10;
    assert_false(change(&m, ADD, 4, member));
    assert_false(change(&m, LEARNER, 4, member));
    assert_true(change(&m, ADD, 5, "{\"id\":5,\"peerURLs\":[\"http://d\"]}"));
    assert_true(change(&m, ADD, 4, "http://e")); /* Other programs may use an id again. */
    members_are(&m, "1 2 3 5 4");
}

/* --- hashicorp/raft --- */

static int walk_setup(void **state)
{
    *state = walk_create(&(struct walk_listener){0});
    return 0;
}

static int walk_teardown(void **state)
{
    walk_destroy(*state);
    return 0;
}

/* `servers` is "1a 2b": an id and an address, of one character each. */
static void configuration_is(struct walk *w, const char *servers, const char *expected)
{
    struct hashicorp_server all[8];
    size_t count = (strlen(servers) + 1) / 3;
    for (size_t i = 0; i < count; i++)
        all[i] = (struct hashicorp_server){.id = (uint8_t)servers[3 * i], .address = {servers[3 * i + 1]}, .votes = 1};
    char *text = hashicorp_configuration(w, all, count);
    assert_string_equal(text, expected);
    free(text);
}

static void name_is(struct walk *w, const char *address, const char *expected)
{
    char name[RAFT_NODE_NAME];
    snprintf(name, sizeof name, "%s", address);
    hashicorp_name(w, name);
    assert_string_equal(name, expected);
}

static void new_address(void **state)
{
    configuration_is(*state, "1a 2b 3c", "a b c");
    configuration_is(*state, "1a 2b 3d", "a b c");
    configuration_is(*state, "1e 2b 3d", "a b c");
    name_is(*state, "d", "c");

    configuration_is(*state, "1e 2b 3d 4c", "a b c c~0034");
    configuration_is(*state, "1a 2b 3c", "a b c"); /* An old entry is sent again. */
    name_is(*state, "c", "c~0034");
}

static void other_servers(void **state)
{
    configuration_is(*state, "1a 2b 3c", "a b c");
    configuration_is(*state, "1a 2b 4d", "a b d"); /* This replaces a voter. */
    configuration_is(*state, "1x 2y 3z", "x y z"); /* This is another cluster with the same ids. */
    configuration_is(*state, "1p", "p");
    configuration_is(*state, "1q", "q");
}

static void same_directory(void **state)
{
    configuration_is(*state, "1a 2b 3c", "a b c");
    hashicorp_directory_used(*state, 1, 7, false);
    hashicorp_own_address(*state, 1, "c");
    hashicorp_directory_used(*state, 2, 7, true);
    hashicorp_own_address(*state, 2, "d");
    name_is(*state, "d", "c");

    hashicorp_directory_used(*state, 3, 7, false); /* The directory was emptied. */
    hashicorp_own_address(*state, 3, "e");
    name_is(*state, "e", "e");
}

static void announces(struct walk *w, uint32_t process, const char *address, const char *expected)
{
    char name[RAFT_NODE_NAME];
    snprintf(name, sizeof name, "%s", address);
    hashicorp_own_address(w, process, name);
    hashicorp_name_of(w, process, name, true);
    assert_string_equal(name, expected);
}

static void vote_is(struct walk *w, uint32_t process, uint64_t term, const char *address, const char *expected)
{
    char name[RAFT_NODE_NAME];
    snprintf(name, sizeof name, "%s", address);
    hashicorp_vote_name(w, process, term, true, name);
    assert_string_equal(name, expected);
}

/* The processes 1 to 3 run a, b and c. Process 4 resumes from the directory of a. */
static void restart_first(struct walk *w)
{
    static const char *const address[] = {"a", "b", "c"};
    configuration_is(w, "1a 2b 3c", "a b c");
    for (uint32_t i = 1; i <= 3; i++) {
        hashicorp_directory_used(w, i, i, false);
        announces(w, i, address[i - 1], address[i - 1]);
    }
    hashicorp_directory_used(w, 4, 1, true);
}

static void announces_loopback(void **state)
{
    restart_first(*state);
    announces(*state, 4, "a", "a"); /* It is still reached at its old address. */
    vote_is(*state, 4, 3, "127.0.0.1:1", "a");
    announces(*state, 4, "127.0.0.1:1", "a");

    hashicorp_directory_used(*state, 5, 2, true); /* on another host */
    announces(*state, 5, "127.0.0.1:1", "b");
    announces(*state, 4, "127.0.0.1:1", "a");
}

static void announces_peer(void **state)
{
    restart_first(*state);
    announces(*state, 2, "b", "b");
    vote_is(*state, 4, 3, "b", "a");
    announces(*state, 4, "b", "a");

    hashicorp_vote_asked(*state, 3, 3, "b", "a");
    vote_is(*state, 3, 3, "b", "a");
    hashicorp_vote_asked(*state, 3, 4, "b", "b");
    vote_is(*state, 3, 4, "b", "b");
}

static void takes_over_address(void **state)
{
    restart_first(*state);
    announces(*state, 4, "b", "b"); /* Its owner has been silent since. */
}

#define WITH_WALK(name) cmocka_unit_test_setup_teardown(name, walk_setup, walk_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(joint_change),
        cmocka_unit_test(single_change),
        cmocka_unit_test(joint_state),
        cmocka_unit_test(refused_by_the_server),
        cmocka_unit_test(removed_id_is_refused),
        WITH_WALK(new_address),
        WITH_WALK(other_servers),
        WITH_WALK(same_directory),
        WITH_WALK(announces_loopback),
        WITH_WALK(announces_peer),
        WITH_WALK(takes_over_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
