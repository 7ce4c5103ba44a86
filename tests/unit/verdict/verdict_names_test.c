/* The words of a verdict with short names. */
#include "verdict/names.h"

#include <stdlib.h>

#include "lib/check.h"

static struct short_name names[] = {
    {.node = "kv.test#1/0", .id = "0", .name = "n0", .process = 1},
    {.node = "kv.test#1/127.0.0.1:4001", .id = "127.0.0.1:4001", .name = "n1", .process = 1},
    {.node = "eastern-server#1", .id = "4", .name = "n4", .process = 2},
};
static struct raft_node nodes[] = {{.name = "kv.test#1/0"}, {.name = "west"}};
static const struct raft_model model = {.node = nodes, .nodes = 2, .short_names = {names, 3}};
static const struct store_process processes[] = {
    {.number = 1, .node = "kv.test#1", .event_base = 100},
    {.number = 2, .node = "eastern-server#1"},
    {.number = 3, .node = "west"},
};
static const struct verdict verdict = {.model = &model, .process = processes, .processes = 3};

static void a_sentence_changes_only_its_nodes(void **state)
{
    (void)state;
    struct sentence s = {0};
    char text[SENTENCE_MAX];
    sentence_say(&s, "{} sent {} to {} in term {} at {}, {}", say_subject("kv.test#1/0"), say_entry("kv.test#1/0"),
                 say_node("west"), say_term(3), say_event("eastern-server#1@7"), say_event("kv.test#1@8"));
    const struct sentence renamed = verdict_short_sentence(&verdict, &s);
    assert_string_equal(sentence_text(&renamed, text, sizeof text),
                        "n0 sent kv.test#1/0 to west in term 3 at n4@7, kv.test#1@8");
    assert_true(sentence_is_of(&renamed, "n0"));
}

static void an_event_is_named_after_a_node_of_its_process(void **state)
{
    (void)state;
    char event[64];
    verdict_short_event(&verdict, &(struct raft_witness){.process = 1, .sequence = 5}, event, sizeof event);
    assert_string_equal(event, "n0@105");
    verdict_short_event(&verdict, &(struct raft_witness){.process = 3, .sequence = 5}, event, sizeof event);
    assert_string_equal(event, "west@5");
}

static void reasons_are_copied(void **state)
{
    (void)state;
    struct reasons all, renamed;
    reasons_init(&all, processes, 3, 0);
    reasons_add(&all, (struct reason){.node = "kv.test#1/0", .nodes = "eastern-server#1\nwest\n"});
    verdict_short_reasons(&verdict, &all, &renamed);
    assert_string_equal(renamed.item[0].node, "n0");
    assert_null(renamed.item[0].peer);
    assert_string_equal(renamed.item[0].nodes, "n4\nwest\n");
    assert_string_equal(all.item[0].node, "kv.test#1/0");
    reasons_fini(&renamed);
    reasons_fini(&all);
}

static void the_legend_gives_what_a_name_hides(void **state)
{
    (void)state;
    char line[128];
    assert_true(verdict_names_legend(&verdict, line, sizeof line));
    assert_string_equal(line, "n0 and n1 (127.0.0.1:4001) run in kv.test#1; n4 is eastern-server#1");
    assert_true(verdict_names_legend(&verdict, line, 13));
    assert_string_equal(line, "n0 and n1...");

    static const struct raft_model plain;
    assert_false(verdict_names_legend(&(struct verdict){.model = &plain}, line, sizeof line));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sentence_changes_only_its_nodes),
        cmocka_unit_test(an_event_is_named_after_a_node_of_its_process),
        cmocka_unit_test(reasons_are_copied),
        cmocka_unit_test(the_legend_gives_what_a_name_hides),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
