/* Bytes of versions that Debian 12 lacks: cowsql/raft 0.22, dqlite 1.18, PySyncObj 0.3.14, ovsdb-server 3.5, NuRaft,
 * etcd 3.6 and 3.7. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>
#include <zlib.h>

#include "fuzz/protocol_told.h"
#include "protocol/adapters/etcd.h"

/* Both directions of a connection, from two files. */
static struct told both(const char *sent, const char *received)
{
    struct told t = {.term = 0};
    struct walk_listener listener = {.context = &t, .fact = told_fact};
    struct walk *w = walk_create(&listener);
    size_t size[2];
    uint8_t *data[2] = {corpus(sent, &size[0]), corpus(received, &size[1])};
    protocol_input_both(w, 0, data[0] + 2, size[0] - 2, data[1] + 2, size[1] - 2);
    walk_destroy(w);
    free(data[0]);
    free(data[1]);
    return t;
}

/* Its preambles have a version, and its answers more fields. */
static void cowsql(void **state)
{
    (void)state;
    struct told leader = run("libraft/cowsql_0.22.1_leader", 0), follower = run("libraft/cowsql_0.22.1_follower", 0);
    assert_string_equal(leader.node, "2");
    assert_true(leader.types[RAFT_APPEND_ENTRIES] > 50);
    assert_true(leader.types[RAFT_REQUEST_VOTE] + leader.types[RAFT_REQUEST_VOTE_RESULT] > 0);
    assert_string_equal(follower.node, "1");
    assert_true(follower.types[RAFT_APPEND_ENTRIES_RESULT] > 50);
    assert_true(follower.votes_granted > 0);
    assert_true(follower.match >= 31);
    same_in_pieces("libraft/cowsql_0.22.1_leader");
    same_in_pieces("libraft/cowsql_0.22.1_follower");
}

static void dqlite(void **state)
{
    (void)state;
    struct told leader = run("libraft/dqlite_1.18.1_leader", 0), candidate = run("libraft/dqlite_1.18.1_candidate", 0);
    assert_string_equal(leader.node, "3297041220608546238");
    assert_true(leader.digest[8] && leader.first.type == 'c');
    assert_string_equal(candidate.node, "618728557973515991");
    assert_int_equal(candidate.types[RAFT_REQUEST_VOTE], 1);
    assert_int_equal(candidate.match, 16);
    same_in_pieces("libraft/dqlite_1.18.1_candidate");
}

/* A success names the index behind the last entry. */
static void pysyncobj(void **state)
{
    (void)state;
    struct told t = both("pysyncobj/0.3.14_leader", "pysyncobj/0.3.14_follower");
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES], 34);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES_RESULT], 50);
    assert_int_equal(t.votes_granted, 1);
    assert_int_equal(t.match, 5);
    assert_true(t.digest[2] != 0);
}

static void ovsdb(void **state)
{
    (void)state;
    struct told candidate = run("ovsdb/3.5.0_candidate", 0), voter = run("ovsdb/3.5.0_voter", 0);
    assert_int_equal(candidate.types[RAFT_REQUEST_VOTE], 2); /* one of them asks whether it would be granted */
    assert_int_equal(candidate.term, 2);
    assert_int_equal(voter.votes_granted, 2);
    assert_int_equal(voter.types[RAFT_APPEND_ENTRIES_RESULT], 17);
}

/* The answer that begins its streams names a type: older versions of Go's library see to that. */
static void etcd_3_2(void **state)
{
    (void)state;
    struct told t = run("etcd/stream_3.2.21", 0);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES], 62);
    assert_true(t.last == 0 && t.commit > 4);
    same_in_pieces("etcd/stream_3.2.21");
}

static void nuraft(void **state)
{
    (void)state;
    struct told append = both("nuraft/append-requests", "nuraft/append-answers");
    assert_string_equal(append.node, "1");
    assert_string_equal(append.to, "1");
    assert_int_equal(append.types[RAFT_APPEND_ENTRIES], 51);
    assert_true(append.types[RAFT_APPEND_ENTRIES_RESULT] > 70);
    assert_int_equal(append.match, 6);
    struct told election = both("nuraft/election-requests", "nuraft/election-answers");
    assert_int_equal(election.types[RAFT_REQUEST_VOTE], 2);
    assert_int_equal(election.votes_granted, 2);
    assert_int_equal(election.match, 9);
    assert_int_equal(election.term, 2);
    same_in_pieces("nuraft/append-requests");
    same_in_pieces("nuraft/election-answers");
}

/* A join request from server 1 to server 2 with the configuration "1", as with the option crc_on_entire_message_. */
static struct told nuraft_join(size_t piece, bool is_damaged)
{
    enum { HEAD = 54, ENTRY = HEAD + 13, CONFIGURATION = 25 + 15, SUM = HEAD - 8 };
    uint8_t m[ENTRY + CONFIGURATION] = {
        [1] = 12,
        [2] = 1,
        [6] = 2,
        [10] = 1,
        [SUM - 4] = sizeof m - HEAD,
        [HEAD - 4] = 8,
        [HEAD] = 1,
        [HEAD + 8] = 2,
        [HEAD + 9] = CONFIGURATION,
        [ENTRY] = 1,
        [ENTRY + 21] = 1,
        [ENTRY + 25] = 1,
    };
    uint32_t sum = (uint32_t)crc32(crc32(0, m, SUM), m + HEAD, sizeof m - HEAD);
    for (int i = 0; i < 4; i++)
        m[SUM + i] = (uint8_t)(sum >> 8 * i);
    m[sizeof m - 1] ^= is_damaged;

    struct told t = {.term = 0};
    struct walk_listener listener = {.context = &t, .fact = told_fact};
    struct walk *w = walk_create(&listener);
    protocol_input_wire(w, FLOW_SENT, piece, m, sizeof m);
    walk_destroy(w);
    return t;
}

static void nuraft_join_request(void **state)
{
    (void)state;
    for (size_t piece = 0; piece < 2; piece++) {
        assert_string_equal(nuraft_join(piece, false).configuration, "1");
        assert_int_equal(nuraft_join(piece, true).kinds[RAFT_FACT_SENT], 0);
    }
}

/* One message of each kind, as the Raft libraries 3.6.0 and 3.7.0 write them. */
static const struct {
    const char *version, *name, *bytes;
} messages[] = {
    {"3.6", "MsgPreVote", "081110a2441891222001280130034000500058006800"},
    {"3.6", "MsgPreVoteResp", "081210912218a2442001280030004000500058006800"},
    {"3.6", "MsgVote", "080510a2441891222001280130034000500058006800"},
    {"3.6", "MsgVoteResp", "080610912218a2442001280030004000500058006800"},
    {"3.6", "MsgApp", "080310a2441891222001280130033a060800100118044003500058006800"},
    {"3.6", "MsgAppResp", "080410912218a2442001280030044000500058006800"},
    {"3.6", "MsgApp", "080310a2441891222001280130044004500058006800"},
    {"3.6", "MsgHeartbeat", "080810a2441891222001280030004004500058006800"},
    {"3.6", "MsgHeartbeatResp", "080910912218a2442001280030004000500058006800"},
    {"3.6", "MsgTimeoutNow", "080e10a2441891222001280030004000500058006800"},
    {"3.6", "MsgSnap", "08071002180120022800300040004a1312110a0b08912208a24408b366280010091802500058006800"},
    {"3.7", "MsgPreVote", "081110a244189122200128013003"},
    {"3.7", "MsgPreVoteResp", "081210912218a2442001"},
    {"3.7", "MsgVote", "080510a244189122200128013003"},
    {"3.7", "MsgVoteResp", "080610912218a2442001"},
    {"3.7", "MsgApp", "080310a2441891222001280130033a04100118044003"},
    {"3.7", "MsgAppResp", "080410912218a24420013004"},
    {"3.7", "MsgApp", "080310a2441891222001280130044004"},
    {"3.7", "MsgHeartbeat", "080810a24418912220014004"},
    {"3.7", "MsgHeartbeatResp", "080910912218a2442001"},
};

static size_t from_hex(const char *text, uint8_t *out)
{
    size_t n = 0;
    for (unsigned byte; sscanf(text + 2 * n, "%2x", &byte) == 1; n++)
        out[n] = (uint8_t)byte;
    return n;
}

static void etcd_read_index(void **state)
{
    (void)state;
    static const char *const hex[] = {
        "080f10912218a2443a0422020102",         /* MsgReadIndex */
        "081010a244189122200130073a0422020102", /* its answer: index 7 */
        "080f10912218a2443a0422020103",         /* another request */
    };
    struct raft_message m[3] = {0};
    for (size_t i = 0; i < 3; i++) {
        uint8_t bytes[128];
        size_t length = from_hex(hex[i], bytes);
        assert_true(etcd_message(&m[i], bytes, length));
    }
    assert_true(m[0].round && m[0].round == m[1].round && m[0].round != m[2].round);
    assert_true(m[0].match == 0 && m[1].match == 7);
}

static void etcd_messages(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof messages / sizeof *messages; i++) {
        uint8_t bytes[128];
        struct raft_message m = {0};
        size_t length = from_hex(messages[i].bytes, bytes);
        assert_true(etcd_message(&m, bytes, length));
        assert_string_equal(m.name, messages[i].name);
        assert_true(*m.from && *m.to && m.term);
        if (m.type == RAFT_REQUEST_VOTE)
            assert_true(m.prev_index == 3 && m.prev_term == 1);
        if (m.type == RAFT_REQUEST_VOTE_RESULT)
            assert_true(m.success);
        if (m.type == RAFT_APPEND_ENTRIES_RESULT)
            assert_true(m.success && m.match == 4);
        if (m.entries && m.type == RAFT_APPEND_ENTRIES)
            assert_true(m.entry->index == 4 && m.entry->term == 1 && m.entry->type == 'n');
        if (m.type == RAFT_INSTALL_SNAPSHOT)
            assert_string_equal(m.entry->members, "1111 2222 3333");
        message_entries_free(&m);
    }
}

/* The same, as members that have no stream yet send them. */
static void etcd_posts(void **state)
{
    (void)state;
    struct told t = run("etcd/posts_3.6_3.7", 0);
    assert_int_equal(t.kinds[RAFT_FACT_SENT], sizeof messages / sizeof *messages);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES], 6); /* two of them heartbeats */
    assert_int_equal(t.votes_granted, 4);
    same_in_pieces("etcd/posts_3.6_3.7");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cowsql),          cmocka_unit_test(dqlite),
        cmocka_unit_test(pysyncobj),       cmocka_unit_test(ovsdb),
        cmocka_unit_test(nuraft),          cmocka_unit_test(etcd_messages),
        cmocka_unit_test(etcd_read_index), cmocka_unit_test(etcd_posts),
        cmocka_unit_test(etcd_3_2),        cmocka_unit_test(nuraft_join_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
