/* drd catch: from a project's own test command to the explained failure. */
#include "cli/cmd.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "cache/verdicts.h"
#include "catch/catch.h"
#include "catch/target_log.h"
#include "doc/draw.h"
#include "doc/fold.h"
#include "launch/duration.h"
#include "launch/keep_failure.h"
#include "launch/service_command.h"
#include "outputs/ci_output.h"
#include "store/fruitless.h"
#include "util/alloc.h"
#include "util/processors.h"
#include "util/term.h"
#include "verdict/verdict.h"
#include "views/run_view.h"

#define SECONDS_STANDARD 300
#define RUNS_STANDARD 1000
#define SCREEN_ROWS 10 /* of each outcome, so that they do not push the failures off a terminal */
#define LOG_FIRST_SECONDS 4
#define LOG_LAST_SECONDS 60
#define NO_NUMBER INT64_MIN

static struct args_list reports;
static const char *duration, *known, *shard, *junit, *markdown;
static int64_t runs = NO_NUMBER, jobs = NO_NUMBER;
static bool github, faults, strict;

static const struct args_option options[] = {
    {ARGS_LIST, 0, "failed", "FILE", "search for the failures in this report or directory (repeatable)", &reports},
    {ARGS_STRING, 't', "for", "DURATION", "share this time among the tests (default: 5min, unless --runs is given)",
     &duration},
    {ARGS_INT, 'n', "runs", "N", "run each test at most N times (default: 1000, unless --for is given)", &runs},
    {ARGS_INT, 'j', "jobs", "N", "run N at a time (default: one per processor)", &jobs},
    {ARGS_FLAG, 'f', "faults", NULL, "inject faults, and look for bugs of the Raft library instead of flaky tests",
     &faults},
    {ARGS_FLAG, 0, "strict", NULL, "count notes too: missed deadlines, and Raft rules broken without harm", &strict},
    {ARGS_STRING, 0, "known", "FILE", "read known fingerprints from FILE, one per line", &known},
    {ARGS_STRING, 0, "shard", "I/N", "take share I of N of the tests", &shard},
    {ARGS_STRING, 0, "junit", "FILE", "write JUnit XML, for GitLab and Jenkins", &junit},
    {ARGS_STRING, 0, "markdown", "FILE", "append a summary, for $GITHUB_STEP_SUMMARY", &markdown},
    {ARGS_FLAG, 0, "github", NULL, "print one GitHub Actions annotation per new failure", &github},
    {0},
};

struct session {
    struct cmd_context *cmd;
    struct words command;
    struct known known;
    struct failed_tests failed;
    struct symptom failing_line;
    struct runner_tests tests;
    struct catch catch;
    FILE *junit, *markdown;
    struct progress bar;
    char status[160];
    double logged; /* seconds of the search at the last line of progress */
    bool is_examining;
    double examined_from, examined_for; /* seconds */
};

/* ---- while it runs ---- */

/* A log has no bar. It gets its first line soon, and then lines at growing intervals. */
static void progress_log(struct session *s)
{
    const double seconds = s->catch.seconds;
    if (!s->bar.silent || s->cmd->json ||
        seconds < s->logged + MIN(MAX(s->logged, LOG_FIRST_SECONDS), LOG_LAST_SECONDS))
        return;
    s->logged = seconds;
    fprintf(stderr, "drd: %s, after %.0f s\n", s->status, seconds);
}

static void progress_show(void *context)
{
    struct session *s = context;
    const struct catch *c = &s->catch;
    if (s->is_examining) {
        s->bar.what = "looking for the cause";
        progress_step(&s->bar, (uint64_t)(1000 * MIN(c->seconds - s->examined_from, s->examined_for)),
                      (uint64_t)(1000 * s->examined_for));
        return;
    }

    uint64_t done = 0;
    size_t begun = 0;
    for (size_t i = 0; i < c->tests; i++) {
        done += catch_runs(&c->test[i]);
        begun += catch_runs(&c->test[i]) > 0;
    }
    snprintf(s->status, sizeof s->status, "%zu of %zu tests, %" PRIu64 " runs, %zu failed", begun, c->tests, done,
             catch_failed(c));
    s->bar.what = s->status;
    progress_log(s);

    const uint64_t total = c->options.seconds ? c->options.seconds * 1000 : c->options.runs * c->tests;
    const uint64_t so_far = c->options.seconds ? (uint64_t)(c->seconds * 1000) : done;
    progress_step(&s->bar, so_far < total ? so_far : total, total);
}

/* A log has no bar, so it needs a line that says what takes the time. */
static void examination_print(void *context, const struct catch_failure *f, uint64_t seconds)
{
    struct session *s = context;
    s->is_examining = true;
    s->examined_from = s->catch.seconds;
    s->examined_for = (double)seconds;
    progress_finish(&s->bar);
    fputs("drd: looking for the cause in ", stderr);
    catch_text_name(&s->catch, f->test, stderr);
    fprintf(stderr, ", for up to %" PRIu64 " s\n", seconds);
}

static void sighting_print(void *context, size_t test, const struct catch_seen *seen)
{
    struct session *s = context;
    progress_finish(&s->bar);
    fputs("drd: ", stderr);
    catch_text_name(&s->catch, test, stderr);
    fputs(" has failed: ", stderr);
    catch_seen_print(seen, stderr);
}

static void failure_print(void *context, const struct catch_failure *f)
{
    struct session *s = context;
    struct verdict_style style = cmd_style(s->cmd);
    style.width = verdict_width();
    progress_finish(&s->bar);
    s->is_examining = false;
    if (!s->cmd->json && catch_has_lines(&s->catch, f))
        catch_text_failure(&s->catch, f, f->has_screen, &style, stdout);
    fflush(stdout);
}

static void run_finish(const char *path, bool has_stacks)
{
    run_view_finish(path);
    if (has_stacks)
        keep_programs(path);
    else
        keep_self_contained(path);
}

/* ---- before and after ---- */

static bool has_test_reports(void)
{
    return reports.count && !service_command();
}

static bool log_take(struct session *s, struct catch_options *o, struct drd_error *e)
{
    if (reports.count > 1)
        return error_set(e, DRD_EXIT_USAGE, "a service takes --failed once; give the log of the server that failed");
    o->logged = &s->failing_line;
    return target_log_read(reports.item[0], &s->failing_line, e);
}

static bool options_read(struct session *s, struct catch_options *o, struct drd_error *e)
{
    if (runs != NO_NUMBER && runs < 1)
        return error_set(e, DRD_EXIT_USAGE, "--runs expects a number of at least 1");
    if (jobs != NO_NUMBER && jobs < 1)
        return error_set(e, DRD_EXIT_USAGE, "--jobs expects a number of at least 1");
    if (duration && !duration_read(duration, &o->seconds, e))
        return false;
    if (shard && !ci_shard_read(shard, &o->shard_index, &o->shards, e))
        return false;

    o->runs = runs == NO_NUMBER ? 0 : (uint64_t)runs;
    if (!o->runs && !o->seconds) {
        o->runs = RUNS_STANDARD;
        o->seconds = SECONDS_STANDARD;
        o->stops_at_first = true;
    }
    const int64_t wanted = jobs == NO_NUMBER ? processors_usable() : jobs;
    o->jobs = wanted < WORKERS_MOST ? (unsigned)wanted : WORKERS_MOST - 1;
    o->is_strict = strict;
    o->search.setting.faults = faults;
    o->search.setting.strikes = faults ? model_default.until : 0;
    o->search.model = faults ? &model_default : NULL;
    if (service_command() && reports.count && !log_take(s, o, e))
        return false;
    if (!service_command_prepare(s->cmd, NULL, true))
        return false;
    if (service_command())
        service_command_aim(&o->search);
    o->are_flaky = has_test_reports();
    o->search.known = known ? &s->known : NULL;
    return !known || known_read(&s->known, known, e);
}

static bool tests_build(struct session *s, const volatile int *stop, struct drd_error *e)
{
    for (size_t i = 0; has_test_reports() && i < reports.count; i++)
        if (!failed_read(&s->failed, reports.item[i], e))
            return false;
    if (has_test_reports() && !s->failed.count)
        return true;

    words_add_all(&s->command, s->cmd->argv);
    if (!s->command.count && !runner_guess(&s->command))
        return error_set(e, DRD_EXIT_USAGE, "no command to run: give the one that runs your tests after --");
    if (isatty(STDERR_FILENO) && !service_command())
        fputs("drd: building the tests\n", stderr);

    const struct runner_request request = {
        .command = s->command.word, .failed = has_test_reports() ? &s->failed : NULL, .stop = stop};
    if (!runner_build(&request, &s->tests, e))
        return false;
    if (service_command()) {
        free(s->tests.test->name);
        s->tests.test->name = xstrdup(service_command()->procfile);
        return true;
    }
    if (s->tests.runner || (faults && runner_go_split(&s->tests)))
        return true;

    /* The command may be a script that starts a runner, or a test program. */
    const char *warning = runner_script_prepare(&s->tests);
    if (warning)
        cmd_warn("%s", warning);
    if (reports.count)
        cmd_warn("%s is no known test runner, so --failed cannot select its tests: it runs as a whole",
                 s->command.word[0]);
    return true;
}

static bool search(struct session *s, struct drd_error *e)
{
    const struct catch *c = &s->catch;
    const bool has_text = !s->cmd->json;
    if (has_text && github)
        ci_commands_suspend();
    if (has_text)
        catch_text_start(c, stdout);
    fflush(stdout);

    const bool is_good = !c->tests || catch_run(&s->catch, e);
    progress_finish(&s->bar);
    if (is_good && !c->failures && !catch_has_error(c))
        fruitless_note();
    if (has_text && (is_good || c->failures || !catch_is_of_service(c))) {
        catch_text_end(c, verdict_width(), term_screen() ? SCREEN_ROWS : SIZE_MAX, stdout);
    }
    if (has_text && github) {
        ci_commands_resume();
        catch_github(c, stdout);
    }
    if (!has_text && is_good)
        catch_json(c, stdout);
    if (s->junit)
        catch_junit(c, s->junit);
    if (s->markdown)
        catch_markdown(c, s->markdown);
    return is_good;
}

static int run_catch(struct cmd_context *c)
{
    struct session s = {.cmd = c};
    struct catch_options o = {.search = {.holds = "mixed"},
                              .stop = cmd_catch_stop(),
                              .finish = run_finish,
                              .seen = sighting_print,
                              .found = failure_print,
                              .examine = examination_print,
                              .progress = progress_show,
                              .context = &s};
    struct drd_error *e = &c->error;
    /* --junit may name the report that --failed reads, so it is opened after that. */
    bool is_good = options_read(&s, &o, e) && tests_build(&s, o.stop, e) && ci_file_open(junit, "w", &s.junit, e) &&
                   ci_file_open(markdown, "a", &s.markdown, e);
    if (is_good) {
        o.command = s.command.word;
        catch_init(&s.catch, &o, &s.tests);
        is_good = search(&s, e);
    }
    is_good = ci_file_close(s.junit, junit, is_good ? e : NULL) && is_good;
    is_good = ci_file_close(s.markdown, markdown, is_good ? e : NULL) && is_good;

    const int failure = *o.stop == SIGINT ? 128 + SIGINT : cmd_failed(c);
    const int code = is_good ? catch_exit(&s.catch) : failure;
    for (size_t i = 0; i < s.catch.failures; i++)
        verdicts_add_run(s.catch.failure[i].run.path);
    catch_fini(&s.catch);
    runner_tests_fini(&s.tests);
    failed_fini(&s.failed);
    known_fini(&s.known);
    words_fini(&s.command);
    return code;
}

const struct drd_command cmd_catch = {
    .name = "catch",
    .summary = "search a project's tests for rare failures, and rank them",
    .positional = "[CMD [ARGUMENT...]]",
    .min = 0,
    .max = -1,
    .flags = CMD_COMMAND | CMD_JSON | CMD_DRIVES | CMD_PROBES,
    .options = options,
    .help = "Builds the tests of CMD once, and runs each test alone, many times, with delayed\n"
            "threads. Checks the rules of Raft in every run, also if the test passes. Keeps\n"
            "one self-contained run for each failure, and explains the top three.\n"
            "Ends with a table that ranks all findings. Those of rank 4 are only notes.\n"
            "For one test and no --for or --runs, stops at the first failure that counts.\n"
            "With --failed, says for each test whether it failed as it did in CI.\n"
            "Ctrl-C stops the search and prints the results so far.\n"
            "\n"
            "CMD is go test, gotestsum, cargo test, cargo nextest run, ctest, pytest, mvn,\n"
            "gradle, automake's make check, or a program of munit or GoogleTest, with your\n"
            "usual flags. Any other command counts as one test. The default is the usual\n"
            "command for the project in the current directory.\n"
            "\n"
            "CMD may be a Procfile. DRD then runs its nodes under kills, partitions and power\n"
            "failures, and checks with --put and --get that no acknowledged write is lost.\n"
            "A request is HTTP, a Redis command, or a shell command with the word PORT.\n"
            "With both requests, CMD may also be a script that starts the servers.\n"
            "With a server's log as --failed, the search ends at a failure with its error.\n"
            "\n"
            "Exit status: 0 no new failure, 1 new failures, 5 CMD selects no test, 125 the\n"
            "tests do not build, no run could be checked, or a check had an error,\n"
            "130 Ctrl-C.\n",
    .run = run_catch,
};
