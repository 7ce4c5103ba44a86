/* cargo test. The unit is a test function. A program with a harness of its own is one test. */
#include "runner/internal.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "runner/cargo_capture.h"
#include "runner/group.h"
#include "util/alloc.h"
#include "util/text.h"

static const char target_flags[] =
    "--lib --bins --bin --examples --example --tests --test --benches --bench --all-targets";
/* The options of Rust's test harness that have a value. Every other word without a dash is a filter. */
static const char harness_valued[] = "--color --format --logfile --shuffle-seed --skip --test-threads -Z";

/* ---- shared with nextest ---- */

size_t cargo_subcommand(char *const *command, const char *names)
{
    if (strcmp(text_base_name(command[0]), "cargo") != 0)
        return 0;
    size_t at = 1;
    while (command[at] && (*command[at] == '+' || *command[at] == '-'))
        at += words_option(command + at, "", "--color --config -C -Z") == 2 ? 2 : 1;
    return command[at] && words_listed(names, command[at], strlen(command[at])) ? at + 1 : 0;
}

static void setting_add(struct build *b, const char *table, const char *name, const char *key, const char *value)
{
    char *variable = xasprintf("CARGO_%s_%s_%s=%s", table, name, key, value);
    for (char *c = variable; *c != '='; c++)
        *c = *c == '-' ? '_' : (char)toupper((unsigned char)*c);
    words_take(&b->environment, variable);
}

bool cargo_prepare(struct build *b, const char *profile_flag, enum capture_mode mode, struct drd_error *e)
{
    char wrapper[PATH_MAX];
    if (!capture_prepare(b, mode, wrapper, e))
        return false;

    struct utsname machine;
    uname(&machine);
    setting_add(b, "TARGET", machine.machine, "UNKNOWN_LINUX_GNU_RUNNER", wrapper);
    setting_add(b, "TARGET", machine.machine, "UNKNOWN_LINUX_MUSL_RUNNER", wrapper);

    /* These are the defaults of the test profile, so a usual project is not built again. */
    const char *profile = words_value(b->arguments, profile_flag);
    if (!profile)
        profile = words_have(b->arguments, "--release") || words_have(b->arguments, "-r") ? "release" : "test";
    setting_add(b, "PROFILE", profile, "DEBUG", "true");
    setting_add(b, "PROFILE", profile, "STRIP", "none");
    words_add(&b->environment, "CARGO_TERM_COLOR=never");
    return true;
}

/* ---- the tests of a program ---- */

/* The name that nextest would give the program: "openraft", or "openraft::life_cycle" for life_cycle-0123abcd. */
static char *suite_name(const struct capture *c)
{
    const char *package = "";
    for (size_t i = 0; i < c->environment.count; i++)
        if (text_starts(c->environment.word[i], "CARGO_PKG_NAME="))
            package = strchr(c->environment.word[i], '=') + 1;

    const char *program = text_base_name(c->command.word[0]);
    const char *hash = strrchr(program, '-');
    const size_t length = hash ? (size_t)(hash - program) : strlen(program);
    bool is_library = length == strlen(package);
    for (size_t i = 0; is_library && i < length; i++)
        is_library = program[i] == (package[i] == '-' ? '_' : package[i]);
    return is_library ? xstrdup(package) : xasprintf("%s::%.*s", package, (int)length, program);
}

/* `is_standard` becomes false if the program does not understand --list. */
static bool names_list(const struct build *b, const struct capture *c, const char *flag, struct words *names,
                       bool *is_standard, struct drd_error *e)
{
    struct words command = {0};
    struct native_result r;
    words_add_except(&command, c->command.word, "-q --quiet", "--format --logfile");
    words_insert(&command, 1, "--list");
    if (flag)
        words_insert(&command, 1, flag);
    bool is_good = capture_run(b, c, command.word, &r, e);
    words_fini(&command);
    if (is_good && r.status && text_starts(r.errors, "error: "))
        is_good = error_set(e, DRD_EXIT_USAGE, "the test program refuses its arguments: %.*s",
                            (int)strcspn(r.errors + strlen("error: "), "\n"), r.errors + strlen("error: "));

    *is_standard = false;
    for (char *rest = r.output, *line; (line = strsep(&rest, "\n"));) {
        if (text_ends(line, ": test"))
            words_take(names, xstrndup(line, strlen(line) - strlen(": test")));
        *is_standard = *is_standard || names->count || text_ends(line, " benchmarks") || text_ends(line, " benchmark");
    }
    native_result_fini(&r);
    return is_good;
}

/* The program with its options, and without filters. */
static void program_words_add(struct words *command, const struct capture *c)
{
    words_add(command, c->command.word[0]);
    for (char *const *word = c->command.word + 1; *word; word++) {
        const size_t dropped = words_option(word, "--exact --", "--skip --logfile");
        const bool has_value = words_option(word, "", harness_valued) == 2;
        if (!dropped && **word == '-')
            words_add(command, *word);
        if (!dropped && has_value)
            words_add(command, word[1]);
        word += has_value;
    }
}

static void test_add(struct build *b, const struct capture *c, const char *suite, const char *name, bool is_ignored)
{
    struct runner_test *t = capture_add_test(b, c, suite, name);
    t->skipped = is_ignored ? xstrdup(CARGO_IGNORED) : NULL;
    program_words_add(&t->command, c);
    words_add(&t->command, "--exact");
    words_add(&t->command, name);
}

static struct group *group_of(struct build *b, const struct capture *c, const struct words *names)
{
    struct group *g = group_make(b->tests, &group_cargo);
    program_words_add(&g->command, c);
    for (size_t i = 0; i < names->count; i++)
        group_add(g, names->word[i], "", NULL);

    /* A filter before "--" is passed on to the program, where it would now have to match exactly, and adds nothing. */
    words_add_all(&g->typed_head, b->launcher.word);
    for (char *const *word = b->arguments; *word && strcmp(*word, "--") != 0; word++)
        words_add(&g->typed_head, *word);
    words_add(&g->typed_head, "--");
    words_add_except(&g->typed_tail, g->command.word + 1, "", "--test-threads");
    return g;
}

static void whole_add(struct build *b, const struct capture *c, const char *suite)
{
    struct runner_test *t = capture_add_test(b, c, suite, suite);
    words_add_all(&t->command, c->command.word);
    if (getenv("RUST_TEST_THREADS") || (t->environment.count && words_value(t->environment.word, "RUST_TEST_THREADS")))
        return;
    words_take(&t->own_flags, xasprintf("RUST_TEST_THREADS=%u", runner_parallel()));
    words_add_all(&t->environment, t->own_flags.word);
}

/* Converters of Cargo's output disagree on the names of suites. A suite of the report counts only if it is the name of
 * a program. */
static void failed_suites_check(struct failed_tests *failed, const struct captures *all)
{
    struct words suites = {0};
    for (size_t i = 0; i < all->count; i++)
        words_take(&suites, suite_name(&all->item[i]));
    for (size_t i = 0; i < failed->count; i++)
        if (*failed->test[i].name && !words_have(suites.word, failed->test[i].suite))
            *failed->test[i].suite = '\0';
    words_fini(&suites);
}

static bool program_add(struct build *b, const struct capture *c, struct drd_error *e)
{
    struct words names = {0};
    struct words ignored = {0};
    bool is_standard = false;
    bool is_good = names_list(b, c, NULL, &names, &is_standard, e);
    const bool runs_ignored =
        words_have(c->command.word, "--ignored") || words_have(c->command.word, "--include-ignored");
    bool unused;
    if (is_good && names.count && !runs_ignored)
        is_good = names_list(b, c, "--ignored", &ignored, &unused, e);

    char *suite = suite_name(c);
    const size_t first = b->tests->count;
    const bool is_whole = !is_standard || (b->request->is_whole && names.count > ignored.count);
    if (is_good && is_whole && build_wants(b, suite, NULL))
        whole_add(b, c, suite);
    for (size_t i = 0; is_good && !is_whole && !b->request->is_whole && i < names.count; i++)
        if (build_wants(b, suite, names.word[i]))
            test_add(b, c, suite, names.word[i], words_have(ignored.word, names.word[i]));
    const bool needs_group = !is_whole && first < b->tests->count;
    struct group *group = needs_group ? group_of(b, c, &names) : NULL;
    for (size_t i = first; i < b->tests->count; i++)
        b->tests->test[i].group = group;
    free(suite);
    words_fini(&names);
    words_fini(&ignored);
    return is_good;
}

/* ---- cargo test ---- */

static size_t cargo_recognize(char *const *command)
{
    return cargo_subcommand(command, "test t");
}

/* A package without a library has none, and Cargo then fails. The wrapper would keep rustdoc from listing them. */
static void doctests_add(struct build *b)
{
    struct words command = {0};
    struct words environment = {0};
    struct native_result r;
    words_add_all(&command, b->launcher.word);
    words_add(&command, "--doc");
    words_add_except(&command, b->arguments, "-q --quiet", "--message-format --color --format");
    if (!words_have(command.word, "--"))
        words_add(&command, "--");
    words_add(&command, "--list");
    for (size_t i = 0; i < b->environment.count; i++) {
        if (!text_starts(b->environment.word[i], "CARGO_TARGET_"))
            words_add(&environment, b->environment.word[i]);
    }

    const struct native_command list = {
        .word = command.word, .directory = b->directory, .environment = environment.word, .stop = b->request->stop};
    native_run(&list, &r, NULL);
    for (char *rest = r.output, *line; (line = strsep(&rest, "\n"));) {
        if (!text_ends(line, ": test"))
            continue;
        line[strlen(line) - strlen(": test")] = '\0';
        struct runner_test *t = build_add(b, "", line, b->directory);
        t->skipped = xstrdup("DRD does not run doctests");
        t->is_unsupported = true;
    }
    native_result_fini(&r);
    words_fini(&environment);
    words_fini(&command);
}

/* The harness would drop the state lines of a test that passes, and print those of a failed test too late. */
static void state_lines_show(struct capture *c)
{
    const int fd = open(c->command.word[0], O_RDONLY | O_CLOEXEC);
    if (cargo_captures_state(fd, c->command.word, environ))
        words_insert(&c->command, 1, CARGO_NO_CAPTURE);
    if (fd >= 0)
        close(fd);
}

static bool cargo_list(struct build *b, struct drd_error *e)
{
    bool has_targets = false;
    for (char *const *word = b->arguments; *word && strcmp(*word, "--") != 0; word++) {
        if (words_option(word, "--doc --no-run", ""))
            return error_set(e, DRD_EXIT_USAGE, "with %.40s, cargo test starts no test program; leave it out", *word);
        has_targets = has_targets || words_option(word, target_flags, "");
    }
    if (!cargo_prepare(b, "--profile", CAPTURE_SKIP, e))
        return false;

    struct words command = {0};
    struct native_result r;
    words_add_all(&command, b->launcher.word);
    if (!has_targets)
        words_add(&command, "--tests"); /* This leaves out doctests, which rustdoc compiles while it runs them. */
    words_add_except(&command, b->arguments, "", "--message-format --color");
    bool is_good = build_step(b, command.word, &r, e);
    native_result_fini(&r);
    words_fini(&command);

    struct captures all;
    captures_read(b, &all);
    failed_suites_check(&b->failed, &all);
    for (size_t i = 0; is_good && i < all.count; i++) {
        state_lines_show(&all.item[i]);
        is_good = program_add(b, &all.item[i], e);
    }
    captures_fini(&all);
    if (is_good && !has_targets && !b->request->is_whole && !b->request->failed)
        doctests_add(b);
    return is_good;
}

const struct runner runner_cargo = {
    .name = "cargo test",
    .recognize = cargo_recognize,
    .list = cargo_list,
    .compiles = true,
    .project_files = "Cargo.toml",
    .usual_command = (char *const[]){"cargo", "test", NULL},
    .error_marks = {"drd: ", "error[", "error: "},
};
