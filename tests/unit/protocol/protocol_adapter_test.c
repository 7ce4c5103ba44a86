/* The adapters on bytes that real clusters sent and wrote (tests/fuzz/corpus). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "fuzz/protocol_told.h"

static void ovsdb_wire(void **state)
{
    (void)state;
    struct told leader = run("ovsdb/leader_sent", 0), follower = run("ovsdb/leader_received", 0);
    assert_int_equal(leader.kinds[RAFT_FACT_NODE], 1);
    assert_int_equal(strlen(leader.node), 36);
    assert_true(leader.types[RAFT_APPEND_ENTRIES] >= 15);
    assert_true(leader.first.index > 0);
    assert_int_equal(leader.first.type, 'c');
    assert_non_null(strstr(leader.first.text, "kv k="));
    assert_true(leader.commit > 0);
    assert_int_equal(follower.kinds[RAFT_FACT_NODE], 0); /* only what a node sends names it */
    assert_string_equal(follower.to, leader.node);
    assert_true(follower.types[RAFT_APPEND_ENTRIES_RESULT] >= 15);
    assert_true(follower.match > leader.first.index);
    assert_true(follower.types[RAFT_OTHER] > 0); /* execute_command_request of transactions at the follower */
}

static void ovsdb_election(void **state)
{
    (void)state;
    struct told t = run("ovsdb/election_sent", 0), replies = run("ovsdb/election_received", 0);
    assert_true(t.term >= 2);
    assert_int_equal(t.types[RAFT_REQUEST_VOTE], 1);
    assert_int_equal(t.types[RAFT_TIMEOUT_NOW], 1);
    assert_int_equal(replies.types[RAFT_REQUEST_VOTE_RESULT], 1);
    assert_int_equal(replies.votes_granted, 1);
    assert_string_equal(replies.to, t.node);
}

/* Entries have the same digest on the wire and on another node's disk, where the keys stand in another order. */
static void ovsdb_log(void **state)
{
    (void)state;
    struct told wire = run("ovsdb/leader_sent", 0), disk = run("ovsdb/log", 0);
    unsigned equal = 0;
    assert_true(disk.kinds[RAFT_FACT_APPEND] > 10);
    assert_true(disk.kinds[RAFT_FACT_TERM] > 0);
    assert_true(disk.kinds[RAFT_FACT_COMMIT] > 0);
    char first[40], second[40], third[40], more;
    assert_int_equal(sscanf(disk.configuration, "%39s %39s %39s %c", first, second, third, &more), 3);
    assert_true(strlen(first) == 36 && strcmp(first, second) < 0 && strcmp(second, third) < 0); /* ids, in one order */
    assert_int_equal(disk.durable, disk.kinds[RAFT_FACT_APPEND] + disk.kinds[RAFT_FACT_TERM] + disk.kinds[RAFT_FACT_COMMIT] +
                                   disk.kinds[RAFT_FACT_VOTE] + disk.kinds[RAFT_FACT_NODE] + disk.kinds[RAFT_FACT_SNAPSHOT] +
                                   disk.kinds[RAFT_FACT_CONFIGURATION]);
    for (int i = 0; i < ENTRIES; i++) {
        if (!wire.digest[i] || !disk.digest[i])
            continue;
        assert_true(wire.digest[i] == disk.digest[i]);
        equal++;
    }
    assert_true(equal > 10);
    for (int i = 1; i < ENTRIES; i++)
        assert_true(!wire.digest[i] || wire.digest[i] != wire.digest[i - 1]);
}

static void ovsdb_pieces(void **state)
{
    (void)state;
    same_in_pieces("ovsdb/leader_sent");
    same_in_pieces("ovsdb/rejoin_received");
    same_in_pieces("ovsdb/log");
}

static void libraft_wire(void **state)
{
    (void)state;
    struct told leader = run("libraft/leader_sent", 0), results = run("libraft/results_sent", 0);
    assert_string_equal(leader.node, "3");
    assert_string_equal(leader.from, "3");
    assert_true(leader.types[RAFT_APPEND_ENTRIES] > 50);
    assert_true(leader.types[RAFT_REQUEST_VOTE] > 0);
    assert_int_equal(leader.first.index, 2);
    assert_int_equal(leader.first.term, 2);
    assert_string_equal(results.node, "2");
    assert_true(results.types[RAFT_APPEND_ENTRIES_RESULT] > 10);
    assert_true(results.votes_granted > 0);
    assert_true(results.match >= 2);
}

static void pre_vote_note(void *is_pre_vote, const struct raft_fact *f)
{
    if (f->message)
        *(bool *)is_pre_vote = f->message->pre_vote;
}

/* Early versions send a reply of two words, without flags. */
static void libraft_pre_vote_without_flag(void **state)
{
    static const struct {
        uint64_t flags, reply_term;
        bool is_pre_vote;
    } rows[] = {{2, 1, true}, {0, 1, true}, {0, 2, false}};
    bool is_pre_vote = false;
    struct walk_listener listener = {.context = &is_pre_vote, .fact = pre_vote_note};
    struct walk *w = walk_create(&listener);
    struct way *in = walk_test_way(w, FLOW_RECEIVED), *out = walk_test_way(w, FLOW_SENT);
    const struct flow_at at = {.process = 1};
    const uint64_t hello[] = {1, 7, 8, 'a'};
    (void)state;
    walk_way_bytes(w, in, (const uint8_t *)hello, sizeof hello, &at);
    walk_way_bytes(w, out, (const uint8_t *)hello, sizeof hello, &at);
    *in->sender = 0; /* `out` has no address, so neither direction names the peer. */
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const uint64_t request[] = {3, 40, 2, 7, 1, 1, rows[i].flags}, reply[] = {4, 16, rows[i].reply_term, 1};
        walk_way_bytes(w, in, (const uint8_t *)request, sizeof request, &at);
        is_pre_vote = !rows[i].is_pre_vote;
        walk_way_bytes(w, out, (const uint8_t *)reply, sizeof reply, &at);
        assert_int_equal(is_pre_vote, rows[i].is_pre_vote);
    }
    walk_test_way_free(in);
    walk_test_way_free(out);
    walk_destroy(w);
}

static void success_note(void *is_success, const struct raft_fact *fact)
{
    if (fact->message && fact->message->type == RAFT_APPEND_ENTRIES_RESULT)
        *(int *)is_success = fact->message->success;
}

/* None of these replies names a rejected index. */
static void libraft_refusal_after_index_zero(void **state)
{
    static const struct {
        uint64_t term, previous, reply_term;
        int is_success;
    } rows[] = {{2, 0, 2, true}, {2, 0, 5, false}, {3, 4, 5, true}, {5, 0, 5, true}};
    int is_success;
    struct walk *w = walk_create(&(struct walk_listener){.context = &is_success, .fact = success_note});
    struct way *in = walk_test_way(w, FLOW_RECEIVED), *out = walk_test_way(w, FLOW_SENT);
    const struct flow_at at = {.process = 1};
    const uint64_t hello[] = {1, 7, 8, 'a'};
    (void)state;
    walk_way_bytes(w, in, (const uint8_t *)hello, sizeof hello, &at);
    walk_way_bytes(w, out, (const uint8_t *)hello, sizeof hello, &at);
    *in->sender = 0;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const uint64_t request[] = {1, 40, rows[i].term, rows[i].previous, 0, 0, 0};
        const uint64_t reply[] = {2, 24, rows[i].reply_term, 0, 4};
        is_success = -1;
        walk_way_bytes(w, in, (const uint8_t *)request, sizeof request, &at);
        walk_way_bytes(w, out, (const uint8_t *)reply, sizeof reply, &at);
        assert_int_equal(is_success, rows[i].is_success);
    }
    walk_test_way_free(in);
    walk_test_way_free(out);
    walk_destroy(w);
}

static void libraft_snapshot(void **state)
{
    (void)state;
    struct told t = run("libraft/snapshot_sent", 0);
    assert_int_equal(t.types[RAFT_INSTALL_SNAPSHOT], 1);
    assert_int_equal(t.install.prev_index, 601);
    assert_int_equal(t.install.prev_term, 2);
    assert_string_equal(t.members, "1 2 3");
    assert_true(t.types[RAFT_APPEND_ENTRIES] > 0);
}

/* The segment was written by node 1 in blocks that overlap; the wire is what leader 3 sent to node 2. */
static void libraft_segment(void **state)
{
    (void)state;
    struct told wire = run("libraft/leader_sent", 0);
    struct told disk = {.term = 0};
    struct walk_listener listener = {.context = &disk, .fact = told_fact};
    struct walk *w = walk_create(&listener);
    size_t size;
    uint8_t *closed = corpus("libraft/closed_segment", &size);
    struct flow_at at = {.process = 1};
    protocol_input_feed(w, closed, size);
    walk_test_renamed(w, "/d/tmp-0000000000000001-0000000000000001", "/d/0000000000000001-0000000000000001", &at);
    uint8_t *open = corpus("libraft/open_segment", &size);
    protocol_input_feed(w, open, size);
    walk_destroy(w);
    free(closed);
    free(open);
    assert_string_equal(disk.configuration, "1 2 3");
    assert_true(disk.last > 70);
    assert_int_equal(disk.kinds[RAFT_FACT_APPEND], disk.last); /* each once, none left out */
    for (unsigned i = 2; i < 40; i++)
        assert_true(disk.digest[i] && disk.digest[i] == wire.digest[i]);
}

/* A file of the corpus, as reads of it. */
static void feed_read(struct walk *w, const char *name, uint8_t kind)
{
    size_t size;
    uint8_t *data = corpus(name, &size);
    data[0] = kind;
    protocol_input_feed(w, data, size);
    free(data);
}

/* What the next incarnation finds: metadata, a closed segment, and an open one that goes on where the closed one ends. */
static void libraft_loaded(void **state)
{
    (void)state;
    struct told wire = run("libraft/leader_sent", 0), disk = {.term = 0};
    struct walk_listener listener = {.context = &disk, .fact = told_fact};
    struct walk *w = walk_create(&listener);
    feed_read(w, "libraft/metadata", 'M');
    assert_int_equal(disk.loaded, 0); /* the other metadata file may be newer */
    feed_read(w, "libraft/closed_segment", 'C');
    assert_int_equal(disk.kinds[RAFT_FACT_TERM], 1);
    assert_int_equal(disk.kinds[RAFT_FACT_VOTE], 1);
    assert_string_equal(disk.configuration, "1 2 3");
    assert_int_equal(disk.last, 1);
    feed_read(w, "libraft/open_segment", 'O');
    walk_destroy(w);
    assert_true(disk.last > 70);
    assert_int_equal(disk.kinds[RAFT_FACT_APPEND], disk.last);
    assert_int_equal(disk.loaded, disk.last + 3);
    assert_int_equal(disk.durable, 0);
    for (unsigned i = 2; i < 40; i++)
        assert_true(disk.digest[i] && disk.digest[i] == wire.digest[i]);
}

/* Before it has written anything, the next incarnation truncates its log: a segment goes. Others that remove files say nothing. */
static void libraft_truncated_at_once(void **state)
{
    static const char segment[] = "/d/0000000000000002-0000000000000040";
    (void)state;
    for (uint32_t process = 1; process <= 2; process++) {
        struct told disk = {.term = 0};
        struct walk_listener listener = {.context = &disk, .fact = told_fact};
        struct walk *w = walk_create(&listener);
        feed_read(w, "libraft/closed_segment", 'C'); /* by process 1 */
        walk_test_renamed(w, "/d/open-1", segment, &(struct flow_at){.process = 9});
        walk_test_removed(w, segment, &(struct flow_at){.process = process});
        walk_destroy(w);
        assert_int_equal(disk.kinds[RAFT_FACT_TRUNCATE], process == 1);
    }
}

/* The snapshot ends at 201. Versions of libraft differ in the index that they give to the open segment beside it. */
static void libraft_numbers_by_the_new_name(void **state)
{
    (void)state;
    uint64_t last[2];
    static const char *const names[] = {"/d/0000000000000202-0000000000000299", "/d/0000000000000200-0000000000000297"};
    for (size_t i = 0; i < 2; i++) {
        struct told disk = {.term = 0};
        struct walk_listener listener = {.context = &disk, .fact = told_fact};
        struct walk *w = walk_create(&listener);
        feed_read(w, "libraft/snapshot_meta", 'N');
        feed_read(w, "libraft/open_segment", 'O');
        walk_test_renamed(w, "/d/open-1", names[i], &(struct flow_at){.process = 1});
        walk_destroy(w);
        assert_int_equal(disk.last, 201 + disk.kinds[RAFT_FACT_APPEND]);
        last[i] = disk.last;
    }
    assert_int_equal(last[0], last[1] + 2);
}

/* Entries that the snapshot covers are in the log no more; a batch that was torn is not read. */
static void libraft_loaded_in_part(void **state)
{
    (void)state;
    struct told disk = {.term = 0};
    struct walk_listener listener = {.context = &disk, .fact = told_fact};
    struct walk *w = walk_create(&listener);
    feed_read(w, "libraft/snapshot_meta", 'N');
    assert_int_equal(disk.snapshot.index, 201);
    assert_int_equal(disk.snapshot.term, 2);
    feed_read(w, "libraft/closed_segment", 'C');
    assert_int_equal(disk.kinds[RAFT_FACT_APPEND], 0);
    walk_destroy(w);
    size_t size;
    disk = (struct told){.term = 0};
    w = walk_create(&listener);
    uint8_t *data = corpus("libraft/open_segment", &size);
    data[0] = 'O';
    data[2 + 12 + 8 + 16 + 16] ^= 1; /* in the first entry */
    protocol_input_feed(w, data, size);
    walk_destroy(w);
    free(data);
    assert_int_equal(disk.kinds[RAFT_FACT_APPEND], 0);
}

static void ovsdb_loaded(void **state)
{
    (void)state;
    struct told t = run("ovsdb/log_read", 0), written = run("ovsdb/log_after_restart", 0);
    assert_true(t.loaded > 0 && t.loaded == written.durable);
    assert_int_equal(t.durable, 0);
    assert_true(t.fingerprint == written.fingerprint);
    same_in_pieces("ovsdb/log_read");
}

static void libraft_metadata(void **state)
{
    (void)state;
    struct told t = run("libraft/metadata", 0);
    assert_int_equal(t.kinds[RAFT_FACT_TERM], 1);
    assert_int_equal(t.term, 2);
    assert_int_equal(t.kinds[RAFT_FACT_VOTE], 1);
    t = run("libraft/snapshot_meta", 0);
    assert_string_equal(t.configuration, "1 2 3");
}

static void libraft_pieces(void **state)
{
    (void)state;
    same_in_pieces("libraft/leader_sent");
    same_in_pieces("libraft/snapshot_sent");
}

/* Member 3 leads; its entries go over one stream, votes over another. */
static void etcd_wire(void **state)
{
    (void)state;
    struct told appends = run("etcd/appends_sent", 0), heard = run("etcd/appends_received", 0);
    assert_string_equal(appends.node, "4358cf4e6b95908f");
    assert_string_equal(appends.to, "a759d8e1c4eeb940");
    assert_true(appends.types[RAFT_APPEND_ENTRIES] > 20);
    assert_string_equal(appends.first.text, "/0/members/4358cf4e6b95908f/attributes={\"nam...");
    assert_int_equal(heard.kinds[RAFT_FACT_NODE], 0);
    assert_int_equal(heard.kinds[RAFT_FACT_RECEIVED], appends.kinds[RAFT_FACT_SENT]);
    struct told messages = run("etcd/messages_sent", 0);
    assert_true(messages.types[RAFT_APPEND_ENTRIES_RESULT] > 20);
    assert_int_equal(messages.votes_granted, 1);
    assert_true(messages.match >= appends.first.index + 15);
    assert_int_equal(run("etcd/election_sent", 0).types[RAFT_REQUEST_VOTE], 1);
    assert_true(run("etcd/posts_sent", 0).types[RAFT_APPEND_ENTRIES_RESULT] + run("etcd/posts_sent", 0).types[RAFT_OTHER] >= 3);
}

static void etcd_snapshot(void **state)
{
    (void)state;
    struct told t = run("etcd/snapshot_sent", 0);
    assert_int_equal(t.types[RAFT_INSTALL_SNAPSHOT], 1);
    assert_int_equal(t.install.prev_index, 5620);
    assert_int_equal(t.install.prev_term, 2);
    assert_string_equal(t.members, "4358cf4e6b95908f 6d9b916f3baf8a3e a759d8e1c4eeb940 f010f3c7cc1cef08");
}

/* The log of a member that was given a snapshot does not say who the members are: the snapshot does. */
static void etcd_installed(void **state)
{
    (void)state;
    struct told alone = run("etcd/wal_installed", 0), both = {.term = 0};
    struct walk_listener listener = {.context = &both, .fact = told_fact};
    struct walk *w = walk_create(&listener);
    size_t size;
    uint8_t *snapshot = corpus("etcd/snapshot_sent", &size);
    protocol_input_feed(w, snapshot, size);
    uint8_t *log = corpus("etcd/wal_installed", &size);
    protocol_input_feed(w, log, size);
    walk_destroy(w);
    free(snapshot);
    free(log);
    assert_int_equal(alone.snapshot.index, 5620);
    assert_true(alone.last > 5620);
    assert_int_equal(alone.kinds[RAFT_FACT_CONFIGURATION], 0);
    assert_string_equal(both.configuration, both.members);
}

static void etcd_log(void **state)
{
    (void)state;
    struct told wire = run("etcd/appends_sent", 0), disk = run("etcd/wal", 0), loaded = run("etcd/wal_read", 0);
    assert_string_equal(disk.node, "4358cf4e6b95908f");
    assert_string_equal(disk.configuration, "4358cf4e6b95908f 6d9b916f3baf8a3e a759d8e1c4eeb940");
    assert_int_equal(disk.term, 2);
    assert_true(disk.last >= 25 && disk.last == loaded.last);
    assert_int_equal(disk.kinds[RAFT_FACT_APPEND], disk.last);
    for (unsigned i = 5; i <= 20; i++)
        assert_true(disk.digest[i] && disk.digest[i] == wire.digest[i]);
    assert_int_equal(loaded.kinds[RAFT_FACT_TERM], 1); /* the latest alone is what it remembers */
    assert_int_equal(loaded.kinds[RAFT_FACT_VOTE], 1);
    assert_string_equal(loaded.configuration, disk.configuration);
    assert_int_equal(loaded.durable, 0);
}

/* How far a member's database is, and what is in it. */
static void etcd_database(void **state)
{
    (void)state;
    struct told t = run("etcd/db", 0);
    assert_true(t.kinds[RAFT_FACT_APPLY] >= 5);
    assert_int_equal(t.kinds[RAFT_FACT_APPEND], 0); /* it is no log */
    assert_true(t.applied.index >= 10 && t.applied.entry.digest);
    assert_true(t.applied.from_database && t.applied.revision > 1 && t.applied.revision < t.applied.index);
}

/* Installing a snapshot puts another database at the same path while the old one is still open. */
static void etcd_database_replaced(void **state)
{
    (void)state;
    struct told once = run("etcd/db", 0);
    struct told t = {.term = 0};
    struct walk *w = walk_create(&(struct walk_listener){.context = &t, .fact = told_fact});
    size_t size;
    uint8_t *data = corpus("etcd/db", &size);
    struct flow_file old = {.path = (char *)protocol_input_path(data[0]), .references = 1, .named = true};
    struct flow_file new = old;

    protocol_input_writes(w, &old, false, data + 2, size - 2);
    old.named = false;
    protocol_input_writes(w, &new, false, data + 2, size - 2);
    assert_int_equal(t.kinds[RAFT_FACT_APPLY], 2 * once.kinds[RAFT_FACT_APPLY]);
    assert_true(t.applied.entry.digest == once.applied.entry.digest);

    walk_test_file_free(w, &old);
    walk_test_file_free(w, &new);
    walk_destroy(w);
    free(data);
}

/* A power failure has discarded all that was written since the database was new. */
static void etcd_database_after_power_failure(void **state)
{
    (void)state;
    struct told t = {.term = 0};
    struct walk *w = walk_create(&(struct walk_listener){.context = &t, .fact = told_fact});
    size_t size;
    uint8_t *data = corpus("etcd/db", &size);
    struct flow_file file = {.path = (char *)protocol_input_path(data[0]), .references = 1, .named = true};
    protocol_input_writes(w, &file, false, data + 2, size - 2);
    assert_true(t.applied.index >= 10);

    const uint8_t *first_page = data + 2 + 12;
    walk_file_read(w, &(struct flow_read){&file, 0, first_page, 4096, .opened = 2, .at = {.process = 2}});
    assert_int_equal(t.loaded, 0);

    walk_test_file_free(w, &file);
    walk_destroy(w);
    free(data);
}

/* etcd ignores some bits of a record's length field, and reads on if one of them is flipped. */
static void etcd_log_with_harmless_damage(void **state)
{
    (void)state;
    const struct told sound = run("etcd/wal_read", 0);
    enum { SECOND_RECORD = 2 + 16, FOURTH_RECORD = 2 + 80 };
    for (unsigned bit = 3; bit < 7; bit++) {
        struct told t = {.term = 0};
        struct walk *w = walk_create(&(struct walk_listener){.context = &t, .fact = told_fact});
        size_t size;
        uint8_t *data = corpus("etcd/wal_read", &size);
        data[(bit % 2 ? SECOND_RECORD : FOURTH_RECORD) + 7] ^= (uint8_t)(1 << bit);
        protocol_input_feed(w, data, size);
        walk_destroy(w);
        free(data);
        assert_true(t.fingerprint == sound.fingerprint);
    }
}

/* A node reports its own cluster id from its log and from what it sends, never from what it receives. */
static void cluster_ids(void **state)
{
    (void)state;
    const char *etcd = "bda967fc58064bbc", *ovsdb = "7713fedc-93b8-4988-a03c-78ffc6857059";
    assert_string_equal(run("etcd/wal", 0).cluster, etcd);
    assert_string_equal(run("etcd/wal_read", 0).cluster, etcd);
    assert_string_equal(run("etcd/posts_sent", 0).cluster, etcd);
    assert_string_equal(run("etcd/appends_received", 0).cluster, "");
    assert_string_equal(run("ovsdb/log", 0).cluster, ovsdb);
    assert_string_equal(run("ovsdb/leader_sent", 0).cluster, ovsdb);
    assert_string_equal(run("ovsdb/leader_received", 0).cluster, "");
}

static void etcd_pieces(void **state)
{
    (void)state;
    same_in_pieces("etcd/appends_sent");
    same_in_pieces("etcd/appends_ended");
    same_in_pieces("etcd/messages_sent");
    same_in_pieces("etcd/posts_sent");
    same_in_pieces("etcd/snapshot_sent");
    same_in_pieces("etcd/wal");
    same_in_pieces("etcd/wal_read");
}

/* A client's own protocol is nobody's; that of an ovsdb client is known. */
static void foreign(void **state)
{
    (void)state;
    struct told t = run("libraft/client", 0);
    assert_int_equal(t.kinds[RAFT_FACT_SENT] + t.kinds[RAFT_FACT_RECEIVED] + t.kinds[RAFT_FACT_NODE], 0);
    t = run("ovsdb/client", 0);
    assert_int_equal(t.kinds[RAFT_FACT_SENT] + t.kinds[RAFT_FACT_RECEIVED], 1);
    assert_int_equal(t.types[RAFT_CLIENT_REQUEST], 1);
    assert_int_equal(t.kinds[RAFT_FACT_NODE], 0);
}

static void entry_texts(void **state)
{
    char out[16];
    (void)state;
    entry_text(out, sizeof out, "set a=1", 7);
    assert_string_equal(out, "set a=1");
    entry_text(out, sizeof out, "set a=1\0\0", 9);
    assert_string_equal(out, "set a=1");
    entry_text(out, sizeof out, "set something long", 18);
    assert_string_equal(out, "set somethin...");
    entry_text(out, sizeof out, "\x01\x02\xff", 3);
    assert_string_equal(out, "0102ff");
    entry_text(out, sizeof out, "\x01\x02\xff\x04\x05\x06\x07\x08\x09", 9);
    assert_string_equal(out, "0102ff0405...");
    entry_text(out, sizeof out, "a\r\nb\t1", 6);
    assert_string_equal(out, "a\\r\\nb\\t1");
    entry_text(out, sizeof out, "\n\t", 2);
    assert_string_equal(out, "0a09");
    entry_text(out, sizeof out, "", 0);
    assert_string_equal(out, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ovsdb_wire), cmocka_unit_test(ovsdb_election), cmocka_unit_test(ovsdb_log),
        cmocka_unit_test(ovsdb_pieces), cmocka_unit_test(libraft_wire),
        cmocka_unit_test(libraft_pre_vote_without_flag), cmocka_unit_test(libraft_snapshot),
        cmocka_unit_test(libraft_refusal_after_index_zero),
        cmocka_unit_test(libraft_segment), cmocka_unit_test(libraft_metadata),
        cmocka_unit_test(libraft_loaded), cmocka_unit_test(libraft_truncated_at_once), cmocka_unit_test(libraft_loaded_in_part),
        cmocka_unit_test(libraft_numbers_by_the_new_name), cmocka_unit_test(ovsdb_loaded), cmocka_unit_test(libraft_pieces),
        cmocka_unit_test(cluster_ids),
        cmocka_unit_test(etcd_wire), cmocka_unit_test(etcd_snapshot), cmocka_unit_test(etcd_installed), cmocka_unit_test(etcd_log), cmocka_unit_test(etcd_database), cmocka_unit_test(etcd_database_replaced),
        cmocka_unit_test(etcd_database_after_power_failure),
        cmocka_unit_test(etcd_log_with_harmless_damage), cmocka_unit_test(etcd_pieces),
        cmocka_unit_test(foreign), cmocka_unit_test(entry_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
