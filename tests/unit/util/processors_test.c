#include "util/processors.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <sys/stat.h>

#include "lib/check.h"

static void put(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static void the_lowest_quota_of_a_group_and_its_parents_counts(void **state)
{
    (void)state;
    char root[PATH_MAX];
    scratch_enter(root, sizeof root);
    assert_int_equal(mkdir("pod", 0700), 0);
    assert_int_equal(mkdir("pod/job", 0700), 0);
    assert_int_equal(processors_quota(root, "/pod/job"), 0);

    put("pod/job/cpu.max", "max 100000\n");
    assert_int_equal(processors_quota(root, "/pod/job"), 0);
    put("pod/cpu.max", "400000 100000\n");
    assert_int_equal(processors_quota(root, "/pod/job"), 4);
    put("pod/job/cpu.max", "150000 100000\n");
    assert_int_equal(processors_quota(root, "/pod/job"), 2);

    /* Without a namespace for control groups, a container sees its own group as the root. */
    put("cpu.max", "50000 100000\n");
    assert_int_equal(processors_quota(root, "/docker/1f3a"), 1);
    scratch_leave(root);
}

static void version_1_has_two_files(void **state)
{
    (void)state;
    char root[PATH_MAX];
    scratch_enter(root, sizeof root);
    put("cpu.cfs_period_us", "100000\n");
    put("cpu.cfs_quota_us", "-1\n");
    assert_int_equal(processors_quota(root, "/"), 0);
    put("cpu.cfs_quota_us", "300000\n");
    assert_int_equal(processors_quota(root, "/"), 3);
    scratch_leave(root);
}

static void the_affinity_mask_counts(void **state)
{
    (void)state;
    cpu_set_t before, one;
    assert_int_equal(sched_getaffinity(0, sizeof before, &before), 0);
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    assert_int_equal(sched_setaffinity(0, sizeof one, &one), 0);
    assert_int_equal(processors_usable(), 1);
    assert_int_equal(sched_setaffinity(0, sizeof before, &before), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lowest_quota_of_a_group_and_its_parents_counts),
        cmocka_unit_test(version_1_has_two_files),
        cmocka_unit_test(the_affinity_mask_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
