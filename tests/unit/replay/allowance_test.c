#include "replay/allowance.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/check.h"
#include "replay/silence.h"
#include "util/monotonic.h"
#include "util/units.h"

static void it_grows_with_the_run(void **state)
{
    (void)state;
    const struct store_process p = {.number = 1, .start = SECOND, .end = 11 * SECOND, .events = 5000000};
    assert_int_equal(allowance_begin("a", NULL, 0).limit, 60 * SECOND);
    assert_int_equal(allowance_begin("a", &p, 1).limit, 200 * SECOND);
}

static void replays_share_it_and_cuts_are_named_once(void **state)
{
    (void)state;
    char cuts[ALLOWANCE_TEXT];
    struct allowance stack = allowance_begin("the stack", NULL, 0);
    assert_false(allowance_is_spent(&stack, 40 * SECOND));
    assert_false(allowance_is_spent(&stack, 0)); /* A checkpoint has replaced the process. */
    assert_true(allowance_is_spent(&stack, 21 * SECOND));
    assert_true(allowance_is_spent(&stack, 22 * SECOND));

    struct allowance values = allowance_begin("the values", NULL, 0);
    values.children -= 50 * SECOND; /* as if an earlier replay had used that much */
    assert_false(allowance_is_spent(&values, 5 * SECOND));
    assert_true(allowance_is_spent(&values, 11 * SECOND));

    allowance_cuts_text(cuts);
    assert_string_equal(
        cuts,
        "DRD_REPLAY_LIMIT (60 s of processor time) was reached, so DRD did not finish reading the stack, the values");
    allowance_cuts_clear();
    allowance_cuts_text(cuts);
    assert_string_equal(cuts, "");
}

static void zero_is_no_limit(void **state)
{
    (void)state;
    assert_false(allowance_is_spent(&(struct allowance){0}, 9999 * SECOND));
}

static void waiting_for_a_processor_is_no_hang(void **state)
{
    (void)state;
    const pid_t self = getpid();
    struct silence s = {7, monotonic_ns() - 3 * SECOND, allowance_used_by(self)};
    assert_false(silence_is_hang(&s, 7, 2 * SECOND, &self, 1));

    const pid_t stopped = fork();
    if (!stopped)
        _exit(raise(SIGSTOP));
    waitpid(stopped, NULL, WUNTRACED);
    const bool is_hang = silence_is_hang(&s, 7, 2 * SECOND, &stopped, 1);
    const bool is_hang_after_event = silence_is_hang(&s, 8, 2 * SECOND, &stopped, 1);
    kill(stopped, SIGKILL);
    waitpid(stopped, NULL, 0);
    assert_true(is_hang);
    assert_false(is_hang_after_event);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_grows_with_the_run),
        cmocka_unit_test(replays_share_it_and_cuts_are_named_once),
        cmocka_unit_test(zero_is_no_limit),
        cmocka_unit_test(waiting_for_a_processor_is_no_hang),
    };
    unsetenv(ALLOWANCE_VARIABLE);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
