/* A slot of the spool names a process by its pid and the time of its report. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "record/identity.h"
#include "util/monotonic.h"

static struct spool_process own_slot(uint64_t reported)
{
    struct stat pid_namespace;
    assert_int_equal(stat("/proc/self/ns/pid", &pid_namespace), 0);
    return (struct spool_process){
        .pid = (uint32_t)getpid(), .pid_namespace = pid_namespace.st_ino, .reported = reported};
}

static void a_process_that_reported_is_found(void **unused)
{
    (void)unused;
    struct spool_process slot = own_slot(monotonic_ns());
    assert_int_equal(identity_find(&slot), getpid());
}

static void a_later_process_with_the_same_pid_is_not_found(void **unused)
{
    (void)unused;
    struct spool_process slot = own_slot(monotonic_ns() / 2);
    assert_int_equal(identity_find(&slot), 0);
}

static void the_start_time_does_not_change(void **unused)
{
    (void)unused;
    uint64_t began = identity_began(getpid());
    assert_true(began > monotonic_ns() / 2);
    for (int i = 0; i < 100; i++)
        assert_int_equal(identity_began(getpid()), began);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_process_that_reported_is_found),
        cmocka_unit_test(a_later_process_with_the_same_pid_is_not_found),
        cmocka_unit_test(the_start_time_does_not_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
