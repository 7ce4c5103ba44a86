/* A test program that behaves as munit does: its arguments, its child for each test, and its output. Debian has no
 * munit. -DFIXED cures the flaky test, and -DWORSE also breaks the test whose name extends that test's name. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHECK(condition)                                                                                               \
    if (!(condition))                                                                                                  \
    exit(fprintf(stderr, "Error: %s:%d: assertion failed: %s\n", __FILE__, __LINE__, #condition) > 0)

#ifndef COLUMN
#define COLUMN 37
#endif

enum { OK, FAIL, SKIP };

static void passes(int size)
{
}

static void fails(int size)
{
    CHECK(size == 7);
}

static void is_flaky(int size)
{
#ifndef FIXED
    unsigned char coin;
    CHECK(getrandom(&coin, 1, 0) == 1 && coin % 2);
#endif
}

static void is_small(int size)
{
    CHECK(size < 5);
}

static void crashes(int size)
{
    *(volatile int *)NULL = size;
}

static void is_silent(int size)
{
    exit(FAIL);
}

static void skips(int size)
{
    exit(SKIP);
}

static void hangs(int size)
{
    pause();
}

static const struct test {
    const char *name;
    void (*run)(int size);
    int size[2];
} tests[] = {
    {"vote/Once", passes},
    {"vote/OnceMore", fails},
    {"vote/Skip", skips},
    {"vote/Size", is_small, {3, 5}},
    {"voter/Open", passes},
    {"flaky/Coin", is_flaky},
#ifdef WORSE
    {"flaky/CoinTwice", fails},
#else
    {"flaky/CoinTwice", passes},
#endif
    {"bad/Crash", crashes},
    {"bad/Silent", is_silent},
    {"bad/ANameThatIsLongerThanItsWholeColumn", fails},
    {"hang/Forever", hangs},
    {NULL},
};

static int ran, failed;

static void child_run(const struct test *t, int size)
{
    char said[256];
    int status;
    FILE *buffer = tmpfile();
    fflush(stdout);
    if (!fork()) {
        dup2(fileno(buffer), STDERR_FILENO);
        t->run(size);
        exit(OK);
    }
    wait(&status);
    const int result = WIFEXITED(status) ? WEXITSTATUS(status) : FAIL;
    ran += result != SKIP;
    failed += result == FAIL;
    printf("[ %-5s ]\n", WIFEXITED(status) ? (const char *[]){"OK", "FAIL", "SKIP"}[result] : "ERROR");
    fflush(stdout);
    rewind(buffer);
    fwrite(said, 1, fread(said, 1, sizeof said, buffer), stderr);
    if (WIFSIGNALED(status))
        fprintf(stderr, "Error: child killed by signal %d\n", WTERMSIG(status));
    fclose(buffer);
}

static void test_run(const struct test *t, int size)
{
    printf("%-*s%s", COLUMN, t->name, *t->size ? "\n" : "");
    if (!*t->size)
        child_run(t, 0);
    for (int i = 0; *t->size && i < (size ? 1 : 2); i++) {
        printf("  size=%-*d", COLUMN - (int)strlen("  size="), size ? size : t->size[i]);
        child_run(t, size ? size : t->size[i]);
    }
}

static bool is_selected(const char *name, char **filter, int filters)
{
    for (int i = 0; i < filters; i++) {
        if (strlen(filter[i]) >= strcspn(name, "/") && !strncmp(name, filter[i], strlen(filter[i])))
            return true;
    }
    return !filters;
}

int munit_suite_main(int argc, char **argv)
{
    int size = 0;
    int filters = 0;
    for (int i = 1; i < argc; i++) {
        if (!strcmp(argv[i], "--list")) {
            for (const struct test *t = tests; t->name; t++)
                puts(t->name);
            return 0;
        }
        if (!strcmp(argv[i], "--param"))
            size = atoi(argv[i += 2]);
        else
            argv[filters++] = argv[i];
    }

    puts("Running test suite with seed 0x00000001...");
    for (const struct test *t = tests; t->name; t++) {
        if (is_selected(t->name, argv, filters))
            test_run(t, size);
    }
    if (ran)
        printf("%d of %d (50%%) tests successful, 0 (0%%) test skipped.\n", ran - failed, ran);
    else
        fputs("No tests run, 1 (100%) skipped.\n", stderr);
    return failed > 0;
}

int main(int argc, char **argv)
{
    return munit_suite_main(argc, argv);
}
