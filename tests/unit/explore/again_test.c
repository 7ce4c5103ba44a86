/* The contract of again_run. A stand-in for the simulator lets pipes decide the order in which jobs end. */
#include "explore/again.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "explore/simulator.h"
#include "lib/check.h"
#include "trace/slow.h"
#include "util/monotonic.h"

/* A job's seed is its role, and its exit status. */
enum role {
    SKIPPED,
    QUICK,
    GATED,       /* ends after another job was reported */
    ENDLESS,     /* ends only if it is stopped */
    AFTER_START, /* ends after an endless job has started */
};

static int gate[2], started[2];
static char scratch[PATH_MAX];

static const char *value_of(char **word, const char *option)
{
    while (strcmp(*word, option) != 0)
        word++;
    return word[1];
}

static int simulate(int count, char **word)
{
    const int role = (int)strtol(value_of(word, "--seed"), NULL, 10);
    char text[64] = "";
    FILE *plan = fopen(value_of(word, "--plan"), "re");
    (void)count;
    if (!plan)
        return 99;
    const bool has_plan = fgets(text, sizeof text, plan) && !strcmp(text, "delays 7\n");
    fclose(plan);
    if (role == GATED && read(gate[0], text, 1) != 1)
        return 99;
    if (role == AFTER_START && read(started[0], text, 1) != 1)
        return 99;
    if (role == ENDLESS && write(started[1], "", 1) == 1)
        pause();
    return has_plan ? role : 99;
}

struct batch {
    enum role role[4];
    enum again_next answer;
    int stop;
    bool stops;
    char made[5], ended[5]; /* the numbers of jobs, in order */
};

static bool job_make(void *context, size_t job, struct again_job *out)
{
    struct batch *b = context;
    b->made[strlen(b->made)] = (char)('0' + job);
    if (b->role[job] == SKIPPED)
        return false;
    out->seed = b->role[job];
    return plan_read(&out->plan, "delays 7", NULL);
}

static enum again_next job_ended(void *context, size_t job, const struct explore_outcome *outcome, const char *path,
                                 struct drd_error *e)
{
    struct batch *b = context;
    b->ended[strlen(b->ended)] = (char)('0' + job);
    b->stop = b->stops;
    assert_memory_equal(path, scratch, strlen(scratch));
    assert_int_equal(outcome->stopped, b->role[job] == ENDLESS);
    if (!outcome->stopped)
        assert_int_equal(outcome->status, b->role[job]);
    assert_int_equal(write(gate[1], "", 1), 1);
    if (b->answer == AGAIN_ERROR)
        error_set(e, DRD_EXIT_CANNOT, "refused");
    return b->answer;
}

static struct again again_of(struct batch *b, unsigned jobs)
{
    return (struct again){.jobs = jobs, .stop = &b->stop, .make = job_make, .ended = job_ended, .context = b};
}

static void runs_as(const struct again *a, const char *made, const char *ended)
{
    const struct batch *b = a->context;
    struct drd_error e = {0};
    assert_int_equal(again_run(a, 4, &e), b->answer != AGAIN_ERROR);
    assert_string_equal(b->made, made);
    assert_string_equal(b->ended, ended);
}

static void runs_all_jobs_that_are_not_skipped(void **state)
{
    (void)state;
    struct batch b = {.role = {QUICK, SKIPPED, QUICK, SKIPPED}, .answer = AGAIN_GO_ON};
    const struct again a = again_of(&b, 1);
    runs_as(&a, "0123", "02");
}

static void enough_lets_running_jobs_finish(void **state)
{
    (void)state;
    struct batch b = {.role = {QUICK, GATED, QUICK, QUICK}, .answer = AGAIN_ENOUGH};
    const struct again a = again_of(&b, 2);
    runs_as(&a, "01", "01");
}

static void found_awaits_earlier_jobs_and_cancels_later_jobs(void **state)
{
    (void)state;
    struct batch b = {.role = {GATED, AFTER_START, ENDLESS, QUICK}, .answer = AGAIN_FOUND};
    const struct again a = again_of(&b, 3);
    runs_as(&a, "012", "10");
}

static void a_stop_cancels_all_jobs(void **state)
{
    (void)state;
    struct batch b = {.role = {ENDLESS, AFTER_START, QUICK, QUICK}, .answer = AGAIN_GO_ON, .stops = true};
    const struct again a = again_of(&b, 2);
    runs_as(&a, "01", "1");
}

static void nothing_starts_after_the_deadline(void **state)
{
    (void)state;
    struct batch b = {.role = {QUICK, QUICK, QUICK, QUICK}, .answer = AGAIN_GO_ON};
    struct again a = again_of(&b, 2);
    a.deadline = monotonic_seconds();
    runs_as(&a, "", "");
}

static void a_job_that_takes_too_long_is_reported(void **state)
{
    (void)state;
    struct batch b = {.role = {ENDLESS}, .answer = AGAIN_GO_ON};
    struct again a = again_of(&b, 1);
    a.patience = 1;
    runs_as(&a, "0123", "0");
}

static void an_error_leaves_the_pool_ready_for_the_next_batch(void **state)
{
    (void)state;
    struct batch b = {.role = {ENDLESS, AFTER_START, QUICK, QUICK}, .answer = AGAIN_ERROR};
    struct again a = again_of(&b, 0);
    a.pool = explore_pool_create(&a.setting, 2, scratch, NULL);
    runs_as(&a, "01", "1");
    b = (struct batch){.role = {QUICK}, .answer = AGAIN_GO_ON};
    runs_as(&a, "0123", "0");
    explore_pool_destroy(a.pool);
}

static int set_up(void **state)
{
    char entered[PATH_MAX];
    (void)state;
    scratch_enter(entered, sizeof entered);
    explore_simulate_by(simulate);
    unsetenv(SLOW_VARIABLE);
    return !realpath(".", scratch) || setenv("TMPDIR", scratch, 1) || pipe(gate) || pipe(started);
}

/* rmdir fails if again_run has left a file behind. */
static int tear_down(void **state)
{
    (void)state;
    for (int end = 0; end < 2; end++) {
        close(gate[end]);
        close(started[end]);
    }
    const bool is_removed = !chdir("..") && !rmdir(scratch);
    *strrchr(scratch, '/') = 0;
    return !is_removed || setenv("TMPDIR", scratch, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(runs_all_jobs_that_are_not_skipped),
        TEST(enough_lets_running_jobs_finish),
        TEST(found_awaits_earlier_jobs_and_cancels_later_jobs),
        TEST(a_stop_cancels_all_jobs),
        TEST(nothing_starts_after_the_deadline),
        TEST(a_job_that_takes_too_long_is_reported),
        TEST(an_error_leaves_the_pool_ready_for_the_next_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
