/* HTTP/2 made by hand: gRPC in frames of any size, and the protocols that it carries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>
#include <zlib.h>

#include "fuzz/protocol_told.h"

struct out {
    uint8_t bytes[65536];
    size_t length;
};

static void put(struct out *o, const void *bytes, size_t length)
{
    assert_true(o->length + length <= sizeof o->bytes);
    memcpy(o->bytes + o->length, bytes, length);
    o->length += length;
}

static void frame(struct out *o, uint8_t type, uint8_t flags, uint32_t stream, const void *payload, size_t length)
{
    const uint8_t head[9] = {(uint8_t)(length >> 16), (uint8_t)(length >> 8), (uint8_t)length, type, flags, 0, 0,
                             (uint8_t)(stream >> 8),  (uint8_t)stream};
    put(o, head, sizeof head);
    put(o, payload, length);
}

/* A header that is not put into the table (RFC 7541, 6.2.2). */
static void header(struct out *o, const char *name, const char *value)
{
    const uint8_t zero = 0, lengths[2] = {(uint8_t)strlen(name), (uint8_t)strlen(value)};
    put(o, &zero, 1);
    put(o, &lengths[0], 1);
    put(o, name, lengths[0]);
    put(o, &lengths[1], 1);
    put(o, value, lengths[1]);
}

/* The head of a call; in two frames if `split`. */
static void call(struct out *o, uint32_t stream, const char *path, bool split)
{
    struct out block = {.length = 0};
    header(&block, ":path", path);
    header(&block, "content-type", "application/grpc");
    size_t first = split ? 7 : block.length;
    frame(o, 1, split ? 0 : 4, stream, block.bytes, first);
    if (split)
        frame(o, 9, 4, stream, block.bytes + first, block.length - first);
}

/* A message, cut into frames of this size; 0: one. */
static void message(struct out *o, uint32_t stream, const char *bytes, size_t length, size_t piece)
{
    struct out whole = {.length = 0};
    const uint8_t head[5] = {0, 0, 0, (uint8_t)(length >> 8), (uint8_t)length};
    put(&whole, head, sizeof head);
    put(&whole, bytes, length);
    for (size_t done = 0, n; done < whole.length; done += n) {
        n = piece && piece < whole.length - done ? piece : whole.length - done;
        frame(o, 0, 0, stream, whole.bytes + done, n);
    }
}
#define MESSAGE(o, stream, bytes, piece) message(o, stream, bytes, sizeof bytes - 1, piece)

static void begin(struct out *asks, struct out *answers)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    put(asks, preface, sizeof preface - 1);
    frame(asks, 4, 0, 0, "", 0);
    frame(answers, 4, 0, 0, "\0\3\0\0\0\144", 6);
}

static struct told told_of(const struct out *asks, const struct out *answers, size_t piece)
{
    struct told t = {.term = 0};
    struct walk_listener listener = {.context = &t, .fact = told_fact};
    struct walk *w = walk_create(&listener);
    protocol_input_both(w, piece, asks->bytes, asks->length, answers->bytes, answers->length);
    walk_destroy(w);
    return t;
}

/* raftpb.Message {MsgApp, to 2, from 1, term 3, after 4 of term 3: entry 5, commit 4}, and its answer */
#define APPEND "\x08\x03\x10\x02\x18\x01\x20\x03\x28\x03\x30\x04\x3a\x07\x10\x03\x18\x05\x22\x01x\x40\x04"
#define APPENDED "\x08\x04\x10\x01\x18\x02\x20\x03\x30\x05"

/* As swarmkit sends it, and as TiKV does: deep in messages of its own, several at once. */
static void raftpb_within(void **state)
{
    (void)state;
    struct out asks = {.length = 0}, answers = {.length = 0};
    begin(&asks, &answers);
    call(&asks, 1, "/docker.swarmkit.v1.Raft/ProcessRaftMessage", false);
    MESSAGE(&asks, 1, "\x0a\x17" APPEND, 0);
    call(&asks, 3, "/tikvpb.Tikv/BatchRaft", true);
    MESSAGE(&asks, 3, "\x0a\x1b\x08\x07\x22\x17" APPEND "\x0a\x0e\x08\x07\x22\x0a" APPENDED, 3);
    struct told t = told_of(&asks, &answers, 0);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES], 2);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES_RESULT], 1);
    assert_int_equal(t.match, 5);
    assert_true(t.digest[5] != 0);
    assert_true(t.fingerprint == told_of(&asks, &answers, 1).fingerprint);
}

static void a_compressed_message_is_read(void **state)
{
    (void)state;
    static const uint8_t plain[] = "\x0a\x17" APPEND;
    uint8_t packed[128] = {1};
    uLongf length = sizeof packed - 5;
    assert_int_equal(compress(packed + 5, &length, plain, sizeof plain - 1), Z_OK);
    packed[4] = (uint8_t)length;

    struct out asks = {.length = 0};
    struct out answers = {.length = 0};
    begin(&asks, &answers);
    call(&asks, 1, "/docker.swarmkit.v1.Raft/ProcessRaftMessage", false);
    frame(&asks, 0, 0, 1, packed, 5 + length);
    MESSAGE(&asks, 1, "\x0a\x17" APPEND, 0);
    assert_int_equal(told_of(&asks, &answers, 0).types[RAFT_APPEND_ENTRIES], 2);
    assert_int_equal(told_of(&asks, &answers, 1).types[RAFT_APPEND_ENTRIES], 2);
}

/* Jille/raft-grpc-transport: two requests of a pipeline, answered in their order. */
static void hashicorp(void **state)
{
    static const char first[] = "\x0a\x12\x08\x03\x12\x02n1\x1a\x0a"
                                "10.0.0.1:1\x10\x02\x1a\x0a"
                                "10.0.0.1:1\x20\x01\x28\x01"
                                "\x32\x07\x08\x02\x10\x02\x22\x01x\x38\x01";
    static const char second[] = "\x10\x02\x1a\x0a"
                                 "10.0.0.1:1\x20\x02\x28\x02\x32\x07\x08\x03\x10\x02\x22\x01y\x38\x02";
    static const char yes[] = "\x0a\x12\x08\x03\x12\x02n2\x1a\x0a"
                              "10.0.0.2:1\x10\x02\x18\x01\x20\x01";
    (void)state;
    struct out asks = {.length = 0}, answers = {.length = 0};
    begin(&asks, &answers);
    call(&asks, 1, "/RaftTransport/AppendEntriesPipeline", false);
    MESSAGE(&asks, 1, first, 0);
    MESSAGE(&asks, 1, second, 0);
    call(&answers, 1, "", false);
    MESSAGE(&answers, 1, yes, 0);
    struct told one = told_of(&asks, &answers, 0);
    assert_int_equal(one.match, 2);
    MESSAGE(&answers, 1, yes, 4);
    struct told both = told_of(&asks, &answers, 0);
    assert_int_equal(both.types[RAFT_APPEND_ENTRIES], 2);
    assert_int_equal(both.match, 3);
    assert_string_equal(both.node, "10.0.0.1:1");
    assert_string_equal(both.from, "10.0.0.2:1");
}

/* seaweedfs/raft: the first leader leads in term 0, which is told as term 1. */
static void goraft(void **state)
{
    (void)state;
    struct out asks = {.length = 0}, answers = {.length = 0};
    begin(&asks, &answers);
    call(&asks, 1, "/protobuf.Raft/OnSendAppendEntriesRequest", false);
    MESSAGE(&asks, 1, "\x10\x01\x20\x01\x2a\x05m:8.1\x32\x08\x08\x02\x1a\x01j\x22\x01x", 0);
    call(&answers, 1, "", false);
    MESSAGE(&answers, 1, "\x10\x02\x18\x01\x20\x01", 0);
    struct told t = told_of(&asks, &answers, 0);
    assert_string_equal(t.node, "m:1");
    assert_string_equal(t.to, "m:1");
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES], 1);
    assert_int_equal(t.term, 1);
    assert_int_equal(t.match, 2);
    assert_string_equal(t.first.text, "x");
    /* numbers alone: as if it were raftpb */
    MESSAGE(&answers, 1, "\x08\x04\x10\x02\x18\x01\x20\x01", 0);
    assert_int_equal(told_of(&asks, &answers, 0).types[RAFT_APPEND_ENTRIES_RESULT], 2);
}

/* What an etcd member is asked and says: a write, a read of one key, and a read that may be old. */
static void etcd_clients(void **state)
{
    (void)state;
    struct out asks = {.length = 0}, answers = {.length = 0};
    begin(&asks, &answers);
    call(&asks, 1, "/etcdserverpb.KV/Put", false);
    MESSAGE(&asks, 1, "\x0a\x01k\x12\x01v", 0);
    call(&asks, 3, "/etcdserverpb.KV/Range", false);
    MESSAGE(&asks, 3, "\x0a\x01k", 0);
    call(&asks, 5, "/etcdserverpb.KV/Range", false);
    MESSAGE(&asks, 5, "\x0a\x01k\x38\x01", 0);
    call(&asks, 7, "/etcdserverpb.KV/Txn", false);
    MESSAGE(&asks, 7, "\x12\x08\x12\x06\x0a\x01k\x12\x01w\x12\x07\x12\x05\x0a\x01l\x12\x00", 0);
    for (uint32_t stream = 1; stream <= 7; stream += 2) {
        call(&answers, stream, "", false);
        MESSAGE(&answers, stream, "\x0a\x02\x18\x02\x12\x06\x0a\x01k\x2a\x01v", 0);
        frame(&answers, 1, 5, stream, "", 0);
    }
    struct told t = told_of(&asks, &answers, 0);
    assert_int_equal(t.types[RAFT_CLIENT_REQUEST], 4); /* the transaction writes two keys */
    assert_int_equal(t.types[RAFT_CLIENT_RESULT], 4);
    /* The calls share a connection, and each result belongs to the request of its own stream. */
    for (int request = 0; request < 4; request++)
        for (int result = 0; result < 4; result++)
            assert_int_equal(!strcmp(t.client[request].request, t.client[4 + result].request), request == result);
}

/* One call to etcd's key-value service, as its server sees it. */
#define KV_CALL(method, request, response) kv_call(method, request, sizeof request - 1, response, sizeof response - 1)

static struct told kv_call(const char *path, const char *request, size_t request_length, const char *response,
                           size_t response_length)
{
    struct out asks = {.length = 0}, answers = {.length = 0};
    begin(&asks, &answers);
    call(&asks, 1, path, false);
    message(&asks, 1, request, request_length, 0);
    call(&answers, 1, "", false);
    message(&answers, 1, response, response_length, 0);
    return told_of(&asks, &answers, 0);
}

#define KV "/etcdserverpb.KV/"
#define AT_7 "\x0a\x02\x18\x07" /* the header of a response: revision 7 */

static void etcd_operations(void **state)
{
    (void)state;
    struct told t = KV_CALL(KV "Put", "\x0a\x01k\x12\x01v\x30\x01", AT_7); /* ignore_lease */
    assert_true(t.client[0].kind == CLIENT_PUT && t.client[0].may_expire && !strcmp(t.client[0].text, "v"));
    assert_int_equal(t.client[1].revision, 7);
    t = KV_CALL(KV "Put", "\x0a\x01k\x28\x01", AT_7); /* ignore_value */
    assert_true(t.client[0].value == CLIENT_VALUE_UNKNOWN && !t.client[0].may_expire);

    t = KV_CALL(KV "Range", "\x0a\x01k", AT_7 "\x12\x05\x0a\x01k\x18\x05"); /* an empty value */
    assert_true(t.client[1].value && t.client[1].value != CLIENT_VALUE_ABSENT && t.client[1].modified == 5);
    assert_true(KV_CALL(KV "Range", "\x0a\x01k", AT_7).client[1].value == CLIENT_VALUE_ABSENT);

    assert_int_equal(KV_CALL(KV "DeleteRange", "\x0a\x01k", AT_7 "\x10\x01").client[1].outcome, CLIENT_DONE);
    assert_int_equal(KV_CALL(KV "DeleteRange", "\x0a\x01k", AT_7).client[1].outcome, CLIENT_UNCHANGED);
    assert_int_equal(KV_CALL(KV "DeleteRange", "\x0a\x01k\x12\x01l", AT_7).client[0].kind, CLIENT_DELETE_RANGE);
}

#define IF_REVISION_5 "\x0a\x07\x10\x02\x1a\x01k\x30\x05"
#define IF_VALUE_V "\x0a\x08\x10\x03\x1a\x01k\x3a\x01v"
#define THEN_PUT "\x12\x08\x12\x06\x0a\x01k\x12\x01w"
#define ELSE_GET "\x1a\x05\x0a\x03\x0a\x01k"

static void etcd_transactions(void **state)
{
    (void)state;
    struct told t = KV_CALL(KV "Txn", IF_REVISION_5 THEN_PUT ELSE_GET, AT_7 "\x10\x01");
    assert_true(t.client[0].expected_revision == 5 && t.client[1].kind == CLIENT_GET);
    assert_true(t.client[2].outcome == CLIENT_DONE && t.client[3].outcome == CLIENT_REJECTED);

    t = KV_CALL(KV "Txn", IF_VALUE_V THEN_PUT ELSE_GET, AT_7 "\x1a\x0a\x0a\x08\x12\x06\x0a\x01k\x2a\x01x");
    assert_string_equal(t.client[0].expected_text, "v");
    assert_int_equal(t.client[2].outcome, CLIENT_UNCHANGED);
    assert_string_equal(t.client[3].text, "x");

    /* It is not known which of two comparisons was false. */
    assert_int_equal(KV_CALL(KV "Txn", IF_VALUE_V IF_REVISION_5 THEN_PUT, AT_7).client[1].outcome, CLIENT_REJECTED);
    /* Version 0 means that the key does not exist. */
    assert_true(KV_CALL(KV "Txn", "\x0a\x03\x1a\x01k" THEN_PUT, AT_7).client[0].expected == CLIENT_VALUE_ABSENT);
}

static void hostile(void **state)
{
    (void)state;
    struct out asks = {.length = 0}, answers = {.length = 0};
    begin(&asks, &answers);
    call(&asks, 1, "/RaftTransport/AppendEntries", false);
    const uint8_t endless[] = {0, 0xff, 0xff, 0xff, 0xff, 1, 2, 3}; /* a message of four gigabytes is passed over */
    frame(&asks, 0, 0, 1, endless, sizeof endless);
    for (int i = 0; i < 5; i++)
        frame(&asks, 0, 8, 1, "\x05 more", 6); /* padding */
    frame(&asks, 0, 8, 1, "\xff", 1);          /* and more of it than there is */
    call(&asks, 3, "/RaftTransport/TimeoutNow", false);
    MESSAGE(&asks, 3, "", 0);
    assert_int_equal(told_of(&asks, &answers, 0).kinds[RAFT_FACT_SENT], 0);
    asks.length = answers.length = 0;
    begin(&asks, &answers);
    frame(&asks, 1, 4, 1, "\xff\xff\xff\xff\xff", 5); /* no headers */
    assert_int_equal(told_of(&asks, &answers, 0).kinds[RAFT_FACT_SENT], 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(raftpb_within),   cmocka_unit_test(hashicorp),
        cmocka_unit_test(goraft),          cmocka_unit_test(etcd_clients),
        cmocka_unit_test(etcd_operations), cmocka_unit_test(etcd_transactions),
        cmocka_unit_test(hostile),         cmocka_unit_test(a_compressed_message_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
