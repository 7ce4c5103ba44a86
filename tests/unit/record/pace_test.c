/* When the recorder leaves records in the spool's memory. */
#include "record/pace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MS 1000000ull

/* Fifty cycles of ten ms in which the nodes write down so much; the recorder takes all of it, for a fifth of the time,
 * where it does not rest. Returns how often it rested. */
static int rests(struct pace *p, uint64_t bytes)
{
    uint64_t now = p->asked, used = p->used, backlog = 0;
    int count = 0;
    for (int i = 0; i < 50; i++) {
        now += 10 * MS;
        backlog += bytes;
        if (pace_portion_at(p, backlog, now, used) == PACE_NOTHING) {
            count++;
            continue;
        }
        backlog = 0;
        used += 2 * MS;
    }
    return count;
}

static void busy_nodes_have_the_processors(void **unused)
{
    (void)unused;
    struct pace p = {.room = 64 << 20, .credit = 5 * MS};
    assert_in_range(rests(&p, 50000), 35, 49);
}

static void there_is_no_room_for_more(void **unused)
{
    (void)unused;
    struct pace p = {.room = 150000, .credit = 5 * MS};
    assert_in_range(rests(&p, 50000), 20, 34);
}

static void who_writes_much_gets_his_memory_back(void **unused)
{
    (void)unused;
    struct pace p = {.room = 64 << 20, .credit = 5 * MS};
    assert_int_equal(rests(&p, 1 << 20), 0);
}

static void a_burst_is_no_flood(void **unused)
{
    (void)unused;
    struct pace p = {.room = 64 << 20};
    assert_int_equal(pace_portion_at(&p, 128 << 10, 2 * MS, MS), PACE_NOTHING);
}

static void credit_buys_one_chunk_of_a_large_backlog(void **unused)
{
    (void)unused;
    struct pace p = {.room = 64 << 20, .backlog = 63 << 20};
    assert_int_equal(pace_portion_at(&p, 63 << 20, 100 * MS, 0), PACE_CHUNK);
    assert_int_equal(pace_portion_at(&p, 63 << 20, 110 * MS, 10 * MS), PACE_NOTHING);
    assert_int_equal(pace_portion_at(&p, 64 << 20, 210 * MS, 10 * MS), PACE_ALL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(busy_nodes_have_the_processors),           cmocka_unit_test(there_is_no_room_for_more),
        cmocka_unit_test(who_writes_much_gets_his_memory_back),     cmocka_unit_test(a_burst_is_no_flood),
        cmocka_unit_test(credit_buys_one_chunk_of_a_large_backlog),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
