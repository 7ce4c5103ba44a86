/* No command dies of a run that lib/random_run.h invents. With sanitizers, none reads or writes where it must not.
 *   unit_conclude random_runs_test [FIRST COUNT [DIRECTORY]]    other seeds; with a directory, it only writes their
 * runs */
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/check.h"
#include "lib/random_run.h"
#include "util/alloc.h"
#include "util/error.h"

static unsigned long first = 1, count = 48;
static const char *kept;

/* What the runs of the usual seeds must reach, or the generator has become too tame. */
static const char *const reached[] = {"\"violated\"", "\"no_leader\"", "\"all_down\""};
#define REACHED (sizeof reached / sizeof *reached)
static bool is_reached[REACHED];

/* A worker's death may leave the status alone, so the messages count too. */
static bool survives(unsigned long seed, const char *words)
{
    char *line = xasprintf("XDG_CACHE_HOME=$PWD/cache exec '%s/drd' %s >out 2>err", DRD_BUILD_DIR, words);
    const int status = system(line);
    char *out = file_text("out"), *err = file_text("err");
    const bool has_report = strstr(err, "Sanitizer") || strstr(err, "runtime error") || strstr(err, "Assertion");
    const bool is_good = WIFEXITED(status) && WEXITSTATUS(status) < DRD_EXIT_FATAL && !has_report;
    if (!is_good)
        fprintf(stderr, "seed %lu: drd %s: wait status %#x\n%s", seed, words, status, err);
    for (size_t i = 0; i < REACHED; i++)
        is_reached[i] |= strstr(out, reached[i]) != NULL;
    free(out);
    free(err);
    free(line);
    return is_good;
}

static void no_command_dies(void **state)
{
    /* The model and the conclusion are the same for all commands, so the others take turns. */
    static const char *const others[] = {"explain -v run.drd",      "triage run.drd",     "log run.drd",
                                         "diff run.drd before.drd", "explain -v run.drd", "report -o run.html run.drd"};
    char scratch[PATH_MAX];
    bool is_good = true;
    (void)state;
    scratch_enter(scratch, sizeof scratch);
    random_run_write("run.drd", 0);
    for (unsigned long seed = first; seed < first + count; seed++) {
        assert_int_equal(rename("run.drd", "before.drd"), 0);
        random_run_write("run.drd", seed);
        is_good &= survives(seed, "explain --json run.drd");
        is_good &= survives(seed, others[seed % (sizeof others / sizeof *others)]);
    }
    scratch_leave(scratch);
    assert_true(is_good);
    for (size_t i = 0; i < REACHED && first == 1; i++) {
        if (!is_reached[i])
            fail_msg("no run has %s", reached[i]);
    }
}

static void runs_are_written(void **state)
{
    (void)state;
    for (unsigned long seed = first; seed < first + count; seed++) {
        char *path = xasprintf("%s/%lu.drd", kept, seed);
        random_run_write(path, seed);
        free(path);
    }
}

int main(int argc, char **argv)
{
    if (argc > 2) {
        first = strtoul(argv[1], NULL, 10);
        count = strtoul(argv[2], NULL, 10);
        kept = argv[3];
    }
    const struct CMUnitTest tests[] = {cmocka_unit_test(no_command_dies)};
    const struct CMUnitTest writing[] = {cmocka_unit_test(runs_are_written)};
    return kept ? cmocka_run_group_tests(writing, NULL, NULL) : cmocka_run_group_tests(tests, NULL, NULL);
}
