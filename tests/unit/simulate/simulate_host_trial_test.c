/* When the nodes of a Procfile share one host. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "simulate/host_trial.h"

#define READY(...) (&(struct host_trial){.is_ready = true, __VA_ARGS__})
#define UNREADY(...) (&(struct host_trial){__VA_ARGS__})

static bool shares(const struct host_trial *separate, const struct host_trial *shared)
{
    return host_trial_has_doubt(separate) && host_trial_prefers_shared(separate, shared);
}

static void only_new_groups_and_ports_count(void **state)
{
    (void)state;
    struct host_trial t = {0};
    for (uint32_t from = 1; from <= 3; from++) {
        host_trial_note_port(&t, UINT16_MAX);
        for (uint32_t to = 1; to <= 3; to++)
            host_trial_note_message(&t, from, to);
    }
    assert_int_equal(t.joins, 2);
    assert_int_equal(t.ports, 1);
}

static void hosts_that_work_stay(void **state)
{
    (void)state;
    assert_false(host_trial_has_doubt(READY(.has_equal_ports = true, .has_named_peer = true)));
    assert_false(host_trial_has_doubt(READY(.has_guess = true)));
    assert_false(shares(READY(.has_equal_ports = true, .ports = 4), READY(.ports = 4)));
    assert_false(shares(READY(.has_miss = true, .joins = 2), READY(.joins = 1)));
    assert_false(shares(READY(.has_miss = true), UNREADY(.joins = 1)));
    assert_false(shares(UNREADY(.has_miss = true), UNREADY(.ports = 1)));
}

static void one_host_must_be_better(void **state)
{
    (void)state;
    assert_true(shares(UNREADY(.joins = 2), READY(.joins = 2)));
    assert_true(shares(UNREADY(.joins = 0), UNREADY(.joins = 2)));
    assert_true(shares(READY(.has_miss = true, .joins = 2), READY(.joins = 2)));
    assert_true(shares(READY(.has_guess = true, .has_equal_ports = true, .joins = 1), READY(.joins = 1)));
    assert_true(shares(READY(.has_equal_ports = true, .ports = 1), READY(.ports = 3)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_new_groups_and_ports_count),
        cmocka_unit_test(hosts_that_work_stay),
        cmocka_unit_test(one_host_must_be_better),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
