/* Histories of etcd's clients that keep each promise, and histories that break it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "util/alloc.h"
#include "workload/etcd/account.h"
#include "workload/etcd/watcher.h"

#define LAST 7

/* What a correct store does, by revision:  2: k0  3: k1  4: k0 again  5: deletes k1  6: k2 and k3  7: deletes both */
static struct keys truth[LAST + 1];
static struct mvcc known;
static struct breach breach;
static struct account account;

static void truth_write(int64_t revision, int key, int64_t created, int64_t version)
{
    truth[revision].set |= 1u << key;
    truth[revision].item[key] = (struct item){mvcc_value_create(&known), created, revision, version, 0};
}

static int setup(void **state)
{
    (void)state;
    known = (struct mvcc){0};
    account = (struct account){.first = FIRST_REVISION, .current = 1, .expected = LAST};
    for (int revision = 0; revision <= LAST; revision++)
        truth[revision] = (struct keys){.revision = revision};
    truth_write(2, 0, 2, 1);
    truth_write(3, 1, 3, 1);
    truth_write(4, 0, 2, 2);
    truth[5].set = 1u << 1;
    truth_write(6, 2, 6, 1);
    truth_write(6, 3, 6, 1);
    truth[7].set = truth[6].set;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mvcc_fini(&known);
    free(account.change);
    return 0;
}

static bool wrote(const struct keys *change, int node)
{
    return mvcc_change(&known, change, ALL_KEYS, (struct witness){BY_WRITE, node, 1}, &breach);
}

static void acknowledge_all(void)
{
    for (int revision = FIRST_REVISION; revision <= LAST; revision++)
        assert_true(wrote(&truth[revision], 1));
}

/* A read that claims `revision`, and returns the store as it was at `actual`. */
static bool got(int64_t revision, int64_t actual)
{
    struct keys read = {.revision = revision, .set = ALL_KEYS};
    for (int r = FIRST_REVISION; r <= actual; r++)
        for (int key = 0; key < KEYS; key++)
            if (truth[r].set >> key & 1)
                read.item[key] = truth[r].item[key];
    return mvcc_read(&known, &read, (struct witness){BY_READ, 2, 1}, &breach);
}

static struct watcher watch_from(int64_t start)
{
    struct watcher w = {.node = 3, .keys = ALL_KEYS, .start = start};
    watcher_created(&w, 4);
    return w;
}

static bool saw(struct watcher *w, const struct keys *events)
{
    return watcher_events(w, &known, events, &(struct keys){0}, 1, &breach);
}

static bool notified(struct watcher *w, int64_t revision)
{
    return watcher_progress(w, &known, revision, 1, &breach);
}

static void broken(bool is_kept, const char *name, int node, const char *text)
{
    assert_false(is_kept);
    assert_string_equal(breach.promise.name, name);
    assert_int_equal(breach.promise.node, node);
    if (text)
        assert_string_equal(breach.text, text);
}

static void true_answers_agree_in_any_order(void **state)
{
    struct chance c;
    chance_init(&c, 1, 0);
    for (int round = 0; round < 300; round++) {
        struct watcher w = watch_from(FIRST_REVISION + (int64_t)chance_below(&c, 3));
        for (int step = 0; step < 12; step++) {
            const int64_t revision = FIRST_REVISION + (int64_t)chance_below(&c, LAST - 1);
            const uint64_t kind = chance_below(&c, 4);
            if (kind < 2)
                assert_true(kind ? wrote(&truth[revision], 1) : got(revision, revision));
            else if (w.next <= LAST)
                assert_true(kind == 2 ? saw(&w, &truth[w.next]) : notified(&w, w.next - 1));
        }
        assert_true(mvcc_recheck(&known, &breach));
        teardown(state);
        setup(state);
    }
}

static void reads_must_fit_their_revision(void **state)
{
    (void)state;
    acknowledge_all();
    broken(got(4, 3), "wrong_read", 2, "a read on n2 missed the write of \"k0\" at revision 4");
    broken(got(5, 4), "wrong_read", 2, "a read on n2 missed the delete of \"k1\" at revision 5");
    broken(got(6, 5), "wrong_read", 2, "a read on n2 missed the write of \"k2\" at revision 6");
    broken(got(3, 4), "wrong_read", 2, "a read of revision 3 on n2 returned \"k0\" of revision 4");
    assert_true(mvcc_is_fresh(LAST, LAST, (struct witness){BY_READ, 2, 1}, &breach));
    broken(mvcc_is_fresh(LAST, LAST - 1, (struct witness){BY_READ, 2, 1}, &breach), "stale_read", 2, NULL);
}

static void a_later_answer_convicts_an_earlier_read(void **state)
{
    (void)state;
    assert_true(got(3, 1));
    assert_true(wrote(&truth[3], 1));
    broken(mvcc_recheck(&known, &breach), "wrong_read", 2, "a read on n2 missed the write of \"k1\" at revision 3");
}

static void a_revision_has_one_content(void **state)
{
    (void)state;
    acknowledge_all();
    struct keys other = truth[4];
    other.item[0].version++;
    broken(wrote(&other, 2), "revision_differs", 2, NULL);
    other = truth[3];
    other.revision = LAST + 1;
    broken(wrote(&other, 2), "revision_differs", 2, "one write of \"k1\" has revision 3, and 8 on n2");
    other.item[1].value = VALUE_FOREIGN;
    broken(wrote(&other, 2), "invented_data", 2, NULL);
    other.revision = INT64_MAX;
    broken(wrote(&other, 2), "invented_data", 2, NULL);

    struct watcher w = watch_from(4);
    other = truth[5];
    other.revision = 4;
    broken(saw(&w, &other), "revision_differs", 3, NULL);
}

static void watches_are_complete_and_atomic(void **state)
{
    (void)state;
    struct watcher w = watch_from(5);
    broken(saw(&w, &truth[6]), "watch_missed_event", 3, "a watch missed the events of revision 5");
    acknowledge_all();
    w = watch_from(0);
    broken(saw(&w, &truth[6]), "watch_missed_delete", 3, "a watch missed the delete of \"k1\" at revision 5");
    w = watch_from(7);
    broken(saw(&w, &(struct keys){.revision = 7, .set = 1u << 2}), "watch_missed_delete", 3,
           "a watch missed the delete of \"k3\" at revision 7");
}

static void a_later_answer_convicts_an_earlier_watch(void **state)
{
    (void)state;
    struct watcher w = watch_from(2);
    w.keys = 1u << 1;
    assert_true(saw(&w, &truth[5]));
    broken(wrote(&truth[3], 1), "watch_missed_event", 3, "a watch missed the write of \"k1\" at revision 3");
}

static void watches_are_ordered_and_unique(void **state)
{
    (void)state;
    struct watcher w = watch_from(3);
    broken(saw(&w, &truth[2]), "watch_unwanted_event", 3, NULL);
    assert_true(saw(&w, &truth[3]));
    broken(saw(&w, &truth[3]), "watch_out_of_order", 3, NULL);

    /* The revision in the answer to "from now on" is read after the watch has begun. */
    w = watch_from(0);
    assert_true(saw(&w, &truth[4]) && saw(&w, &truth[5]));
}

static void filters_skip_only_their_events(void **state)
{
    (void)state;
    acknowledge_all();
    struct watcher w = watch_from(2);
    w.filter = SKIPS_WRITES;
    assert_int_equal(watcher_awaited(&w, &known), 5);
    assert_true(saw(&w, &truth[5]));
    broken(saw(&w, &truth[6]), "watch_unwanted_event", 3, NULL);
    broken(notified(&w, 7), "watch_progress_early", 3, NULL);
}

static void progress_notifications_are_true(void **state)
{
    (void)state;
    acknowledge_all();
    struct watcher w = watch_from(4);
    broken(notified(&w, 2), "watch_progress_before_start", 3, NULL);
    assert_true(notified(&w, 3) && saw(&w, &truth[4]) && notified(&w, 4));
    broken(notified(&w, 3), "watch_progress_late", 3, NULL);
    broken(notified(&w, 6), "watch_progress_early", 3,
           "a progress notification overtook the delete of \"k1\" at revision 5");
}

/* The revision at which a member with these changes has lost one, or 0. Each digit is a revision of `truth`. */
static int64_t loss_of(const char *history, int64_t first, bool is_alone)
{
    free(account.change);
    account = (struct account){.first = first, .current = first - 1, .expected = LAST};
    for (; *history; history++, account.current++)
        *ARRAY_ADD(account.change, account.changes) = truth[*history - '0'];
    struct lost_change lost;
    return account_find_loss(&account, &known, is_alone, &lost) ? lost.revision : 0;
}

static void only_a_proved_loss_is_named(void **state)
{
    (void)state;
    acknowledge_all();
    assert_int_equal(loss_of("234567", 2, false), 0);
    assert_int_equal(loss_of("23567", 2, false), 4);
    assert_int_equal(loss_of("34567", 2, false), 2);
    assert_int_equal(loss_of("23467", 2, false), 5);
    assert_int_equal(loss_of("23456", 2, true), 7);
    assert_int_equal(loss_of("2334567", 2, false), 0); /* applied twice */
    assert_int_equal(loss_of("2344567", 2, false), 0);
    assert_int_equal(loss_of("567", 4, false), 0); /* The loss may be in the compacted part. */
    assert_int_equal(loss_of("567", 4, true), 4);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(true_answers_agree_in_any_order),         TEST(reads_must_fit_their_revision),
        TEST(a_later_answer_convicts_an_earlier_read), TEST(a_revision_has_one_content),
        TEST(watches_are_complete_and_atomic),         TEST(a_later_answer_convicts_an_earlier_watch),
        TEST(watches_are_ordered_and_unique),          TEST(filters_skip_only_their_events),
        TEST(progress_notifications_are_true),         TEST(only_a_proved_loss_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
