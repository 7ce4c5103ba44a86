/* The words of drd explain, and when it says that it cannot tell. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "answer/answer.h"
#include "cause/safety.h"
#include "doc/fold.h"
#include "drd/drd.h"
#include "lib/check.h"
#include "lib/facts.h"
#include "raft/rule.h"
#include "verdict/verdict.h"

static const struct verdict_style plain = {.strong = "", .bad = "", .good = "", .warn = "", .faint = "", .plain = ""};

static int setup(void **state)
{
    return facts_setup(state, 3);
}

static char *text_of(const struct facts *f, const char *run_state, enum verdict_status expected)
{
    struct verdict v;
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    verdict_init(&v, f->model, NULL, 0, run_state);
    assert_int_equal(v.status, expected);
    explanation_print(&(struct explanation){&v, .run = "7f3a9c1"}, NULL, false, &plain, out);
    fclose(out);
    verdict_record_fini(&v);
    return text;
}

static void assert_says(const struct facts *f, const char *run_state, enum verdict_status expected, const char *words)
{
    char *text = text_of(f, run_state, expected);
    if (!strstr(text, words))
        fail_msg("not said: %s\nbut:\n%s", words, text);
    free(text);
}

/* Two followers that agree, so that something was compared. */
static void agree(struct facts *f)
{
    facts_appended(f, 0, 1, 1, 0, 0, ENTRIES({1, "a"}), 1);
    facts_appended(f, 0, 2, 1, 0, 0, ENTRIES({1, "a"}), 1);
}

static void two_state_machines(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, false, 2, 2, "A");
    facts_apply(f, 0, 2, 2, 0);
    for (unsigned node = 1; node < 3; node++) {
        facts_append(f, node, false, 2, 4, "B");
        facts_apply(f, node, 2, 4, 0);
    }
    char *text = text_of(f, "complete", VERDICT_VIOLATED);
    assert_string_equal(text,
        "VERDICT    State Machine Safety violated at index 2: s0 applied \"A\" (term 2), but s1 and s2 applied \"B\" (term 4)\n"
        "CAUSE      unknown: DRD saw no rule violation that leads to this\n"
        "REPRODUCE  drd replay 7f3a9c1 --node s0 --until s0@2 --gdb\n"
        "EVENTS     s0@2         \"A\" (term 2): it reported applying the entry\n"
        "           s1@2         \"B\" (term 4): it reported applying the entry\n"
        "           s2@2         \"B\" (term 4): it reported applying the entry\n"
        "LOGS          index  s0       s1 s2\n"
        "           >      2  2 \"A\" a  4 \"B\" a\n"
        "              term and command; a applied\n"
        "NOTE       fingerprint 4:b776c0-T00\n");
    free(text);
}

static void a_limit_is_printed_when_it_is_exceeded(void **state)
{
    struct facts *f = *state;
    for (unsigned index = 1; index <= 9; index++) {
        assert_string_equal(f->model->bounds, "");
        for (unsigned node = 0; node < 2; node++) {
            facts_append(f, node, false, index, 2 + node, "A");
            facts_apply(f, node, index, 2 + node, 0);
        }
    }
    assert_says(f, "complete", VERDICT_VIOLATED, "its limit of 8 violations of a property");
}

static void columns_keep_the_ends_of_long_names(void **state)
{
    struct facts *f = *state;
    for (unsigned i = 0; i < 2; i++) {
        facts_append(f, i, false, 2, 2 + i, "A");
        facts_apply(f, i, 2, 2 + i, 0);
        struct raft_node *node = &f->model->node[i];
        snprintf(node->name, sizeof node->name, "java#1/127.0.0.1:2312%u", i);
    }
    assert_says(f, "complete", VERDICT_VIOLATED, "index  java#1/127.0.0.1:23120  java#1/127.0.0.1:23121");
}

static void one_node_is_not_two_clusters(void **state)
{
    struct facts *f = *state;
    for (uint32_t group = 1; group <= 2; group++)
        facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_ROLE, .role = 2, .term = group, .group = group});
    assert_says(f, "complete", VERDICT_UNKNOWN, "CHECKED    1 node with 2 Raft instances");
}

static void each_property_has_its_words(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, true, 4, 2, "a");
    facts_append(f, 1, true, 4, 2, "b");
    assert_says(f, "", VERDICT_VIOLATED, "Log Matching violated at index 4: s0 held \"a\" (term 2), s1 held \"b\" (term 2)\n");
    facts_state(f, 2, RAFT_FACT_TERM, 0, 9);
    facts_state(f, 2, RAFT_FACT_TERM, 0, 8);
    assert_says(f, "", VERDICT_VIOLATED, "ALSO       current term decreased on s2: from 9 to 8\n");
    facts_state(f, 2, RAFT_FACT_COMMIT, 7, 0);
    facts_state(f, 2, RAFT_FACT_COMMIT, 6, 0);
    assert_says(f, "", VERDICT_VIOLATED, "commit index decreased on s2: from 7 to 6\n");
    facts_sent(f, 0, 2, 11, 0, 0, HEARTBEAT, 0);
    facts_sent(f, 1, 2, 11, 0, 0, HEARTBEAT, 0);
    assert_says(f, "", VERDICT_VIOLATED, "VERDICT    Election Safety violated in term 11: s0 and s1 were leaders\n");
    facts_sent(f, 0, 2, 12, 0, 0, ENTRIES({12, "x"}), 0);
    facts_sent(f, 0, 2, 12, 0, 0, ENTRIES({12, "y"}), 0);
    assert_says(f, "", VERDICT_VIOLATED,
                "Leader Append-Only violated at index 1: s0, leader of term 12, replaced \"x\" (term 12) by \"y\" (term 12)\n");
}

static void node_against_its_earlier_life(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, true, 1, 1, "a");
    facts_state(f, 0, RAFT_FACT_COMMIT, 1, 0);
    facts_restart(f, 0);
    facts_append(f, 0, true, 1, 2, "b");
    facts_state(f, 0, RAFT_FACT_COMMIT, 1, 0);
    assert_says(f, "", VERDICT_VIOLATED, "s0 (incarnation 1) committed \"a\" (term 1), but s0 (incarnation 2) committed \"b\" (term 2)");
}

/* Both lives committed the one. */
static void node_of_two_lives_on_one_side(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, true, 1, 1, "a");
    facts_state(f, 0, RAFT_FACT_COMMIT, 1, 0);
    facts_append(f, 1, true, 1, 2, "b");
    facts_state(f, 1, RAFT_FACT_COMMIT, 1, 0);
    facts_restart(f, 0);
    facts_append(f, 0, true, 1, 1, "a");
    facts_state(f, 0, RAFT_FACT_COMMIT, 1, 0);
    assert_says(f, "", VERDICT_VIOLATED,
                "s0 (incarnation 1) and s0 (incarnation 2) committed \"a\" (term 1), but s1 committed \"b\" (term 2)");
}

static void nothing_broke(void **state)
{
    agree(*state);
    assert_says(*state, "complete", VERDICT_NONE, "VERDICT    none found: no property of Raft was violated in what was checked, but DRD saw no node's log\n"
                                                  "CHECKED    3 nodes (s0, s1, s2), 1 term\n");
}

static void what_was_not_seen(void **state)
{
    struct facts *f = *state;
    assert_says(f, "complete", VERDICT_UNKNOWN, "no Raft in this run");
    facts_append(f, 0, true, 1, 1, "a");
    assert_says(f, "complete", VERDICT_UNKNOWN, "only one node (s0) was seen, so there was nothing to compare");
    agree(f);
    assert_says(f, "incomplete", VERDICT_UNKNOWN, "the run is incomplete");
    facts_received(f, 7, 1, 1, 0, 0, HEARTBEAT, 0);
    assert_says(f, "complete", VERDICT_UNKNOWN, "the node with id \"7\" is not recorded");
}

static void process_not_recorded_to_its_end(void **state)
{
    struct facts *f = *state;
    raft_model_process(f->model, 2, "s1", 1, 0, 0, false);
    agree(f);
    assert_says(f, "complete", VERDICT_UNKNOWN, "the recording of s1 ends early");
}

/* The earlier of two lives that goes on beside the later one is another node. */
static void two_nodes_of_one_name(void **state)
{
    struct facts *f = *state;
    struct raft_fact fact = {.kind = RAFT_FACT_TERM, .term = 1, .process = 2};
    raft_model_process(f->model, 2, "s1", 1, 100, 500, true);
    raft_model_process(f->model, 9, "s1", 2, 200, 600, true);
    raft_model_step(f->model, &fact);
    fact.process = 9;
    raft_model_step(f->model, &fact);
    fact.process = 2;
    raft_model_step(f->model, &fact);
    raft_model_finish(f->model);
    assert_says(f, "complete", VERDICT_UNKNOWN, "two running nodes were both named s1");
}

static void two_clusters_in_doubt(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, false, 1, 1, "a");
    facts_apply(f, 0, 1, 1, 0);
    facts_append(f, 1, false, 1, 1, "b");
    facts_apply(f, 1, 1, 1, 0);
    struct raft_fact id = {.kind = RAFT_FACT_NODE, .process = 1, .peer = "1"};
    raft_model_step(f->model, &id);
    id.process = 2;
    raft_model_step(f->model, &id);
    assert_says(f, "complete", VERDICT_UNKNOWN, "this may be more than one cluster");
    assert_int_equal(raft_finding_doubts(f->model, raft_finding_first(f->model)), DOUBT_CLUSTER);
}

static void hostile_text_is_escaped(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, true, 4, 2, "\033[31m\n");
    facts_append(f, 1, true, 4, 2, "b");
    char *text = text_of(f, "", VERDICT_VIOLATED);
    assert_null(strchr(text, '\033'));
    free(text);
}

/* In the chain too, and in the words of a broken rule. */
static void hostile_chain_is_escaped(void **state)
{
    struct facts *f = *state;
    facts_role(f, 0, 2, DRD_LEADER);
    facts_append(f, 0, true, 4, 2, "\033[31m\n");
    facts_append(f, 0, true, 5, 2, "a");
    facts_state(f, 0, RAFT_FACT_TRUNCATE, 3, 0);
    facts_append(f, 0, true, 4, 2, "\033b");
    char *text = text_of(f, "", VERDICT_VIOLATED);
    assert_null(strchr(text, '\033'));
    assert_non_null(strstr(text, "\nCHAIN "));
    assert_non_null(strstr(strstr(text, "\nCHAIN "), "\\x1b"));
    free(text);
}

/* The verdict as JSON, read back. */
static json_t *json_of(const struct facts *f)
{
    struct verdict v;
    struct json_writer j;
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    verdict_init(&v, f->model, NULL, 0, "complete");
    jw_init(&j, out);
    explanation_json(&(struct explanation){&v, .run = "run"}, NULL, &j);
    fclose(out);
    verdict_record_fini(&v);
    json_t *root = json_loads(text, 0, NULL);
    assert_non_null(root);
    free(text);
    return root;
}

static void json_is_json(void **state)
{
    struct facts *f = *state;
    facts_append(f, 0, true, 4, 2, "\"a\"");
    facts_append(f, 1, true, 4, 2, "b");
    json_t *root = json_of(f), *verdict = json_object_get(root, "verdict");
    assert_string_equal(json_string_value(json_object_get(verdict, "status")), "violated");
    assert_string_equal(json_string_value(json_object_get(verdict, "property")), "Log Matching");
    assert_int_equal(json_integer_value(json_object_get(verdict, "index")), 4);
    assert_int_equal(json_array_size(json_object_get(verdict, "events")), 2);
    assert_string_equal(json_string_value(json_object_get(json_object_get(root, "cause"), "certainty")), "unknown");
    json_decref(root);
}

/* A double holds 2^53 and not the number after it: that is a string, wherever it stands. */
static void large_numbers_are_strings(void **state)
{
    struct facts *f = *state;
    const uint64_t exact = UINT64_C(1) << 53;
    facts_append(f, 0, true, exact + 1, exact, "a");
    facts_append(f, 1, true, exact + 1, exact, "b");
    json_t *root = json_of(f), *verdict = json_object_get(root, "verdict");
    const json_t *entry = json_array_get(json_object_get(verdict, "entries"), 0);
    assert_string_equal(json_string_value(json_object_get(verdict, "index")), "9007199254740993");
    assert_string_equal(json_string_value(json_object_get(entry, "index")), "9007199254740993");
    assert_int_equal(json_integer_value(json_object_get(entry, "term")), exact);
    json_decref(root);
}

/* What goes on stands under the text; commands stay whole; colours take no room. */
static void long_lines_on_a_terminal(void **state)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    (void)state;
    verdict_fold("\033[1mCAUSE      \033[0mone two three four five\n"
                 "           six\n"
                 "CHAIN      1   n1@194       one two three four\n"
                 "           2 > n1@195       five\n"
                 "EVENTS     one two three four 5 ms in term 4 {\"key\":\"value\",\"revision\":\"3\"}\n"
                 "           one two three (term 4)\n"
                 "           one two three, 1 (term 14)\n"
                 "REPRODUCE  drd replay traces/T01.drd --node n3 --until n3@180 --gdb\n", 33, out);
    fclose(out);
    assert_string_equal(text, "\033[1mCAUSE      \033[0mone two three four\n"
                              "           five\n"
                              "           six\n"
                              "CHAIN      1   n1@194       one\n"
                              "                            two\n"
                              "                            three\n"
                              "                            four\n"
                              "           2 > n1@195       five\n"
                              "EVENTS     one two three four\n"
                              "           5 ms in term 4\n"
                              "           {\"key\":\"value\",\n"
                              "           \"revision\":\"3\"}\n"
                              "           one two three (term 4)\n"
                              "           one two three, 1\n"
                              "           (term 14)\n"
                              "REPRODUCE  drd replay traces/T01.drd --node n3 --until n3@180 --gdb\n");
    free(text);
}

/* --- messages that nobody could read --- */

static struct store_process processes[] = {
    {.number = 1, .node = "sh#1"}, {.number = 2, .node = "n1"},     {.number = 3, .node = "n2"},
    {.number = 4, .node = "n2"},   {.number = 5, .node = "curl#1"}, {.number = 6, .node = "web#1"},
};

/* Replaces `v`, which begins as {0}. */
static void unread(struct verdict *v, const struct facts *f, struct unread_pair *pair, size_t pairs, bool understood)
{
    uint32_t server[] = {6};
    const struct protocol_unread u = {
        .pair = pair, .pairs = pairs, .server = server, .servers = 1, .understood = understood};
    verdict_record_fini(v);
    verdict_init(v, f->model, processes, sizeof processes / sizeof *processes, "complete");
    verdict_unread(v, &u);
}

static void unread_messages_are_said_first(void **state)
{
    struct facts none = {.model = raft_model_create()};
    struct unread_pair pair[] = {{3, 2, 1000, UNREAD_LOOKS_UNKNOWN}, {2, 3, 500, UNREAD_LOOKS_TLS}, {4, 2, 1, UNREAD_LOOKS_JSON}};
    struct verdict v = {0};
    (void)state;
    raft_model_finish(none.model);
    unread(&v, &none, pair, 3, false);
    assert_int_equal(v.status, VERDICT_UNKNOWN);
    assert_int_equal(v.record.gaps.count, 1);
    assert_non_null(strstr(verdict_gap(&v, GAP_UNREAD_NODES),
                           "1,501 messages between n1 and n2 in a protocol that DRD cannot read: "
                           "the first bytes look like TLS; record the test without TLS"));
    /* a client and its server are no cluster, nor is a node that speaks with itself */
    struct unread_pair client[] = {{5, 6, 9, UNREAD_LOOKS_HTTP}, {6, 5, 9, UNREAD_LOOKS_HTTP}, {3, 4, 9, UNREAD_LOOKS_HTTP}};
    unread(&v, &none, client, 3, false);
    assert_false(verdict_has_raft(&v));
    /* Servers that exchange ordinary HTTP get no advice about marks, unless a request hints at Raft. */
    struct unread_pair http[] = {{2, 3, 9, UNREAD_LOOKS_WEB}, {3, 2, 9, UNREAD_LOOKS_WEB}, {2, 3, 1, UNREAD_LOOKS_HTTP}};
    unread(&v, &none, http, 2, false);
    assert_false(verdict_has_raft(&v));
    unread(&v, &none, http, 3, false);
    assert_non_null(strstr(verdict_gap(&v, GAP_UNREAD_NODES), "19 messages between n1 and n2"));
    verdict_record_fini(&v);
    raft_model_destroy(none.model);
}

static void unread_messages_beside_marks(void **state)
{
    struct facts *f = *state;
    struct unread_pair pair[] = {{2, 3, 1, UNREAD_LOOKS_UNKNOWN}};
    struct verdict v = {0};
    agree(f);
    unread(&v, f, pair, 1, false);
    assert_int_equal(v.status, VERDICT_NONE);
    assert_non_null(strstr(verdict_gap(&v, GAP_UNREAD_MESSAGES),
                           "1 message between n1 and n2 in a protocol that DRD cannot read; let the nodes print"));
    unread(&v, f, pair, 1, true); /* Raft was read: what else they speak about does not matter */
    assert_null(verdict_gap(&v, GAP_UNREAD_MESSAGES));
    verdict_record_fini(&v);
}

/* Disks show what was applied, but not who led. */
static void unread_messages_beside_files(void **state)
{
    struct facts *f = *state;
    struct unread_pair pair[] = {{2, 3, 9, UNREAD_LOOKS_TLS}};
    struct verdict v = {0};
    for (unsigned node = 0; node < 2; node++) {
        facts_append(f, node, false, 1, 1, "a");
        facts_apply(f, node, 1, 1, 0);
    }
    unread(&v, f, pair, 1, false);
    assert_int_equal(v.status, VERDICT_UNKNOWN);
    assert_non_null(verdict_gap(&v, GAP_UNREAD_LEADERS));
    unread(&v, f, pair, 1, true);
    assert_int_equal(v.status, VERDICT_NONE);
    verdict_record_fini(&v);
}

/* From its event 5 on, s1 may have been told anything by s0. */
static void what_was_not_heard(void **state)
{
    static const struct store_process nodes[] = {{.number = 1, .node = "s0"}, {.number = 2, .node = "s1"}};
    struct facts *f = *state;
    struct unread_rest rest = {.from = 1, .to = 2, .sequence = 5};
    const struct protocol_unread u = {.understood = true, .rest = &rest, .rests = 1};
    struct verdict v;
    agree(f);
    verdict_init(&v, f->model, nodes, 2, "complete");
    assert_int_equal(v.status, VERDICT_NONE);
    verdict_unread(&v, &u);
    assert_int_equal(v.status, VERDICT_UNKNOWN);
    assert_non_null(strstr(verdict_gap(&v, GAP_PARTLY_READ), "from s0 to s1 could not be read, from s1@5 on"));
    verdict_record_fini(&v);

    const struct raft_break breaks[] = {
        {.class = RAFT_T09, .at = {.process = 2, .sequence = 4}},
        {.class = RAFT_T09, .at = {.process = 2, .sequence = 6}}, /* the acknowledgement may have come */
        {.class = RAFT_T01, .at = {.process = 2, .sequence = 7}},
        {.class = RAFT_T09, .at = {.process = 1, .sequence = 8}},
    };
    f->model->rule_break = malloc(sizeof breaks);
    memcpy(f->model->rule_break, breaks, sizeof breaks);
    f->model->breaks = f->model->breaks_capacity = 4;
    unread_pardon(f->model, &u);
    assert_int_equal(f->model->breaks, 3);
    assert_int_equal(f->model->rule_break[1].class, RAFT_T01);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, facts_teardown)
    const struct CMUnitTest tests[] = {
        T(two_state_machines),
        T(a_limit_is_printed_when_it_is_exceeded), T(each_property_has_its_words), T(one_node_is_not_two_clusters), T(node_against_its_earlier_life),
        T(columns_keep_the_ends_of_long_names),
        T(node_of_two_lives_on_one_side), T(nothing_broke),
        T(what_was_not_seen), T(process_not_recorded_to_its_end), T(two_nodes_of_one_name), T(two_clusters_in_doubt), T(what_was_not_heard), T(hostile_text_is_escaped),
        T(hostile_chain_is_escaped),
        T(json_is_json), T(large_numbers_are_strings), T(long_lines_on_a_terminal),
        T(unread_messages_are_said_first), T(unread_messages_beside_marks),
        T(unread_messages_beside_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
