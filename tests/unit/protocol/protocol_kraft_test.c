/* KRaft: bytes that three controllers of Kafka 4.4.0 sent and wrote. */
#include "lib/check.h"

#include "fuzz/protocol_told.h"
#include "protocol/adapters/kraft.h"

#define HOME "/d/" KRAFT_DIRECTORY "/"
#define SEGMENT HOME "00000000000000000000.log"

static void a_fetch_is_a_result_and_its_response_has_the_entries(void **state)
{
    (void)state;
    const struct told t = run("kraft/4.4.0_fetch", 0);
    assert_string_equal(t.node, "2");
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES], 11);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES_RESULT], 10); /* The first Fetch only claims an empty log. */
    assert_int_equal(t.match, 17);
    assert_int_equal(t.commit, 17);
    assert_int_equal(t.first.index, 4);
    assert_string_equal(t.first.text, "BeginTransaction");
    same_in_pieces("kraft/4.4.0_fetch");

    const struct told written = run("kraft/4.4.0_segment", 0);
    assert_memory_equal(t.digest + 1, written.digest + 1, 17 * sizeof *t.digest);
    assert_true(t.digest[13] != t.digest[16]); /* two no-ops */
    assert_string_equal(written.configuration, "1 2 3");
}

static void a_leader_is_elected_and_resigns(void **state)
{
    (void)state;
    const struct told t = run("kraft/4.4.0_leader", 0);
    assert_int_equal(t.types[RAFT_REQUEST_VOTE], 2);
    assert_int_equal(t.votes_refused, 1); /* the pre-vote */
    assert_int_equal(t.votes_granted, 1);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES], 1);
    assert_int_equal(t.types[RAFT_TIMEOUT_NOW], 1);
    assert_int_equal(t.term, 5);
    same_in_pieces("kraft/4.4.0_leader");
}

static void the_fetch_after_a_snapshot_acknowledges_it(void **state)
{
    (void)state;
    const struct told t = run("kraft/4.4.0_snapshot", 0);
    assert_int_equal(t.install.prev_index, 59);
    assert_int_equal(t.install.prev_term, 1);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES_RESULT], 2);
}

/* The facts that a test looks at more closely. */
struct seen {
    struct told told;
    struct raft_message diverging;
    uint64_t truncated;
};

static void fact_see(void *context, const struct raft_fact *fact)
{
    struct seen *s = context;
    told_fact(&s->told, fact);
    if (fact->message && fact->message->diverges)
        s->diverging = *fact->message;
    if (fact->kind == RAFT_FACT_TRUNCATE)
        s->truncated = fact->index;
}

static struct walk *walk_through(const char *name, struct seen *s)
{
    *s = (struct seen){0};
    struct walk *w = walk_create(&(struct walk_listener){.context = s, .fact = fact_see});
    size_t size;
    uint8_t *data = corpus(name, &size);
    protocol_input_feed(w, data, size);
    free(data);
    return w;
}

static void a_diverging_log_acknowledges_nothing(void **state)
{
    (void)state;
    struct seen s;
    walk_destroy(walk_through("kraft/4.4.0_diverging", &s));
    assert_int_equal(s.diverging.term, 4);
    assert_int_equal(s.diverging.prev_term, 2);
    assert_int_equal(s.diverging.match, 131);
    assert_int_equal(s.told.types[RAFT_APPEND_ENTRIES_RESULT], 1);
    assert_int_equal(s.told.match, 160);
}

static void a_version_with_an_unknown_layout_is_not_read(void **state)
{
    (void)state;
    size_t size;
    uint8_t *data = corpus("kraft/4.4.0_fetch", &size);
    uint8_t *fetch = data + 6 + 4 + be32(data + 6); /* after ApiVersions */
    assert_int_equal(fetch[7], 18);
    fetch[7] = 19;

    struct told t = {0};
    struct walk *w = walk_create(&(struct walk_listener){.context = &t, .fact = told_fact});
    protocol_input_feed(w, data, size);
    assert_int_equal(t.types[RAFT_APPEND_ENTRIES] + t.types[RAFT_APPEND_ENTRIES_RESULT], 0);
    walk_destroy(w);
    free(data);
}

static void a_log_is_truncated_by_its_size_or_by_deleting_a_segment(void **state)
{
    (void)state;
    const struct flow_at at = {.process = 1};
    size_t size, first_batch = 0;
    uint8_t *data = corpus("kraft/4.4.0_segment", &size);
    assert_int_equal(kraft_batch_check(data + 14, size - 14, &first_batch), STORED_SOUND);
    free(data);

    struct seen s;
    struct walk *w = walk_through("kraft/4.4.0_segment", &s);
    walk_test_resized(w, SEGMENT, 1 << 20, &at);
    assert_int_equal(s.told.kinds[RAFT_FACT_TRUNCATE], 0);
    walk_test_resized(w, SEGMENT, first_batch, &at);
    assert_int_equal(s.truncated, 3);
    walk_destroy(w);

    w = walk_through("kraft/4.4.0_segment", &s);
    walk_test_renamed(w, HOME "part", HOME "00000000000000000020-0000000002.checkpoint", &at);
    assert_int_equal(s.told.snapshot.index, 20);
    assert_int_equal(s.told.snapshot.term, 2);
    walk_test_renamed(w, SEGMENT, SEGMENT ".deleted", &at);
    assert_int_equal(s.truncated, 20);
    walk_destroy(w);

    w = walk_through("kraft/4.4.0_segment", &s);
    walk_test_renamed(w, HOME "part", HOME "00000000000000000900-0000000002.checkpoint", &at);
    walk_test_renamed(w, SEGMENT, SEGMENT ".deleted", &at);
    assert_int_equal(s.told.kinds[RAFT_FACT_TRUNCATE], 0);
    walk_destroy(w);
}

static void small_files_are_read_as_people_save_them(void **state)
{
    (void)state;
    const struct told t = run("kraft/4.4.0_quorum_state", 0);
    assert_int_equal(t.term, 4);
    assert_int_equal(t.kinds[RAFT_FACT_VOTE], 0);
    assert_string_equal(t.configuration, "1 2 3");

    static const char text[] = "\xef\xbb\xbfnode.id = 7 \r\n#node.id=8\r\n  cluster.id:abc\r\nnode.ids=9";
    struct kraft_identity identity;
    assert_true(kraft_identity_parse((const uint8_t *)text, strlen(text), &identity));
    assert_string_equal(identity.node, "7");
    assert_string_equal(identity.cluster, "abc");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fetch_is_a_result_and_its_response_has_the_entries),
        cmocka_unit_test(a_leader_is_elected_and_resigns),
        cmocka_unit_test(the_fetch_after_a_snapshot_acknowledges_it),
        cmocka_unit_test(a_diverging_log_acknowledges_nothing),
        cmocka_unit_test(a_version_with_an_unknown_layout_is_not_read),
        cmocka_unit_test(a_log_is_truncated_by_its_size_or_by_deleting_a_segment),
        cmocka_unit_test(small_files_are_read_as_people_save_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
