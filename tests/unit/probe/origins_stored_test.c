/* The origins that a run keeps: their encoding, and which stored span serves a question. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/check.h"
#include "probe/origins_stored.h"
#include "store/derived.h"
#include "util/temporary.h"

static const struct store_process process = {.number = 1, .events = 100};

static struct origin_byte bytes[] = {
    {ANCHOR_TERM, .reg = 3},
    {ANCHOR_DATA, ORIGIN_IN_MEMORY, UINT64_MAX, .entry = 7},
    {ANCHOR_VOTE, ORIGIN_IN_MEMORY, 0x1000, .size = ORIGIN_WORD},
};

/* The second shares the words of the first. */
static struct origin items[] = {
    {RAFT_FACT_SENT, RAFT_APPEND_ENTRIES, .value = {[ANCHOR_TERM] = UINT64_C(1) << 63, [ANCHOR_POINTER] = 1},
     .field_address = {[ANCHOR_LOG] = 0xc000}, .key = 11, .self = 12, .event = 20,
     .visit = {{.address = 0x400000}, 0x400000, 21, 2}, .node_address = 0xb000, .node_size = 64, .node_type = 13,
     .life = 1, .is_entry = true, .is_sampled = true, .bytes = 2, .first_word = 2, .words = 1},
    {RAFT_FACT_TERM, .event = 30, .life = 2, .is_return = true, .is_lasting = true, .first_byte = 3, .first_word = 2,
     .words = 1},
};

static struct origins_span span_of(uint64_t from, uint64_t until)
{
    return (struct origins_span){&process, "maker", from, until, .origins = {items, bytes, 2, .bytes = 3}};
}

static bool decodes(struct origins_span span, const void *data, size_t length)
{
    const bool is_valid = origins_decode(&span, data, length);
    assert_true(is_valid || !span.origins.count);
    origins_fini(&span.origins);
    return is_valid;
}

static void decoding_gives_the_same_origins(void **state)
{
    (void)state;
    struct origins_span span = span_of(10, 50);
    struct buffer b;
    assert_true(origins_encode(&span, &b));
    assert_true(origins_decode(&span, b.data, b.length));
    assert_int_equal(span.origins.count, 2);
    assert_int_equal(span.origins.bytes, 3);
    assert_memory_equal(span.origins.byte, bytes, sizeof bytes);
    for (size_t i = 0; i < 2; i++) {
        const struct origin *got = &span.origins.item[i], *wanted = &items[i];
        assert_memory_equal(got, wanted, offsetof(struct origin, is_lasting) + sizeof got->is_lasting);
        assert_memory_equal(&got->first_byte, &wanted->first_byte, sizeof *got - offsetof(struct origin, first_byte));
    }
    origins_fini(&span.origins);
    free(b.data);
}

static void damaged_bytes_are_refused(void **state)
{
    (void)state;
    const struct origins_span span = span_of(10, 50);
    struct buffer b;
    assert_true(origins_encode(&span, &b));
    for (size_t i = 0; i < b.length; i++) {
        assert_false(decodes(span, b.data, i));
        b.data[i] ^= 1;
        assert_false(decodes(span, b.data, b.length));
        b.data[i] ^= 1;
    }
    assert_false(decodes(span_of(0, 50), b.data, b.length));
    assert_false(decodes(span_of(10, 60), b.data, b.length));
    assert_true(decodes(span, b.data, b.length));
    free(b.data);
}

static void an_origin_after_the_span_is_refused(void **state)
{
    (void)state;
    const struct origins_span span = span_of(10, 25);
    struct buffer b;
    assert_true(origins_encode(&span, &b));
    assert_false(decodes(span, b.data, b.length));
    free(b.data);
}

static bool is_served(struct store *s, struct origins_span span)
{
    const bool is_found = origins_stored_read(s, &span);
    if (is_found)
        origins_fini(&span.origins);
    return is_found;
}

static void span_write(struct store *s, struct origins_span span, bool may_persist)
{
    origins_stored_write(s, &span, may_persist);
}

static struct store *reopen(struct store *s)
{
    store_close(s);
    s = store_open("run.drd", STORE_READ, NULL);
    assert_non_null(s);
    return s;
}

static void a_span_serves_only_its_events_and_its_maker(void **state)
{
    (void)state;
    char directory[PATH_MAX];
    assert_true(temporary_tree_create("origins", directory, NULL) && !chdir(directory));
    struct store *s = store_create("run.drd", NULL);
    assert_true(store_fact_set(s, "state", "complete", NULL));
    s = reopen(s);

    span_write(s, span_of(10, 50), true);
    span_write(s, span_of(20, 90), false);
    assert_true(is_served(s, span_of(60, 90)));
    assert_false(store_fact_set(s, "a reader", "stays a reader", NULL));

    s = reopen(s);
    assert_true(is_served(s, span_of(10, 50)));
    assert_false(is_served(s, span_of(9, 50)));
    assert_false(is_served(s, span_of(60, 90)));
    assert_false(is_served(s, (struct origins_span){&process, "another maker", 10, .until = 50}));

    span_write(s, span_of(20, 90), false);
    assert_true(derived_store(s, &(struct derived_result){.rows_write = origins_stored_drop}, NULL));
    assert_false(is_served(s, span_of(30, 40)));
    store_close(s);
    temporary_tree_remove(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decoding_gives_the_same_origins),
        cmocka_unit_test(damaged_bytes_are_refused),
        cmocka_unit_test(an_origin_after_the_span_is_refused),
        cmocka_unit_test(a_span_serves_only_its_events_and_its_maker),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
