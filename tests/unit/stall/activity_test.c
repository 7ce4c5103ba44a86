/* Which repeated errors may explain the silence of a node. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "incident/activity.h"
#include "trace/numbers.h"
#include "util/units.h"

static enum activity_state state_after(int call, int error)
{
    const struct store_process process = {.node = "n1"};
    struct incident retried = {.kind = INCIDENT_CALL_RETRIED,
                               .process = &process,
                               .call = call,
                               .error = error,
                               .count = 50,
                               .at.time = SECOND,
                               .last.time = 5 * SECOND};
    const struct activity_period period = {.from = SECOND, .to = 5 * SECOND, .onset = SECOND};
    return activity_find(&(struct incidents){.item = &retried, .count = 1}, "n1", period, ACTIVITY(FAILING)).state;
}

static void only_a_file_that_is_needed_can_be_missing(void **unused)
{
    (void)unused;
    assert_int_equal(state_after(SYS_access, ENOENT), ACTIVITY_IDLE);
    assert_int_equal(state_after(SYS_unlinkat, ENOENT), ACTIVITY_IDLE);
    assert_int_equal(state_after(SYS_unlinkat, EACCES), ACTIVITY_FAILING);
    assert_int_equal(state_after(SYS_openat, ENOENT), ACTIVITY_FAILING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_file_that_is_needed_can_be_missing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
