/* tests HARNESS TEST...: clusters inside a test program. HARNESS is cmocka, or one whose output is imitated: munit,
 * which forks for each test, nuraft, or none, which prints nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <sys/wait.h>

#include "raft.h"

#define TESTS_MOST 8

/* The nodes start in descending order. `last_command` is what the last node takes for the entry 7. */
static void cluster_run(int size, int term, int last_command)
{
    struct raft *node = calloc((size_t)size, sizeof *node);
    for (int i = size; i-- > 0;) {
        node[i].id = i + 1;
        raft_begin(&node[i]);
    }
    for (int i = 0; i < size; i++)
        raft_vote(&node[i], term, 1);
    raft_lead(node);
    for (int i = 0; i < size; i++)
        raft_append(&node[i], i == size - 1 ? last_command : 7);
    for (int i = 0; i < size; i++)
        raft_commit(&node[i]);
}

/* Returns whether the test passes. A name may end with a number. */
static bool test_run(const char *name)
{
    if (strstr(name, "three") || strstr(name, "conflict") || !strncmp(name, "fails", 5))
        cluster_run(3, 3, 7);
    else if (!strcmp(name, "five"))
        cluster_run(5, 1, 7);
    else if (!strncmp(name, "diverges", 8) || !strncmp(name, "unnoticed", 9))
        cluster_run(3, 2, 8);
    return strncmp(name, "fails", 5) != 0 && strncmp(name, "diverges", 8) != 0;
}

static void cmocka_test(void **name)
{
    if (!strcmp(*name, "skips"))
        skip();
    assert_true(test_run(*name));
}

static int cmocka_main(char **name, int count)
{
    struct CMUnitTest tests[TESTS_MOST] = {0};
    for (int i = 0; i < count && i < TESTS_MOST; i++)
        tests[i] = (struct CMUnitTest){name[i], cmocka_test, .initial_state = name[i]};
    return cmocka_run_group_tests(tests, NULL, NULL) != 0;
}

/* The child's error goes to a file, of which munit prints a copy. */
static void munit_child_run(const char *name, FILE *errors)
{
    if (test_run(name))
        _exit(0);
    dup2(fileno(errors), STDERR_FILENO);
    fprintf(stderr, "Error: tests.c:%d: assertion failed: test_run(name)\n", __LINE__);
    abort();
}

static bool munit_run(const char *name)
{
    int status = 0;
    char error[100] = "";
    FILE *errors = tmpfile();
    if (!strcmp(name, "five"))
        printf("%-37s\n%-37s", "raft/sized", "  nodes=5, log=0");
    else
        printf("raft/%-32s", name);
    fflush(stdout);
    if (!fork())
        munit_child_run(name, errors);
    wait(&status);
    puts(status ? "[ ERROR ]" : "[ OK    ] [ 0.00100000 / 0.00100000 CPU ]");
    fflush(stdout);
    rewind(errors);
    if (fgets(error, sizeof error, errors))
        fprintf(stderr, "%sError: child killed by signal 6\n", error);
    fclose(errors);
    return !status;
}

static bool nuraft_run(const char *name)
{
    printf("[ .... ] %s test\n", name);
    fflush(stdout);
    const bool has_passed = test_run(name);
    printf(has_passed ? "\033[1A\r[ \033[32mPASS\033[0m ] %s test (1 ms)\n" : "[ FAIL ] %s test (1 ms)\n", name);
    return has_passed;
}

int main(int argc, char **argv)
{
    if (!strcmp(argv[1], "cmocka"))
        return cmocka_main(argv + 2, argc - 2);

    const bool is_munit = !strcmp(argv[1], "munit");
    int passed = 0;
    if (is_munit)
        puts("Running test suite with seed 0x00000001...");
    for (int i = 2; i < argc; i++) {
        if (!strcmp(argv[1], "none"))
            passed += test_run(argv[i]);
        else
            passed += is_munit ? munit_run(argv[i]) : nuraft_run(argv[i]);
    }
    if (is_munit)
        printf("%d of %d (50%%) tests successful, 0 (0%%) test skipped.\n", passed, argc - 2);
    if (!strcmp(argv[1], "nuraft") && passed < argc - 2)
        printf("%d tests passed, %d tests failed out of %d (1 ms)\n", passed, argc - 2 - passed, argc - 2);
    return passed < argc - 2;
}
