/* What facts say, in each of the three lengths. */
#include <string.h>

#include "lib/check.h"
#include "protocol/fact_words.h"

static const char *in_words(const struct raft_fact *f, const char *peer, enum fact_length length)
{
    static struct sentence says;
    says = (struct sentence){0};
    fact_say(f, peer, length, &says);
    return said(&says);
}

static void a_message_in_three_lengths(void **state)
{
    const struct raft_entry entry[] = {{.index = 3, .term = 2, .type = 'c', .text = "x=A"}, {.index = 4, .term = 2}};
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES, .term = 4, .prev_index = 2, .prev_term = 2, .commit = 2};
    struct raft_fact f = {.kind = RAFT_FACT_SENT, .message = &m};
    (void)state;
    assert_string_equal(in_words(&f, "n2", FACT_LABEL), "heartbeat t4, commit 2");
    m.entry = entry;
    m.entries = 1;
    assert_string_equal(in_words(&f, "n2", FACT_LABEL), "append 3 \"x=A\" t2");
    assert_string_equal(in_words(&f, "n2", FACT_LINE),
                        "AppendEntries of term 4, 1 entry after 2 (term 2), commit 2: \"x=A\"");
    assert_string_equal(
        in_words(&f, "n2", FACT_FULL),
        "sends AppendEntries to n2 (term 4): after index 2 of term 2, \"x=A\" at index 3 (term 2), leaderCommit 2");
    m.entries = 2;
    assert_string_equal(in_words(&f, "n2", FACT_LINE),
                        "AppendEntries of term 4, 2 entries after 2 (term 2), commit 2: \"x=A\", ...");
}

static void votes_and_clients(void **state)
{
    struct raft_message m = {.type = RAFT_REQUEST_VOTE_RESULT, .term = 3, .success = true};
    struct raft_fact f = {.kind = RAFT_FACT_RECEIVED, .message = &m};
    (void)state;
    assert_string_equal(in_words(&f, "", FACT_FULL), "receives RequestVoteResult (term 3): granted");
    assert_string_equal(in_words(&f, "n1", FACT_LABEL), "vote granted t3");
    m = (struct raft_message){.type = RAFT_INSTALL_SNAPSHOT_RESULT, .term = 3, .success = true, .match = 14};
    assert_string_equal(in_words(&f, "", FACT_FULL),
                        "receives InstallSnapshotResult (term 3): accepted, has up to index 14");
    assert_string_equal(in_words(&f, "", FACT_LINE), "InstallSnapshot accepted, term 3, up to 14");
    m.match = 0; /* most protocols do not say */
    assert_string_equal(in_words(&f, "", FACT_FULL), "receives InstallSnapshotResult (term 3): accepted");
    m = (struct raft_message){.type = RAFT_REQUEST_VOTE, .term = 3, .prev_index = 7, .prev_term = 2, .pre_vote = true};
    assert_string_equal(in_words(&f, "n1", FACT_FULL),
                        "receives RequestVote (pre-vote) from n1 (term 3): its log ends at index 7 of term 2");
    m = (struct raft_message){
        .type = RAFT_CLIENT_RESULT, .name = "put", .client.key = "a \"b\"", .success = true, .match = 9};
    assert_string_equal(in_words(&f, "", FACT_LINE), "the client is told put of \"a \\\"b\\\"\", index 9");
}

/* How it is known stands in the full length alone. */
static void what_a_node_keeps(void **state)
{
    struct raft_fact f = {.kind = RAFT_FACT_VOTE, .term = 4, .written = true};
    (void)state;
    assert_string_equal(in_words(&f, "n2", FACT_FULL), "votedFor is n2 in term 4, written");
    assert_string_equal(in_words(&f, "n2", FACT_LINE), "votes for n2 in term 4");
    assert_string_equal(in_words(&f, "", FACT_LINE), "votes for nobody in term 4");
    f = (struct raft_fact){.kind = RAFT_FACT_APPEND, .loaded = true, .entry = {.index = 1, .term = 1, .type = 'm'}};
    f.entry.members = "1 2 3";
    assert_string_equal(in_words(&f, "", FACT_FULL), "appends a configuration 1 2 3 at index 1 (term 1), read back");
}

static void faults_of_nodes_and_of_the_test(void **state)
{
    struct raft_fact f = {.kind = RAFT_FACT_FAULT, .process = 3, .fault = FAULT_CUT, .text = "cut"};
    struct sentence says = {0};
    (void)state;
    assert_string_equal(in_words(&f, "n2", FACT_LINE), "is partitioned from n2");
    f.fault = FAULT_REFUSE;
    assert_string_equal(in_words(&f, "", FACT_LINE), "cannot connect");
    f = (struct raft_fact){.kind = RAFT_FACT_FAULT, .fault = FAULT_CUT, .text = "cut"};
    fact_say(&f, "n1 n2", FACT_LINE, &says);
    assert_string_equal(said(&says), "drd fault cut n1 n2");
    assert_true(sentence_names(&says, "n1") && sentence_names(&says, "n2"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_in_three_lengths),
        cmocka_unit_test(votes_and_clients),
        cmocka_unit_test(what_a_node_keeps),
        cmocka_unit_test(faults_of_nodes_and_of_the_test),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
