#include <string.h>

#include "lib/check.h"
#include "runner/go_pattern.h"
#include "runner/runner.h"
#include "runner/surefire.h"

static void go_patterns_split_at_unprotected_signs(void **state)
{
    (void)state;
    struct go_pattern p;
    go_pattern_split(&p, "A|B[/|]|(C|D)/x/(y|z)");
    assert_int_equal(p.test.count, 2);
    assert_string_equal(p.test.word[0], "A|B[/|]");
    assert_string_equal(p.subtests.word[0], "");
    assert_string_equal(p.test.word[1], "(C|D)");
    assert_string_equal(p.subtests.word[1], "/x/(y|z)");
    go_pattern_fini(&p);
}

static void surefire_selects_methods(void **state)
{
    (void)state;
    assert_true(surefire_selects("", "shop.LogTest", "append"));
    assert_true(surefire_selects("VoteTest, Log*#sync+app*", "shop.LogTest", "append"));
    assert_true(surefire_selects("**/shop/LogTest.java", "shop.LogTest$Empty", "append"));
    assert_true(surefire_selects("!LogTest#sync", "shop.LogTest", "append"));
    assert_false(surefire_selects("LogTest,!#append", "shop.LogTest", "append"));
    assert_false(surefire_selects("LogTest#sync,VoteTest", "shop.LogTest", "append"));
    assert_false(surefire_selects("LogTest", "shop.CatalogLogTest", "append"));
}

static void surefire_settings_are_unescaped(void **state)
{
    (void)state;
    char text[] = "#surefire\ntc.1=b\ntc.0=Caf\\u00E9\\: \\\\\n";
    struct words properties = {0};
    struct words classes = {0};
    FILE *in = fmemopen(text, strlen(text), "r");
    surefire_properties_read(&properties, in);
    fclose(in);
    surefire_property_list(&classes, &properties, "tc");
    assert_int_equal(classes.count, 2);
    assert_string_equal(classes.word[0], "Caf\xc3\xa9: \\");
    words_fini(&classes);
    words_fini(&properties);
}

static void runners_are_recognized(void **state)
{
    (void)state;
    assert_true(runner_compiles((char *[]){"env", "A=1", "/usr/bin/go", "-C", "server", "test", NULL}));
    assert_true(runner_compiles((char *[]){"go", "run", "gotest.tools/gotestsum@latest", NULL}));
    assert_true(runner_compiles((char *[]){"cargo", "+nightly", "--locked", "nextest", "run", NULL}));
    assert_false(runner_compiles((char *[]){"go", "vet", "test", NULL}));
    assert_false(runner_compiles((char *[]){"cargo", "nextest", "list", NULL}));
    assert_false(runner_compiles((char *[]){"env", NULL}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(go_patterns_split_at_unprotected_signs),
        cmocka_unit_test(surefire_selects_methods),
        cmocka_unit_test(surefire_settings_are_unescaped),
        cmocka_unit_test(runners_are_recognized),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
