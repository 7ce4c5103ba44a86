#include "runner/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "runner/gradle_whole.h"
#include "runner/group.h"
#include "runner/harness.h"
#include "runner/build_sandbox.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/temporary.h"
#include "util/text.h"

static const struct runner *const runners[] = {
    &runner_go,    &runner_gotestsum, &runner_cargo, &runner_nextest,
    &runner_maven, &runner_gradle,    &runner_ctest, &runner_pytest,
};
#define RUNNERS (sizeof runners / sizeof(const struct runner *))

/* ---- which runner ---- */

size_t runner_env_length(char *const *command)
{
    size_t length = 1;
    if (strcmp(text_base_name(command[0]), "env") != 0)
        return 0;
    while (command[length] && *command[length] != '-' && strchr(command[length], '='))
        length++;
    return command[length] ? length : 0;
}

/* `length` receives the number of words before the runner's arguments. */
static const struct runner *runner_find(char *const *command, size_t *length)
{
    const size_t env = runner_env_length(command);
    for (size_t i = 0; i < RUNNERS; i++) {
        *length = env + runners[i]->recognize(command + env);
        if (*length > env)
            return runners[i];
    }
    return NULL;
}

const struct runner *runner_of(char *const *command)
{
    size_t length;
    return command && *command ? runner_find(command, &length) : NULL;
}

bool runner_compiles(char *const *command)
{
    const struct runner *runner = runner_of(command);
    return runner && runner->compiles;
}

bool runner_has_project_file(const struct runner *runner)
{
    const char *list = runner->project_files;
    while (list && *list) {
        const size_t length = strcspn(list, " ");
        char name[NAME_MAX];
        snprintf(name, sizeof name, "%.*s", (int)length, list);
        if (!access(name, F_OK))
            return true;
        list += length + (list[length] == ' ');
    }
    return false;
}

bool runner_guess(struct words *command)
{
    for (size_t i = 0; i < RUNNERS && !command->count; i++) {
        const struct runner *runner = runners[i];
        if (!runner_has_project_file(runner))
            continue;
        words_add(command,
                  runner->wrapper && !access(runner->wrapper, X_OK) ? runner->wrapper : *runner->usual_command);
        words_add_all(command, runner->usual_command + 1);
    }
    return command->count > 0;
}

/* ---- steps of a build ---- */

static const char *line_start(const char *text, const char *at)
{
    while (at > text && at[-1] != '\n')
        at--;
    return at + strspn(at, " \t");
}

static const char *reason_find(const struct runner *runner, const struct native_result *r)
{
    const char *const text[] = {r->errors, r->output};
    for (const char *const *mark = runner->error_marks; *mark; mark++) {
        for (size_t i = 0; i < 2; i++) {
            const char *at = strstr(text[i], *mark);
            if (at)
                return line_start(text[i], at + (text_ends(*mark, "\n") ? strlen(*mark) : **mark == '\n'));
        }
    }
    const char *first = r->errors + strspn(r->errors, " \t\r\n");
    return *first ? first : r->output + strspn(r->output, " \t\r\n");
}

bool build_failed(const struct build *b, const struct native_result *r, struct drd_error *e)
{
    if (r->is_stopped)
        return error_set(e, DRD_EXIT_CANNOT, "the build of the tests was interrupted");

    secret_hide(r->errors, strlen(r->errors));
    secret_hide(r->output, strlen(r->output));
    const char *reason = reason_find(b->runner, r);
    if (!*reason)
        return error_set(e, DRD_EXIT_CANNOT, "the tests do not build: %s exited with status %d and printed nothing",
                         b->runner->name, r->status);
    const size_t length = strcspn(reason, "\r\n");
    if (build_sandbox_is_open()) /* The caller has other advice. */
        return error_set(e, DRD_EXIT_CANNOT, "%.*s", length < 380 ? (int)length : 380, reason);
    return error_set(e, DRD_EXIT_CANNOT, "the tests do not build: %.*s; run %s without drd to see all errors",
                     length < 380 ? (int)length : 380, reason, b->runner->name);
}

bool build_step(const struct build *b, char *const *command, struct native_result *r, struct drd_error *e)
{
    const struct native_command step = {
        .word = command, .directory = b->directory, .environment = b->environment.word, .stop = b->request->stop};
    if (!native_run(&step, r, e))
        return false;
    if (!r->status && !r->is_stopped)
        return true;
    build_failed(b, r, e);
    native_result_fini(r);
    return false;
}

bool build_wants(const struct build *b, const char *suite, const char *name)
{
    if (!b->request->failed)
        return true;
    if (!failed_has(&b->failed, suite, name))
        return false;
    for (size_t i = 0; i < b->failed.count; i++)
        build_mark(b, i, failed_is(&b->failed.test[i], suite, name));
    return true;
}

bool build_wants_dotted(const struct build *b, const char *name)
{
    const char *dot = strrchr(name, '.');
    char *suite = xstrndup(name, dot ? (size_t)(dot - name) : 0);
    const bool is_wanted = *suite && build_wants(b, suite, dot + 1);
    free(suite);
    return is_wanted;
}

void build_mark(const struct build *b, size_t failure, bool is_wanted)
{
    b->is_wanted[failure] = is_wanted;
    b->is_selected[failure] = b->is_selected[failure] || is_wanted;
}

void build_selects_suite(const struct build *b, const char *suite)
{
    for (size_t i = 0; i < b->failed.count; i++)
        b->is_selected[i] = b->is_selected[i] || failed_is_of_suite(&b->failed.test[i], suite);
}

void test_report_add(struct runner_test *t, const struct failed_test *report)
{
    t->report = array_add(t->report, t->reports, sizeof(const struct failed_test *));
    t->report[t->reports++] = report;
}

struct runner_test *build_add(struct build *b, const char *suite, const char *name, const char *directory)
{
    struct runner_test *t = ARRAY_ADD(b->tests->test, b->tests->count);
    *t = (struct runner_test){.name = xstrdup(name), .suite = xstrdup(suite), .directory = xstrdup(directory)};
    for (size_t i = 0; i < b->failed.count; i++) {
        if (b->is_wanted[i])
            test_report_add(t, &b->request->failed->test[i]);
        b->is_wanted[i] = false;
    }
    return t;
}

const struct failed_test *runner_test_report(const struct runner_test *t)
{
    for (size_t i = 0; i < t->reports; i++)
        if (t->report[i]->before.count || t->report[i]->beside.count)
            return t->report[i];
    return t->reports ? t->report[0] : NULL;
}

void build_environment_add(const struct build *b, struct words *to, const char *variable)
{
    const bool is_inherited = words_have(environ, variable) || words_have(b->environment.word, variable);
    const bool names_scratch = strstr(variable, b->scratch) != NULL; /* That directory is about to be removed. */
    if (!is_inherited && !names_scratch && strchr(variable, '=') && !text_starts(variable, "_="))
        words_add(to, variable);
}

/* ---- the whole build ---- */

void runner_test_fini(struct runner_test *t)
{
    free(t->name);
    free(t->suite);
    free(t->directory);
    free(t->skipped);
    words_fini(&t->own_flags);
    free(t->report);
    words_fini(&t->skip_patterns);
    words_fini(&t->subtests);
    words_fini(&t->companions);
    words_fini(&t->command);
    words_fini(&t->environment);
}

void runner_tests_fini(struct runner_tests *tests)
{
    if (tests->count && tests->test->seen)
        munmap(tests->test->seen, tests->count * sizeof(struct runner_seen));
    failed_fini(&tests->unselected);
    groups_free(tests->groups);
    tests->groups = NULL;
    for (size_t i = 0; i < tests->count; i++)
        runner_test_fini(&tests->test[i]);
    free(tests->test);
    tests->test = NULL;
    tests->count = 0;
}

void tests_finish(struct runner_tests *tests, const struct runner *runner)
{
    struct runner_seen *seen =
        mmap(NULL, tests->count * sizeof *seen, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    for (size_t i = 0; i < tests->count; i++) {
        tests->test[i].runner = runner;
        tests->test[i].seen = seen == MAP_FAILED ? NULL : &seen[i];
    }
}

static const char *script_warning(char *const *command)
{
    const char *program = text_base_name(command[runner_env_length(command)]);
    if (words_listed("bazel bazelisk", program, strlen(program)))
        return "DRD cannot list the tests of Bazel: the whole build is one slow test, and tests that a daemon "
               "runs or a cache answers are not checked; give the command of one test program";
    if (make_is_program(command))
        return "the whole make command is one test, and each run includes its build steps; give the test command "
               "itself to search each test alone";
    if (gradle_may_run(command) && !text_is(program, "java"))
        return "if the command starts Gradle, Gradle skips the tests that are up to date; pass the gradle command "
               "directly to drd to search each test alone";
    return NULL;
}

const char *runner_script_prepare(struct runner_tests *tests)
{
    struct runner_test *t = tests->test;
    runner_parallel_export(t->command.word);
    runner_go_flag_add("-count=1");
    if (runner_is_go_test(t->command.word))
        go_test_finish(t);
    return script_warning(t->command.word);
}

static void unselected_note(const struct build *b)
{
    struct failed_tests *unselected = &b->tests->unselected;
    for (size_t i = 0; i < b->failed.count; i++) {
        const struct failed_test *t = &b->failed.test[i];
        if (!b->is_selected[i] && !failed_has(unselected, t->suite, t->name))
            failed_add(unselected, t->suite, t->name);
    }
}

static void words_of_test(struct words *to, const struct runner_test *t)
{
    words_add_all(to, (char *[]){"env", "-C", t->directory, NULL});
    words_add_all(to, t->environment.word);
    words_add_all(to, t->command.word);
}

/* Replaces the tests by a script that runs one after the other. The words are arguments of the script, because a
 * single argument has a limit of 128 KiB. */
static void tests_join(struct build *b, const char *name)
{
    static char script[] = "status=0; while [ $# -gt 0 ]; do n=$1; shift; words=; i=1; "
                           "while [ $i -le $n ]; do words=\"$words \\\"\\${$i}\\\"\"; i=$((i + 1)); done; "
                           "eval \"$words\" || status=1; shift $n; done; exit $status";
    struct words command = {0};
    words_add_all(&command, (char *[]){"sh", "-c", script, "sh", NULL});
    for (size_t i = 0; i < b->tests->count; i++) {
        struct words one = {0};
        words_of_test(&one, &b->tests->test[i]);
        words_take(&command, xasprintf("%zu", one.count));
        words_add_all(&command, one.word);
        words_fini(&one);
    }
    runner_tests_fini(b->tests);
    build_add(b, "", name, b->directory)->command = command;
}

static bool scratch_make(struct build *b, struct drd_error *e)
{
    /* Cargo and `go test -exec` split the wrapper's path at blanks. */
    const char *base = temporary_directory();
    const bool is_plain = !strpbrk(base, " \t'\"");
    snprintf(b->scratch, sizeof b->scratch, "%.3000s/drd-build-XXXXXX", is_plain ? base : "/tmp");
    if (!mkdtemp(b->scratch)) {
        error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", b->scratch);
        *b->scratch = '\0';
        return false;
    }
    return !b->request->is_foreign || build_sandbox_open(b->scratch, e);
}

static bool runner_list(struct build *b, struct drd_error *e)
{
    if (b->request->is_foreign && !b->runner->fits_sandbox)
        return error_set(e, DRD_EXIT_CANNOT, "%s must write in the project", b->runner->name);
    if (!*b->scratch && !scratch_make(b, e))
        return false;
    if (b->runner->compiles || b->runner == &runner_make)
        build_sandbox_go_cache_make();

    const struct failed_tests *failed = b->request->failed;
    for (size_t i = 0; failed && i < failed->count; i++)
        failed_add(&b->failed, failed->test[i].suite, failed->test[i].name);
    b->is_selected = xcalloc(b->failed.count + 1, sizeof *b->is_selected);
    b->is_wanted = xcalloc(b->failed.count + 1, sizeof *b->is_wanted);
    const bool is_listed = b->runner->list(b, e);
    if (is_listed && b->runner)
        unselected_note(b);
    failed_fini(&b->failed);
    free(b->is_selected);
    free(b->is_wanted);
    return is_listed;
}

static bool nothing_selected(const struct runner_request *request, const char *command, struct drd_error *e)
{
    if (!request->failed || !request->failed->count)
        return error_set(e, DRD_EXIT_NOTHING, "`%.300s` selects no test; check its patterns and packages", command);

    const struct failed_test *first = &request->failed->test[0];
    return error_set(
        e, DRD_EXIT_NOTHING,
        "`%.200s` selects none of the failed tests, such as %.150s; give the command that wrote the report", command,
        *first->name ? first->name : first->suite);
}

/* The runners that only the project's files can tell. */
static const struct runner *runner_by_files(const struct build *b)
{
    if (automake_is_check(b->request->command, b->directory))
        return &runner_automake;
    const struct harness *harness = harness_of(b->request->command, b->directory);
    return harness ? harness->runner : NULL;
}

bool runner_build(const struct runner_request *request, struct runner_tests *out, struct drd_error *e)
{
    struct build b = {.request = request, .tests = out};
    const char *directory = request->directory ? request->directory : ".";
    *out = (struct runner_tests){0};
    if (!realpath(directory, b.directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot enter %s", directory);

    size_t length = 0;
    char *typed = words_shell(request->command);
    secret_hide(typed, strlen(typed)); /* It becomes a test's name, which reports cut and escape. */
    b.runner = runner_find(request->command, &length);
    if (!b.runner && !request->is_whole)
        b.runner = runner_by_files(&b);
    const bool may_be_make = !b.runner && !request->is_whole && make_is_program(request->command);
    bool is_listed = !may_be_make || scratch_make(&b, e); /* Even a dry run of make executes commands. */
    if (may_be_make && is_listed && make_runs_only_go_tests(&b, request->command))
        b.runner = &runner_make;
    else if (b.runner && request->is_whole && !b.runner->compiles)
        b.runner = NULL;

    for (size_t i = 0; i < length; i++)
        words_add(&b.launcher, request->command[i]);
    b.arguments = request->command + length;
    is_listed = is_listed && (!b.runner || runner_list(&b, e));
    build_sandbox_close();
    if (*b.scratch)
        temporary_tree_remove(b.scratch);
    if (!b.runner) {
        struct words *whole = &build_add(&b, "", typed, b.directory)->command;
        words_add_all(whole, request->command);
        is_listed = is_listed && gradle_command_prepare(whole, e);
    }
    for (size_t i = 0; !b.runner && request->failed && i < request->failed->count; i++)
        test_report_add(out->test, &request->failed->test[i]);
    out->runner = b.runner ? b.runner->name : NULL;
    const bool is_built = is_listed && (out->count || nothing_selected(request, typed, e));
    if (is_built && request->is_whole && out->count > 1)
        tests_join(&b, typed);
    tests_finish(out, b.runner);
    words_fini(&b.launcher);
    words_fini(&b.environment);
    free(typed);
    return is_built;
}
