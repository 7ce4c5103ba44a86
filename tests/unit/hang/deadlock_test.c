/* Which waits are a deadlock, and which only look like one. */
#include "hang/hang.h"

#include "lib/check.h"

#define NOW 10000000000u

static struct waiter waiter[4];

static void waits_for(uint64_t id, enum wait_kind kind, uint64_t other, enum wait_role role)
{
    waiter[id] = (struct waiter){.id = id, .count = 1, .kind = kind, .since = 1, .links = 1};
    waiter[id].link[0] = (struct wait_link){.who = other, .role = role};
}

static enum deadlock_kind find(size_t waiters, size_t members)
{
    struct deadlock d;
    deadlock_find(&d, &(struct waits){.waiter = waiter, .waiters = waiters}, NOW, false);
    assert_int_equal(d.members, members);
    return d.kind;
}

static void locks(void **state)
{
    (void)state;
    waits_for(0, WAIT_MUTEX, 1, ROLE_HOLDS); /* behind the cycle, not in it */
    waits_for(1, WAIT_MUTEX, 2, ROLE_HOLDS);
    waits_for(2, WAIT_WRITE_LOCK, 1, ROLE_READS);
    assert_int_equal(find(3, 2), DEADLOCK_CYCLE);

    waiter[3] = (struct waiter){.id = 3, .kind = WAIT_SLEEP};
    waiter[2].link[waiter[2].links++] = (struct wait_link){.who = 3, .role = ROLE_READS};
    assert_int_equal(find(4, 2), DEADLOCK_CYCLE); /* One stuck reader is enough. */

    waiter[1].is_timed = true;
    assert_int_equal(find(4, 0), DEADLOCK_NONE);
}

static void ended_holder(void **state)
{
    (void)state;
    waits_for(0, WAIT_MUTEX, 9, ROLE_HOLDS);
    waiter[0].link[0].has_ended = true;
    assert_int_equal(find(1, 1), DEADLOCK_ABANDONED);

    waiter[0].is_handed_over = true;
    assert_int_equal(find(1, 0), DEADLOCK_NONE);
    waiter[0].is_handed_over = false;
    waiter[0].since_time = NOW - 1000;
    assert_int_equal(find(1, 0), DEADLOCK_NONE);
}

static void channels(void **state)
{
    (void)state;
    waits_for(0, WAIT_RECEIVE, 1, ROLE_SENT);
    waits_for(1, WAIT_RECEIVE, 0, ROLE_SENT);
    assert_int_equal(find(2, 0), DEADLOCK_NONE); /* idle */

    waits_for(0, WAIT_SEND, 1, ROLE_RECEIVED);
    waits_for(1, WAIT_MUTEX, 0, ROLE_HOLDS);
    assert_int_equal(find(2, 2), DEADLOCK_CHANNEL_CYCLE);

    waiter[2] = (struct waiter){.id = 2, .kind = WAIT_SLEEP};
    waiter[0].link[waiter[0].links++] = (struct wait_link){.who = 2, .role = ROLE_RECEIVED};
    assert_int_equal(find(3, 0), DEADLOCK_NONE); /* Another receiver may come. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(locks), cmocka_unit_test(ended_holder),
                                       cmocka_unit_test(channels)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
