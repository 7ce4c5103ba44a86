#include "generic/generic_parts.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "util/alloc.h"

#define ASK "{'term':1,'candidateId':1,'lastLogIndex':0,'lastLogTerm':0}"
#define GRANT "{'term':1,'voteGranted':true}"
#define ELECTION "12" ASK, "21" GRANT
#define APPEND(index, term, entries)                                                                                   \
    "{'term':1,'prevLogIndex':" #index ",'prevLogTerm':" #term ",'entries':[" entries "]}"
#define ENTRY(command) "{'term':1,'command':'" #command "'}"
#define YES "{'term':1,'success':true}"

static struct generic g;

static int forget(void **state)
{
    (void)state;
    generic_fini(&g);
    g = (struct generic){0};
    return 0;
}

/* A line has the numbers of the sender and the receiver, and JSON with single quotes. Each message has a connection of
 * its own, and is read at once. Process 9 is no server. Returns the doubts. */
static unsigned talk(uint64_t pause, const char *const *line)
{
    static const char addresses[] = "123456789";
    forget(NULL);
    for (uint64_t i = 0; line[i]; i++) {
        char *text = xstrdup(line[i] + 2);
        for (char *quote = text; (quote = strchr(quote, '\''));)
            *quote = '"';
        json_t *tree = json_loads(text, 0, NULL);
        struct generic_message *m = generic_add(&g, &(struct tree_message){.tree = tree});
        assert_non_null(m);
        m->sent = (struct passage){.at.process = line[i][0] - '0', .order = 2 * i + 1};
        m->received = (struct passage){{line[i][1] - '0', .time = i * pause}, .order = 2 * i + 2};
        m->connection = i;
        m->server = strchr(addresses, line[i][1]);
        json_decref(tree);
        free(text);
    }
    for (uint32_t number = 1; number < 9; number++)
        generic_process(&g, number)->is_server = true;
    generic_interpret(&g);
    if (!g.doubts)
        free(generic_members(&g, g.message->sent.node));
    return g.doubts;
}
#define TALK(...) talk(100000000, (const char *[]){__VA_ARGS__, NULL})
#define BURST(...) talk(0, (const char *[]){__VA_ARGS__, NULL})

static void fields_are_found_in_envelopes(void **state)
{
    (void)state;
    assert_int_equal(TALK("12{'append':{'term':0,'prevLogIndex':0},'vote':" ASK "}",
                          "21{'ok':true,'data':'{\\'Term\\':\\'1\\',\\'vote_granted\\':false}'}",
                          "12{'params':[" APPEND(0, 0, ENTRY(a)) "]}",
                          "21{'ok':true,'data':{'term':1,'success':false}}"),
                     0);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(g.message[i].type, RAFT_REQUEST_VOTE + i);
        assert_false(g.message[i].is_success);
    }
}

static void a_tuple_has_one_outcome(void **state)
{
    forget(state);
    struct tree_message t = {json_pack("[ibi]", 4, true, 2), .is_answer = true};
    assert_true(generic_add(&g, &t)->value[SAYS_OUTCOME]);
    json_array_append(t.tree, json_false());
    assert_null(generic_add(&g, &t));
    json_decref(t.tree);
}

static void other_messages_make_no_leader(void **state)
{
    (void)state;
    assert_int_equal(TALK(ELECTION, "21{'type':'heartbeat','term':1}", "21{'term':1,'leaderId':1,'commitIndex':0}",
                          "29{'term':1,'leaderId':1,'log':[]}"),
                     0);
    assert_int_equal(g.message[2].type, RAFT_OTHER);
    assert_int_equal(g.message[3].type, RAFT_OTHER);
    assert_int_equal(g.message[4].type, RAFT_NONE);
    assert_int_equal(TALK("12{'term':3,'vote':'yes'}", "21{'ok':true}"), DOUBT_EMPTY);
}

static void a_pre_vote_needs_no_known_name(void **state)
{
    (void)state;
    TALK("12{'trial':true,'term':1,'candidateId':1}", "21" GRANT, ELECTION);
    assert_true(g.message[1].is_pre_vote);
    assert_false(g.message[3].is_pre_vote);
}

static void a_grant_needs_no_known_name(void **state)
{
    (void)state;
    assert_int_equal(TALK("12" ASK, "21{'type':'VoteReply','term':1,'aye':true}", "12" APPEND(0, 0, ""), "21" YES), 0);
    assert_true(g.message[1].is_success);
    assert_int_equal(TALK("12" ASK, "21{'type':'VoteReply','term':1,'nay':false}", "12" APPEND(0, 0, ""), "21" YES),
                     DOUBT_MEMBERS);
    assert_int_equal(g.message[1].type, RAFT_OTHER);
}

static void replies_skip_unanswered_requests(void **state)
{
    (void)state;
    const char *one = "12" APPEND(0, 0, ENTRY(a)), *two = "12" APPEND(0, 0, ENTRY(a) "," ENTRY(b));
    assert_int_equal(BURST(ELECTION, one, two, "21" YES, "21" YES), 0);
    assert_int_equal(g.message[4].pair->entries, 1);
    assert_int_equal(TALK(ELECTION, one, two, "21" YES), 0);
    assert_int_equal(g.message[4].pair->entries, 2);
    assert_int_equal(BURST(ELECTION, one, two, "21{'term':1,'success':true,'matchIndex':1}"), 0);
    assert_int_equal(g.message[4].pair->entries, 1);
    assert_int_equal(TALK(ELECTION, one, "21{'success':true}", "21{'term':1,'success':false}"), 0);
    assert_false(g.message[2].pair->is_success);
    assert_int_equal(BURST(ELECTION, one, two, "21" YES), 0);
    assert_true(g.message[4].opaque_end >= 2);
    assert_int_equal(TALK(ELECTION, one, "21{'term':1,'fine':true}"), DOUBT_REPLIES);
}

static void indexes_may_begin_at_zero(void **state)
{
    (void)state;
    assert_int_equal(TALK(ELECTION, "12" APPEND(-1, -1, ENTRY(a) "," ENTRY(b)), "21" YES,
                          "12{'term':1,'prevLogIndex':1,'prevLogTerm':1,'leaderCommit':1}",
                          "21{'term':2,'logLength':2,'lastTerm':1}"),
                     DOUBT_FROM_ZERO);
    assert_int_equal(g.message[4].index, 2);
    assert_int_equal(g.message[4].commit, 2);
    assert_int_equal(g.message[5].index, 2);
}

static void a_request_without_a_last_term_keeps_its_index(void **state)
{
    (void)state;
    TALK("12{'term':1,'lastLogIndex':1,'lastLogTerm':0}", "21" GRANT, "21{'term':2,'lastLogIndex':5,'lastLogTerm':0}");
    assert_int_equal(g.message[0].index, 0);
    assert_int_equal(g.message[2].index, 5);
    TALK("12{'term':1,'lastLogIndex':-1,'lastLogTerm':-1}", "21" GRANT,
         "21{'term':2,'lastLogIndex':4,'lastLogTerm':-1}");
    assert_int_equal(g.message[0].index, 0);
    assert_int_equal(g.message[2].index, 5);
    assert_int_equal(g.message[2].log_term, 0);
}

static void doubtful_logs_are_not_checked(void **state)
{
    (void)state;
    assert_int_equal(TALK(ELECTION, "12" APPEND(0, 0, "'1:a'"), "21" YES), DOUBT_ENTRIES);
    assert_int_equal(TALK(ELECTION, "12" APPEND(0, 0, ENTRY(a)), "21" YES, "12" APPEND(0, 0, ENTRY(b))),
                     DOUBT_CONTRADICTION);
    assert_int_equal(TALK(ELECTION, "12" APPEND(0, 0, ENTRY(a)), "21" YES, "13" APPEND(1, 1, ""), "31" YES),
                     DOUBT_HEARTBEATS);
    assert_true(g.message[4].is_bare);
}

#define FIRST "12" APPEND(0, 0, ENTRY(a)), "21" YES

static void an_unread_message_is_left_out_alone(void **state)
{
    (void)state;
    assert_int_equal(TALK(ELECTION, FIRST, "12" APPEND(1, 1, "'1:b'"), "21" YES, "12" APPEND(2, 1, ENTRY(c))), 0);
    assert_int_equal(g.opaques, 2);
    assert_int_equal(g.message[5].opaque_end, 2);
    assert_int_equal(TALK(ELECTION, FIRST, "21" YES), 0);
    assert_int_equal(g.opaques, 1);
    assert_int_equal(TALK(ELECTION, FIRST, "12" APPEND(1, 1, ENTRY(b)), "21{'term':1,'fine':true}"), 0);
    assert_int_equal(g.opaques, 1);
    assert_int_equal(TALK(ELECTION, FIRST, "12" APPEND(1, 1, ENTRY(b)), "13" APPEND(1, 1, ENTRY(c))), 0);
    assert_int_equal(g.opaques, 2);
    assert_int_equal(TALK(ELECTION, FIRST, "21{'term':1,'fine':true}"), 0);
    assert_int_equal(g.opaques, 0);
}

static void a_snapshot_may_get_the_reply_of_entries(void **state)
{
    (void)state;
    TALK(ELECTION, FIRST, "13{'term':1,'lastIncludedIndex':1,'lastIncludedTerm':1}",
         "31{'type':'appendReply','term':1,'success':true}");
    assert_int_equal(g.message[5].type, RAFT_INSTALL_SNAPSHOT_RESULT);
    assert_int_equal(g.opaques, 0);
}

static void index_zero_counts_if_heartbeats_are_filled_in(void **state)
{
    (void)state;
    const char *after_zero = "13{'term':1,'prevLogIndex':0,'prevLogTerm':0,'leaderCommit':1}";
    TALK(ELECTION, FIRST, after_zero);
    assert_true(g.message[4].is_bare);
    TALK(ELECTION, FIRST, after_zero, "12" APPEND(1, 1, ""));
    assert_false(g.message[4].is_bare);
}

static void a_refusal_may_keep_its_term(void **state)
{
    (void)state;
    TALK(ELECTION, "32{'term':2,'candidateId':3}", "23{'term':1,'voteGranted':false}");
    assert_false(g.message[1].is_disregard);
    assert_true(g.message[3].is_disregard);
}

static void doubtful_nodes_are_not_judged(void **state)
{
    (void)state;
    assert_int_equal(TALK(ELECTION, "13" APPEND(0, 0, "")), 0);
    assert_int_equal(TALK(ELECTION, "13" APPEND(0, 0, ""), "14" APPEND(0, 0, "")), DOUBT_MEMBERS);
    assert_int_equal(TALK("12" APPEND(0, 0, ""), "21" YES), DOUBT_MEMBERS);
    assert_int_equal(TALK("13" ASK, "32" ASK, "23" GRANT, "31" GRANT), DOUBT_NODES);
    assert_int_equal(TALK(ELECTION, "92" APPEND(0, 0, "")), DOUBT_NODES);
    assert_int_equal(TALK(ELECTION, "12{'shardId':2,'term':1,'candidateId':1}"), DOUBT_GROUPS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_are_found_in_envelopes),
        cmocka_unit_test(a_tuple_has_one_outcome),
        cmocka_unit_test(other_messages_make_no_leader),
        cmocka_unit_test(a_pre_vote_needs_no_known_name),
        cmocka_unit_test(a_grant_needs_no_known_name),
        cmocka_unit_test(replies_skip_unanswered_requests),
        cmocka_unit_test(indexes_may_begin_at_zero),
        cmocka_unit_test(a_request_without_a_last_term_keeps_its_index),
        cmocka_unit_test(doubtful_logs_are_not_checked),
        cmocka_unit_test(doubtful_nodes_are_not_judged),
        cmocka_unit_test(an_unread_message_is_left_out_alone),
        cmocka_unit_test(a_snapshot_may_get_the_reply_of_entries),
        cmocka_unit_test(index_zero_counts_if_heartbeats_are_filled_in),
        cmocka_unit_test(a_refusal_may_keep_its_term),
    };
    return cmocka_run_group_tests(tests, NULL, forget);
}
