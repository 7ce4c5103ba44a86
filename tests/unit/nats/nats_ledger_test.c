/* Answers of nats-server that keep each promise about messages, and answers that break it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "workload/nats/ledger.h"

static struct nats_ledger ledger;
static struct promise broken;
static char headline[200];
static bool is_expected;
static jmp_buf end_of_run;

uint64_t workload_now(void)
{
    static uint64_t now;
    return ++now;
}

void workload_broken(const struct promise *p, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(headline, sizeof headline, format, arguments);
    va_end(arguments);
    if (!is_expected)
        fail_msg("a false alarm: %s", headline);
    broken = *p;
    longjmp(end_of_run, 1);
}

#define BREAKS(promise, call)                                                                                          \
    do {                                                                                                               \
        is_expected = true;                                                                                            \
        if (!setjmp(end_of_run)) {                                                                                     \
            call;                                                                                                      \
            fail_msg("%s is not reported", promise);                                                                   \
        }                                                                                                              \
        is_expected = false;                                                                                           \
        assert_string_equal(broken.name, promise);                                                                     \
    } while (0)

static int teardown(void **state)
{
    (void)state;
    for (size_t i = 0; i < ledger.count; i++)
        free(ledger.message[i]);
    free(ledger.message);
    ledger = (struct nats_ledger){.stream = "S"};
    return 0;
}

static struct nats_message *stored(const char *subject, uint64_t sequence)
{
    struct nats_message *m = nats_ledger_add(&ledger, subject);
    nats_ledger_acknowledge(&ledger, m, sequence, 0);
    return m;
}

static void was_read(const struct nats_message *m, uint64_t sequence)
{
    char payload[40];
    assert_ptr_equal(nats_ledger_read(&ledger, sequence, payload, (size_t)sprintf(payload, "%s...", m->id), 2), m);
}

/* The replicas n2, n3... have the messages of the ledger whose positions are bits of their sets. */
static void replicas_hold(const unsigned *set, size_t copies)
{
    struct nats_stored stored[2][8];
    struct nats_copy copy[2];
    for (size_t c = 0; c < copies; c++) {
        copy[c] = (struct nats_copy){.node = 2 + (int)c, .stored = stored[c]};
        for (size_t i = 0; i < ledger.count; i++)
            if (set[c] >> i & 1)
                stored[c][copy[c].count++] = (struct nats_stored){ledger.message[i]->sequence, ledger.message[i]};
    }
    nats_ledger_check_copies(&ledger, copy, copies);
}

static void holds(unsigned set)
{
    replicas_hold(&set, 1);
}

static void a_loss_names_the_message_and_the_setting(void **state)
{
    (void)state;
    ledger.setting = "sync_interval=2m";
    stored("s", 1);
    const struct nats_message *lost = stored("s", 2);
    stored("s", 3);
    was_read(nats_ledger_add(&ledger, "s"), 4); /* It was not acknowledged. */
    holds(0x7);
    nats_ledger_check_gap(&ledger, 4, 9, 1);

    BREAKS("message-lost", holds(0x1));
    char expected[200];
    sprintf(expected, "n2 lost the acknowledged \"%s\" (stream S, sequence 2), and 1 more", lost->id);
    assert_string_equal(headline, expected);
    assert_string_equal(broken.data, lost->id);
    assert_string_equal(broken.setting, "sync_interval=2m");
    assert_int_equal(broken.acknowledged, lost->acknowledged);
    assert_int_equal(broken.node, 2);
    BREAKS("message-lost", nats_ledger_check_gap(&ledger, 3, 3, 1));

    BREAKS("message-lost", replicas_hold((const unsigned[]){0x7, 0x5}, 2));
    assert_int_equal(broken.node, 3);
    BREAKS("message-lost", replicas_hold((const unsigned[]){0x4, 0x5}, 2));
    assert_int_equal(broken.node, 0);
    assert_string_equal(broken.data, lost->id);
}

static void a_removal_excuses_only_its_messages(void **state)
{
    (void)state;
    stored("s", 1);
    struct nats_message *deleted = stored("s", 2);
    stored("s", 3);
    ledger.purged_below = 2;
    deleted->removal = NATS_MAYBE_REMOVED;
    holds(0x7);
    holds(0x4);
    BREAKS("message-lost", holds(0x3));
    ledger.open_purges = 1;
    holds(0);
    deleted->removal = NATS_REMOVED;
    BREAKS("removal-undone", holds(0x6));
}

static void sequences_are_unique_and_grow(void **state)
{
    (void)state;
    struct nats_message *slow = nats_ledger_add(&ledger, "s");
    const struct nats_message *first = stored("s", 5);
    nats_ledger_acknowledge(&ledger, slow, 4, 0);
    BREAKS("message-replaced", stored("s", 5));
    assert_string_equal(broken.data, first->id);
    BREAKS("sequence-went-back", stored("s", 3));
    BREAKS("no-sequence", stored("s", 0));
    was_read(nats_ledger_add(&ledger, "s"), 6);
    BREAKS("reads-differ", was_read(nats_ledger_add(&ledger, "s"), 6));
    BREAKS("message-unknown", nats_ledger_read(&ledger, 7, first->id, strlen(first->id) - 1, 1));
}

static void an_id_is_stored_once(void **state)
{
    (void)state;
    struct nats_message *m = stored("s", 1);
    stored("s", 2);
    nats_ledger_acknowledge(&ledger, m, 1, 0);
    BREAKS("not-deduplicated", nats_ledger_acknowledge(&ledger, m, 3, 0));
    BREAKS("not-deduplicated", was_read(m, 3));
    ledger.purged_below = 2;
    nats_ledger_acknowledge(&ledger, m, 3, 0);
}

static struct nats_message *swap(const char *key, uint64_t expected)
{
    struct nats_message *m = nats_ledger_add(&ledger, key);
    m->is_conditional = true;
    m->expected = expected;
    return m;
}

static void a_swap_needs_the_last_revision(void **state)
{
    (void)state;
    ledger.history = 5;
    nats_ledger_acknowledge(&ledger, swap("k.a", 0), 1, 0);
    stored("k.b", 2);
    struct nats_message *early = swap("k.a", 1);
    nats_ledger_acknowledge(&ledger, swap("k.a", 1), 4, 0);
    BREAKS("compare-and-set", nats_ledger_acknowledge(&ledger, swap("k.a", 1), 5, 0));
    BREAKS("compare-and-set", was_read(early, 3));
}

static void a_bucket_drops_only_replaced_values(void **state)
{
    (void)state;
    ledger.history = 2;
    for (uint64_t revision = 1; revision <= 3; revision++)
        stored("k.a", revision);
    stored("k.b", 4);
    holds(0xe);
    nats_ledger_check_gap(&ledger, 1, 1, 1);
    BREAKS("message-lost", holds(0xb));
    assert_string_equal(broken.data, ledger.message[2]->id);
    BREAKS("message-lost", holds(0xc));
    assert_string_equal(broken.data, ledger.message[1]->id);
    ledger.message[2]->is_rollup = true;
    holds(0xc);
    BREAKS("message-lost", holds(0x4));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_loss_names_the_message_and_the_setting, teardown),
        cmocka_unit_test_teardown(a_removal_excuses_only_its_messages, teardown),
        cmocka_unit_test_teardown(sequences_are_unique_and_grow, teardown),
        cmocka_unit_test_teardown(an_id_is_stored_once, teardown),
        cmocka_unit_test_teardown(a_swap_needs_the_last_revision, teardown),
        cmocka_unit_test_teardown(a_bucket_drops_only_replaced_values, teardown),
    };
    return cmocka_run_group_tests(tests, teardown, NULL);
}
