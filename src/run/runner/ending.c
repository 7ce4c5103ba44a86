#include "runner/ending.h"

#include <regex.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "runner/harness.h"
#include "runner/output.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/temporary.h"
#include "util/text.h"

#define GRACE_SECONDS 0.5
#define QUICK_SECONDS 0.5 /* A run this short is cheap to repeat. */
#define REPEAT_SECONDS 3
#define PYTEST_USAGE 4
#define PYTEST_NO_TESTS 5

static bool hides_skips(const struct runner_test *t)
{
    if (!t->seen || !t->is_go || (t->command.count > 1 && *t->command.word[1] != '-'))
        return false;
    for (size_t i = 1; i < t->command.count; i++)
        if (words_option(&t->command.word[i], "-test.v --test.v", ""))
            return false;
    return true;
}

static bool is_left_out(const struct test_end *end)
{
    return end->ending == TEST_SKIPPED || end->ending == TEST_NOT_FOUND;
}

/* ---- what the output says ---- */

static void ending_set(struct test_end *out, enum test_ending ending, const char *text)
{
    out->ending = ending;
    text_copy(text, out->text, sizeof out->text);
}

static void skip_set(struct test_end *out, const struct results *r, const char *default_reason)
{
    ending_set(out, TEST_SKIPPED, *r->skip_reason ? r->skip_reason : default_reason);
    text_copy(r->skip_place, out->place, sizeof out->place);
}

/* A test that passed has run its own body, even if all its subtests were skipped. */
static void go_success_read(const struct results *r, struct test_end *out)
{
    if (results_find(r, NULL, TEST_PASSED))
        return;

    if (results_find(r, NULL, TEST_SKIPPED)) {
        skip_set(out, r, "");
    } else if (!r->tally.verdicts) {
        out->ending = TEST_SKIPPED;
        snprintf(out->text, sizeof out->text, "the program exited without running the test%s%s",
                 *r->last_line ? ": " : "", r->last_line);
    } else if (r->tally.empty_programs >= r->tally.verdicts) {
        ending_set(out, TEST_NOT_FOUND, "the program has no test that matches the pattern");
    }
}

static void success_read(const struct runner_test *t, const struct results *r, struct test_end *out)
{
    /* A script may go on with checks of its own. */
    const bool is_script = !t->runner || t->runner == &runner_ctest;
    if (r->tally.shows & SHOWS_RAN || (is_script && !(r->tally.last & SHOWS_LEFT_OUT)))
        return;

    if (r->tally.shows & SHOWS_SKIPPED)
        skip_set(out, r,
                 r->tally.shows & SHOWS_CTEST ? "ctest skipped it because of its exit status or its output" : "");
    else if (r->tally.shows & SHOWS_NO_TESTS && !(r->tally.shows & SHOWS_BEGAN))
        ending_set(out, TEST_NOT_FOUND, "the program ran no test");
}

/* ctest applies SKIP_REGULAR_EXPRESSION to the whole output, whatever the exit status. */
static bool skip_pattern_matches(const struct runner_test *t, const char *output)
{
    bool matches = false;
    for (size_t i = 0; !matches && i < t->skip_patterns.count; i++) {
        regex_t pattern;
        if (regcomp(&pattern, t->skip_patterns.word[i], REG_EXTENDED | REG_NOSUB))
            continue;
        matches = !regexec(&pattern, output, 0, NULL, 0);
        regfree(&pattern);
    }
    return matches;
}

void runner_ending_read(const struct runner_test *t, int status, char *output, struct test_end *out)
{
    const bool is_skipped = skip_pattern_matches(t, output);
    struct results r = {0};
    secret_hide(output, strlen(output)); /* A secret that is cut would pass the filter of DRD's output. */
    if (is_skipped || !status || status == PYTEST_USAGE)
        results_parse(&r, output, strlen(output));

    const bool lacks_test = status == PYTEST_NO_TESTS || (status == PYTEST_USAGE && r.tally.shows & SHOWS_WRONG_ID);
    *out = (struct test_end){.ending = TEST_PASSED};
    if (is_skipped)
        skip_set(out, &r, "its output matches SKIP_REGULAR_EXPRESSION");
    else if (status && status == t->skip_status)
        ending_set(out, TEST_SKIPPED, "its exit status tells make to skip it");
    else if (t->is_munit)
        out->ending = munit_ending_read(t, status, output);
    else if (t->runner == &runner_pytest && lacks_test)
        ending_set(out, TEST_NOT_FOUND, "pytest did not find the test again; its id may change between runs");
    else if (status)
        out->ending = TEST_FAILED;
    else if (t->is_go)
        go_success_read(&r, out);
    else
        success_read(t, &r, out);
    results_fini(&r);
}

/* ---- without DRD ---- */

static bool native_once(const struct runner_test *t, bool is_verbose, double seconds, const volatile int *stop,
                        struct test_end *out, char **output)
{
    struct words command = {0};
    struct words environment = {0};
    for (size_t i = 0; i < t->command.count; i++)
        if (!words_have(t->own_flags.word, t->command.word[i]))
            words_add(&command, t->command.word[i]);
    if (is_verbose)
        words_insert(&command, 1, "-test.v=true");
    variables_of_user(&environment);
    for (size_t i = 0; i < t->environment.count; i++)
        if (!words_have(t->own_flags.word, t->environment.word[i]))
            words_add(&environment, t->environment.word[i]);

    /* A Go test enforces its limit by itself, and prints its goroutines. */
    const bool has_own_limit = t->seconds > 0 && !t->is_go && (seconds <= 0 || t->seconds <= seconds);
    const struct native_command native = {.word = command.word,
                                          .directory = t->directory,
                                          .environment = environment.word,
                                          .seconds = has_own_limit ? t->seconds : seconds,
                                          .grace = GRACE_SECONDS,
                                          .signal = t->is_go ? SIGQUIT : 0, /* Go prints its goroutines. */
                                          .is_merged = true,
                                          .stop = stop};
    struct native_result r;
    const bool is_started = native_run(&native, &r, NULL);
    words_fini(&command);
    words_fini(&environment);
    if (!is_started)
        return false;

    if (output) {
        free(*output);
        *output = xstrdup(r.output);
    }
    *out = (struct test_end){.ending = TEST_STOPPED};
    if (!r.is_stopped) {
        runner_ending_read(t, r.status, r.output, out);
    } else if (has_own_limit && r.seconds >= t->seconds) {
        *out = (struct test_end){.ending = TEST_FAILED, .is_timeout = true};
        snprintf(out->text, sizeof out->text, "the test exceeded its time limit of %g s", t->seconds);
    }
    if (!is_verbose && hides_skips(t) && out->ending == TEST_SKIPPED)
        *out = (struct test_end){.ending = TEST_PASSED}; /* A test that closes its output hides the final PASS. */
    out->seconds = r.seconds;
    out->status = r.status;
    out->is_killed = r.is_stopped;
    native_result_fini(&r);
    return true;
}

/* The first run, with -test.v, has failed. A plain run that fails too takes its place, because its output is what the
 * user sees. If the test fails only with -test.v, which the user did not ask for, the plain pass counts. In all other
 * cases the first failure stays: it may have needed a cold cache. */
static void verbose_failure_check(const struct runner_test *t, double seconds, const volatile int *stop,
                                  struct test_end *out, char **output)
{
    struct test_end plain;
    struct test_end verbose;
    char *plain_output = NULL;
    if (!native_once(t, false, seconds, stop, &plain, &plain_output))
        return;

    bool plain_counts = plain.ending == TEST_FAILED;
    if (plain.ending == TEST_PASSED && native_once(t, true, seconds, stop, &verbose, NULL))
        plain_counts = verbose.ending == TEST_FAILED;
    if (plain_counts)
        *out = plain;
    if (plain_counts && output) {
        free(*output);
        *output = plain_output;
    } else {
        free(plain_output);
    }
}

bool runner_test_run(const struct runner_test *t, double seconds, const volatile int *stop, struct test_end *out,
                     char **output)
{
    if (t->skipped) {
        *out = (struct test_end){.ending = TEST_SKIPPED};
        text_copy(t->skipped, out->text, sizeof out->text);
        return true;
    }
    if (!hides_skips(t) || t->seen->runs_natively)
        return native_once(t, false, seconds, stop, out, output);

    if (!native_once(t, true, seconds, stop, out, output))
        return false;
    if (is_left_out(out) || out->ending == TEST_STOPPED)
        return true;
    t->seen->runs_natively = true;
    if (out->ending == TEST_FAILED) {
        verbose_failure_check(t, seconds, stop, out, output);
        return true;
    }
    return out->seconds > QUICK_SECONDS || native_once(t, false, seconds, stop, out, output);
}

/* ---- under DRD ---- */

static bool run_ending_read(const struct runner_test *t, const char *run, struct run_output *output,
                            struct test_end *out)
{
    *out = (struct test_end){.ending = TEST_STOPPED};
    if (!output_read(run, output))
        return false;
    runner_ending_read(t, output->status, output->text, out);
    free(output->text);
    output->text = NULL;
    return true;
}

static void verbose_repeat(const struct runner_test *t, bool is_simulated, struct test_end *out)
{
    char self[PATH_MAX];
    char scratch[PATH_MAX];
    char run[PATH_MAX];
    if (!realpath("/proc/self/exe", self) || !temporary_tree_create("drd-skip", scratch, NULL))
        return;
    snprintf(run, sizeof run, "%.4000s/verbose.drd", scratch);

    struct words command = {0};
    words_add_all(&command, (char *[]){self, is_simulated ? "simulate" : "record", "-o", run, "--", t->command.word[0],
                                       "-test.v=true", NULL});
    words_add_all(&command, t->command.word + 1);
    const struct native_command native = {.word = command.word,
                                          .directory = t->directory,
                                          .environment = t->environment.word,
                                          .seconds = REPEAT_SECONDS,
                                          .grace = GRACE_SECONDS,
                                          .is_merged = true};
    struct native_result r;
    struct run_output output;
    struct test_end end;
    if (native_run(&native, &r, NULL) && !r.is_stopped && run_ending_read(t, run, &output, &end) && is_left_out(&end))
        *out = end;
    native_result_fini(&r);
    words_fini(&command);
    temporary_tree_remove(scratch);
}

bool runner_test_has_passed(const struct runner_test *t, const char *run)
{
    struct run_output output;
    struct test_end end;
    return run_ending_read(t, run, &output, &end) && end.ending == TEST_PASSED;
}

bool runner_starts_companion(const struct runner_test *t, const char *text)
{
    return t->companions.count && text_starts_any(text, (const char *const *)t->companions.word);
}

bool runner_test_was_left_out(const struct runner_test *t, const char *run, struct test_end *out)
{
    struct run_output output;
    if (!run_ending_read(t, run, &output, out))
        return false;
    const bool may_hide_skip =
        out->ending == TEST_SKIPPED || (out->ending == TEST_PASSED && output.events <= OUTPUT_SKIP_EVENTS);
    if (!may_hide_skip || !hides_skips(t))
        return is_left_out(out);

    *out = (struct test_end){.ending = TEST_PASSED};
    bool *runs = output.is_simulated ? &t->seen->runs_simulated : &t->seen->runs_recorded;
    if (!*runs)
        verbose_repeat(t, output.is_simulated, out);
    *runs = !is_left_out(out);
    return !*runs;
}
