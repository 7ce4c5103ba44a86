/* Which processes are one cluster when node names are used again. */
#include <stdio.h>
#include <string.h>

#include "lib/check.h"
#include "raft/outage.h"

#define SECOND UINT64_C(1000000000)

struct scene {
    struct raft_model *model;
    struct raft_groups groups;
    struct storage_links links;
    uint64_t message;
};

static int setup(void **state)
{
    static struct scene scene;
    scene = (struct scene){.model = raft_model_create(), .links.is_known = true};
    *state = &scene;
    return 0;
}

static int teardown(void **state)
{
    struct scene *s = *state;
    raft_groups_fini(&s->groups);
    raft_model_destroy(s->model);
    return 0;
}

static void show(struct scene *s, uint32_t process, struct raft_fact fact)
{
    fact.process = process;
    fact.protocol = "test";
    raft_model_step(s->model, &fact);
    raft_groups_see(&s->groups, &fact);
}

/* Process 21 is the second life of n1. */
static void start(struct scene *s, uint32_t process, uint64_t from, uint64_t until, const char *cluster_id)
{
    char name[8];
    snprintf(name, sizeof name, "n%u", process % 10);
    raft_model_process(s->model, process, name, process / 10, from * SECOND, until * SECOND, true);
    show(s, process, (struct raft_fact){.kind = RAFT_FACT_NODE, .peer = {name[1]}, .text = cluster_id});
}

static void heartbeat(struct scene *s, uint32_t from, uint32_t to, uint64_t term)
{
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES, .id = ++s->message, .term = term};
    m.from[0] = (char)('0' + from % 10);
    show(s, from, (struct raft_fact){.kind = RAFT_FACT_SENT, .message = &m});
    show(s, to, (struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
}

static void three_nodes(struct scene *s, uint32_t life, uint64_t from, uint64_t until, uint64_t term, const char *id)
{
    for (uint32_t i = 1; i <= 3; i++)
        start(s, 10 * life + i, from, until, id);
    heartbeat(s, 10 * life + 1, 10 * life + 2, term);
    heartbeat(s, 10 * life + 1, 10 * life + 3, term);
}

static void decide(struct scene *s)
{
    raft_groups_apart(&s->groups, &(struct raft_shared){0}, s->model);
    if (raft_outage_any(&s->groups))
        raft_outage_split(&s->groups, s->model, &s->links);
}

static bool together(const struct scene *s, uint32_t one, uint32_t other)
{
    return raft_groups_of(&s->groups, one, "") == raft_groups_of(&s->groups, other, "");
}

static void the_next_test_is_another_cluster(void **state)
{
    struct scene *s = *state;
    three_nodes(s, 1, 1, 5, 2, "same");
    three_nodes(s, 2, 6, 9, 2, "same");
    decide(s);
    assert_true(together(s, 11, 13) && together(s, 21, 23));
    assert_false(together(s, 11, 21));
}

static void files_lead_back_to_their_cluster(void **state)
{
    struct scene *s = *state;
    three_nodes(s, 1, 1, 5, 2, NULL);
    three_nodes(s, 2, 6, 9, 2, NULL);
    three_nodes(s, 3, 10, 12, 1, NULL); /* They lost their terms, and one has its old files. */
    s->links.link = &(struct storage_link){.writer = 12, .reader = 32};
    s->links.count = 1;
    decide(s);
    assert_true(together(s, 11, 31));
    assert_false(together(s, 21, 31));
}

static void nodes_without_files_continue_by_their_terms(void **state)
{
    struct scene *s = *state;
    three_nodes(s, 1, 1, 5, 2, NULL);
    three_nodes(s, 2, 6, 9, 3, NULL);
    decide(s);
    assert_true(together(s, 11, 21));
}

static void a_restored_backup_is_another_cluster(void **state)
{
    struct scene *s = *state;
    three_nodes(s, 1, 1, 5, 2, NULL);
    three_nodes(s, 2, 6, 9, 3, NULL);
    show(s, 22, (struct raft_fact){.kind = RAFT_FACT_TERM, .term = 3, .loaded = true});
    decide(s);
    assert_false(together(s, 11, 21));
}

static void a_power_failure_keeps_the_cluster(void **state)
{
    struct scene *s = *state;
    three_nodes(s, 1, 1, 5, 2, NULL);
    show(s, 0, (struct raft_fact){.kind = RAFT_FACT_FAULT, .fault = FAULT_CRASH, .time = 5 * SECOND});
    three_nodes(s, 2, 6, 9, 2, NULL);
    decide(s);
    assert_true(together(s, 11, 21));
}

static void unknown_files_keep_the_cluster(void **state)
{
    struct scene *s = *state;
    three_nodes(s, 1, 1, 5, 2, NULL);
    three_nodes(s, 2, 6, 9, 2, NULL);
    s->links.is_known = false;
    decide(s);
    assert_true(together(s, 11, 21));
}

static void a_wiped_member_stays_a_member(void **state)
{
    struct scene *s = *state;
    start(s, 11, 1, 9, NULL);
    start(s, 12, 1, 4, NULL);
    heartbeat(s, 11, 12, 2);
    start(s, 22, 5, 9, NULL);
    decide(s);
    assert_true(together(s, 11, 22));
}

static void a_member_with_its_own_cluster_id_is_apart(void **state)
{
    struct scene *s = *state;
    three_nodes(s, 1, 1, 9, 2, "a");
    start(s, 14, 5, 9, "b");
    heartbeat(s, 11, 14, 2);
    assert_true(raft_groups_apart(&s->groups, &(struct raft_shared){0}, s->model));
    assert_false(together(s, 11, 14));

    const struct raft_message m = {.from = "1"};
    struct raft_fact received = {.kind = RAFT_FACT_RECEIVED, .process = 14, .message = &m};
    assert_true(raft_groups_is_foreign(&s->groups, &received));
    received.process = 12;
    assert_false(raft_groups_is_foreign(&s->groups, &received));
}

static void parallel_tests_may_share_names(void **state)
{
    struct scene *s = *state;
    three_nodes(s, 1, 1, 8, 2, NULL);
    three_nodes(s, 2, 2, 9, 2, NULL);
    decide(s);
    assert_false(together(s, 11, 21));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_next_test_is_another_cluster),
        TEST(files_lead_back_to_their_cluster),
        TEST(nodes_without_files_continue_by_their_terms),
        TEST(a_restored_backup_is_another_cluster),
        TEST(a_power_failure_keeps_the_cluster),
        TEST(unknown_files_keep_the_cluster),
        TEST(a_wiped_member_stays_a_member),
        TEST(a_member_with_its_own_cluster_id_is_apart),
        TEST(parallel_tests_may_share_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
