#include "store/workload_line.h"

#include <string.h>

#include "lib/check.h"
#include "trace/splitmix.h"

static struct workload_line line;

static bool reads(const char *text)
{
    return workload_line_read(&line, text, strlen(text));
}

static void all_fields(void **state)
{
    (void)state;
    assert_true(reads("DRD broken lost node=n2 data=a:b age=1.5 later=1 setting=sync=2m: key \"k\": gone\r\n"));
    assert_int_equal(line.verb, WORKLOAD_BROKEN);
    assert_string_equal(line.name, "lost");
    assert_string_equal(line.node, "n2");
    assert_string_equal(line.data, "a:b");
    assert_string_equal(line.setting, "sync=2m");
    assert_int_equal(line.age, 1500000000);
    assert_string_equal(line.text, "key \"k\": gone");
}

static void short_forms(void **state)
{
    (void)state;
    assert_true(reads("DRD ready"));
    assert_int_equal(line.verb, WORKLOAD_READY);
    assert_true(reads("DRD action step down\n"));
    assert_string_equal(line.name, "step down");
    assert_true(reads("DRD broken: x is gone"));
    assert_string_equal(line.text, "x is gone");
    assert_true(reads("DRD broken lost age=soon"));
    assert_false(line.has_age);
}

static void ordinary_output(void **state)
{
    (void)state;
    const char *const text[] = {"",           "DRD ",     "DRD action", "DRD ready to record", "DRD records",
                                " DRD ready", "drd ready"};
    for (size_t i = 0; i < sizeof text / sizeof *text; i++)
        assert_false(reads(text[i]));
}

static void random_lines(void **state)
{
    (void)state;
    static const char *const piece[] = {
        " ", ": ", ":", "=", "node=", "age=", "data=", "9", "1e99", "\xff", "word", "-"};
    uint64_t seed = 1;
    for (int round = 0; round < 2000; round++) {
        char text[4096] = "DRD broken ";
        for (uint64_t n = splitmix_next(&seed) % 800; n; n--)
            strcat(text, piece[splitmix_next(&seed) % (sizeof piece / sizeof *piece)]);
        assert_true(reads(text));
        assert_in_range(strlen(line.name), 1, sizeof line.name - 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(all_fields), cmocka_unit_test(short_forms),
                                       cmocka_unit_test(ordinary_output), cmocka_unit_test(random_lines)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
