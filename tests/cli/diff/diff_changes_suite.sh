#!/bin/sh
# The list of changed code in a suite: cmocka's set-up counts, and a test that ctest runs in parallel does not.
# If the tests pass, a violation of Raft ends the list.
# needs: git
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/diff_changes.inc"

enter_project
git init -q .
cat >test.c <<'END'
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>
static int start(void) { return 10; }
static int earlier(void) { return 20; }
static int append(void) { return 30; }
static int stop(void) { return 40; }
static int parallel(void) { return 50; }
static int set_up(void **state) { return !start(); }
static int tear_down(void **state) { return !stop(); }
static void passing(void **state) { earlier(), append(); }
static void failing(void **state)
{
    fclose(fopen("begun", "w"));
    fclose(fopen("ended", "r"));
    assert_true(append() % 2 == 0);
}
int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(passing),
                                       cmocka_unit_test_setup_teardown(failing, set_up, tear_down)};
    if (argc == 1)
        return cmocka_run_group_tests(tests, NULL, NULL);
    fclose(fopen("begun", "r"));
    parallel();
    return fclose(fopen("ended", "w"));
}
END
printf 'add_test(log ./test)\nadd_test(other ./test other)\n' >CTestTestfile.cmake
good=$(commit test.c)
sed -i 's/0; }/1; }/' test.c
commit test.c >/dev/null

# The FIFOs put the other test's line between the beginning and the failure.
mkfifo begun ended
cc -g -o test test.c -lcmocka
expect 8 "$drd" record -o fail.drd -- ctest -j2
lists 'append start' "$good" fail.drd

cat >nodes.c <<'END'
#include <stdio.h>
static const char *command(int id) { return "a"; }
static int later(void) { return 10; }
int main(void)
{
    setbuf(stdout, NULL);
    for (int id = 1; id <= 2; id++)
        printf("DRD state id=%d term=1 role=follower commit=1 members=1,2 log=1:%s\n", id, command(id));
    return !later();
}
END
good=$(commit nodes.c)
sed -i 's/"a"/id == 1 ? "a" : "b"/; s/10; }/11; }/' nodes.c
commit nodes.c >/dev/null
cc -g -o nodes nodes.c
"$drd" record -o violated.drd -- ./nodes >out 2>&1 || true
lists command "$good" violated.drd
leave
