/* go test. The unit is a top-level test, example or fuzz target with its subtests. */
#include "runner/internal.h"

#include <stdlib.h>
#include <string.h>

#include "runner/ending.h"
#include "runner/go_pattern.h"
#include "runner/group.h"
#include "util/alloc.h"
#include "util/text.h"

/* `go test` strips the program that it runs. Later flags of the linker override that. */
#define KEEP_SYMBOLS "-s=false -w=false"

/* The flags of `go help build` and `go help testflag`, without dashes. */
static const char plain_flags[] = "a asan benchmem buildvcs failfast fullpath linkshared modcacherw msan race short "
                                  "trimpath v work x artifacts";
static const char valued_flags[] = "C asmflags bench benchtime blockprofilerate buildmode compiler count cpu "
                                   "fuzzminimizetime fuzztime gccgoflags gcflags installsuffix ldflags memprofilerate "
                                   "mod modfile mutexprofilefraction overlay p parallel pgo pkgdir run shuffle skip "
                                   "tags timeout toolexec";
/* These would overwrite the user's files with the results of tests that did not run. */
static const char dropped_plain_flags[] = "cover json";
static const char dropped_valued_flags[] = "blockprofile covermode coverpkg coverprofile cpuprofile memprofile "
                                           "mutexprofile o outputdir trace vet";
static const char refused_flags[] = "c exec fuzz list n";
static const char package_flags[] = "mod modfile overlay tags"; /* `go list` needs them too */

struct go_command {
    struct words go;                      /* the words before "test" */
    char *directory_flag;                 /* -C must come first */
    struct words before, packages, after; /* the packages, and the words around them */
    struct words list_flags;
    struct words import_path, directory; /* of the packages, with the same index */
};

static void go_command_fini(struct go_command *g)
{
    free(g->directory_flag);
    struct words *all[] = {&g->go, &g->before, &g->packages, &g->after, &g->list_flags, &g->import_path, &g->directory};
    for (size_t i = 0; i < sizeof all / sizeof(struct words *); i++)
        words_fini(all[i]);
}

/* ---- the command line ---- */

static void flag_add(struct go_command *g, const char *name, size_t length, const char *value)
{
    const bool is_linker = words_listed("ldflags", name, length);
    char *flag = xasprintf("-%.*s=%s%s", (int)length, name, value, is_linker ? " " KEEP_SYMBOLS : "");
    if (words_listed(package_flags, name, length))
        words_add(&g->list_flags, flag);
    if (words_listed("C", name, length) && !g->directory_flag)
        g->directory_flag = flag;
    else
        words_take(g->packages.count ? &g->after : &g->before, flag);
}

/* Returns the number of words that the flag takes up, or 0 if it is none of Go's. */
static size_t flag_read(struct go_command *g, char *const *word)
{
    const char *name = text_without(*word + strspn(*word, "-"), "test.");
    const size_t length = strcspn(name, "=");
    const char *attached = name[length] ? name + length + 1 : NULL;
    const size_t with_value = attached || !word[1] ? 1 : 2;

    if (words_listed(dropped_plain_flags, name, length))
        return 1;
    if (words_listed(dropped_valued_flags, name, length))
        return with_value;
    if (words_listed(plain_flags, name, length)) {
        words_add(g->packages.count ? &g->after : &g->before, *word);
        return 1;
    }
    if (!words_listed(valued_flags, name, length) || (!attached && !word[1]))
        return 0;
    flag_add(g, name, length, attached ? attached : word[1]);
    return with_value;
}

/* As `go test` reads them: the packages are the first words in a row that are no flags, and an unknown flag ends them.
 */
static bool arguments_read(struct go_command *g, char *const *word, struct drd_error *e)
{
    bool takes_packages = true;
    while (*word && !words_listed("-args --args --", *word, strlen(*word))) {
        if (**word != '-') {
            words_add(takes_packages ? &g->packages : &g->after, *word++);
            continue;
        }
        const char *name = *word + strspn(*word, "-");
        if (words_listed(refused_flags, name, strcspn(name, "=")))
            return error_set(e, DRD_EXIT_USAGE, "with %.40s, go test does not run its tests as usual; leave it out",
                             *word);

        const size_t length = flag_read(g, word);
        takes_packages = takes_packages && length && !g->packages.count;
        if (!length)
            words_add(&g->after, *word);
        word += length ? length : 1;
    }
    words_add_all(&g->after, word);
    return true;
}

/* -ldflags on the command line replaces that of GOFLAGS. */
static char *linker_flag(const struct go_command *g)
{
    const char *typed = words_value(g->go.word, "GOFLAGS"); /* env GOFLAGS=... go test */
    char *flags = typed ? xstrdup(typed) : variables_go_flags("");
    const char *own = strstr(flags, "-ldflags=");
    const bool is_quoted = own && own > flags && strchr("'\"", own[-1]);
    const char end[] = {is_quoted ? own[-1] : ' ', '\0'};
    char *flag = own ? xasprintf("%.*s " KEEP_SYMBOLS, (int)strcspn(own, end), own) : xstrdup("-ldflags=" KEEP_SYMBOLS);
    free(flags);
    return flag;
}

static void subcommand_add(struct words *command, const struct go_command *g, const char *name)
{
    words_add_all(command, g->go.word);
    words_add(command, name);
    if (g->directory_flag)
        words_add(command, g->directory_flag);
}

/* ---- packages ---- */

static bool packages_list(struct build *b, struct go_command *g, struct drd_error *e)
{
    struct words command = {0};
    struct native_result r;
    subcommand_add(&command, g, "list");
    words_add_all(&command, (char *[]){"-json=false", "-e", "-find", "-f", "{{.ImportPath}}\t{{.Dir}}", NULL});
    words_add_all(&command, g->list_flags.word);
    words_add_all(&command, g->packages.word);
    const bool is_listed = build_step(b, command.word, &r, e);
    words_fini(&command);

    for (char *rest = r.output, *line; (line = strsep(&rest, "\n"));) {
        char real[PATH_MAX];
        const char *import_path = strsep(&line, "\t");
        if (!line || !realpath(line, real))
            continue;
        words_add(&g->import_path, import_path);
        words_add(&g->directory, real);
    }
    native_result_fini(&r);
    return is_listed;
}

/* Only the packages with a failed test are built. Returns false if there is none. */
static bool packages_narrow(const struct failed_tests *failed, struct go_command *g)
{
    struct words wanted = {0};
    for (size_t i = 0; i < g->import_path.count; i++)
        if (failed_has_suite(failed, g->import_path.word[i]))
            words_add(&wanted, g->import_path.word[i]);

    const bool has_any = wanted.count > 0 || !g->import_path.count;
    const bool are_files = g->packages.count && text_ends(g->packages.word[0], ".go");
    if (are_files || wanted.count == g->import_path.count) {
        words_fini(&wanted);
        return has_any;
    }
    words_fini(&g->packages);
    g->packages = wanted;
    return has_any;
}

static const char *package_of(const struct go_command *g, const struct capture *c)
{
    for (size_t i = 0; i < g->directory.count; i++)
        if (!strcmp(g->directory.word[i], c->directory))
            return g->import_path.word[i];
    return "";
}

static bool packages_build(struct build *b, const struct go_command *g, struct drd_error *e)
{
    char wrapper[PATH_MAX];
    if (!capture_prepare(b, CAPTURE_KEEP, wrapper, e))
        return false;

    struct words command = {0};
    struct native_result r;
    subcommand_add(&command, g, "test");
    words_add_all(&command, (char *[]){"-json=false", "-count=1", "-vet=off", "-exec", wrapper, NULL});
    words_take(&command, linker_flag(g));
    words_add_all(&command, g->before.word);
    words_add_all(&command, g->packages.word);
    words_add_all(&command, g->after.word);
    const bool is_built = build_step(b, command.word, &r, e);
    native_result_fini(&r);
    words_fini(&command);
    return is_built;
}

/* ---- the tests of a program ---- */

/* The value of the last flag that starts with `prefix`, or "". */
static const char *value_of(const struct words *command, const char *prefix)
{
    const char *value = "";
    for (size_t i = 1; i < command->count; i++)
        value = text_after(command->word[i], prefix) ?: value;
    return value;
}

static void command_with(struct words *to, const struct words *command, const char *flag)
{
    for (size_t i = 0; i < command->count; i++)
        if (!text_starts(command->word[i], "-test.run="))
            words_add(to, command->word[i]);
    words_insert(to, 1, flag);
}

static bool is_test_name(const char *line)
{
    const bool has_prefix = text_starts(line, "Test") || text_starts(line, "Example") || text_starts(line, "Fuzz");
    return has_prefix && !strpbrk(line, " \t:=./-");
}

/* A program whose TestMain fails cannot list its tests: `can_list` becomes false. */
static bool names_list(const struct build *b, const struct capture *c, const char *expression, struct words *names,
                       bool *can_list, struct drd_error *e)
{
    struct words command = {0};
    struct native_result r;
    char *flag = xasprintf("-test.list=%s", *expression ? expression : ".");
    command_with(&command, &c->command, flag);
    bool is_good = capture_run(b, c, command.word, &r, e);
    words_fini(&command);
    free(flag);
    if (is_good && r.status && strstr(r.errors, "invalid regexp"))
        is_good = error_set(e, DRD_EXIT_USAGE, "the pattern '%.200s' is not a regular expression", expression);

    *can_list = *can_list && !r.status;
    for (char *rest = r.output, *line; (line = strsep(&rest, "\n"));)
        if (is_test_name(line))
            words_add(names, line);
    go_names_check(c->command.word[0], names);
    native_result_fini(&r);
    return is_good;
}

/* The tests of one program, each with the pattern that selects it and its wanted subtests. */
struct selection {
    struct words name, pattern;
    bool can_list;
};

static void selection_add(struct selection *s, const char *name, const char *subtests)
{
    size_t i = 0;
    while (i < s->name.count && strcmp(s->name.word[i], name) != 0)
        i++;
    if (i == s->name.count) {
        words_add(&s->name, name);
        words_take(&s->pattern, xasprintf("-test.run=^%s$%s", name, subtests));
        return;
    }
    char *longer = xasprintf("%s|^%s$%s", s->pattern.word[i], name, subtests);
    free(s->pattern.word[i]);
    s->pattern.word[i] = longer;
}

static bool selection_make(const struct build *b, const struct capture *c, struct selection *s, struct drd_error *e)
{
    struct words skipped = {0};
    struct go_pattern skip;
    struct go_pattern run;
    bool is_good = true;
    go_pattern_split(&skip, value_of(&c->command, "-test.skip="));
    go_pattern_split(&run, value_of(&c->command, "-test.run="));
    for (size_t i = 0; is_good && i < skip.test.count; i++)
        if (*skip.test.word[i] && !*skip.subtests.word[i])
            is_good = names_list(b, c, skip.test.word[i], &skipped, &s->can_list, e);

    for (size_t i = 0; is_good && i < run.test.count; i++) {
        struct words names = {0};
        is_good = names_list(b, c, run.test.word[i], &names, &s->can_list, e);
        for (size_t n = 0; n < names.count; n++)
            if (!words_have(skipped.word, names.word[n]))
                selection_add(s, names.word[n], run.subtests.word[i]);
        words_fini(&names);
    }
    go_pattern_fini(&skip);
    go_pattern_fini(&run);
    words_fini(&skipped);
    return is_good;
}

/* A TestMain may exit with status 0 before it calls Run, which would refuse this pattern. Returns the reason, to be
 * freed, or NULL. */
static char *main_skip_read(const struct build *b, const struct capture *c)
{
    struct words command = {0};
    struct native_result r;
    struct test_end end = {.ending = TEST_FAILED};
    command_with(&command, &c->command, "-test.list=(");
    if (capture_run(b, c, command.word, &r, NULL) && !r.status && !strstr(r.errors, "invalid regexp"))
        runner_ending_read(&(struct runner_test){.is_go = true}, 0, *r.output ? r.output : r.errors, &end);
    native_result_fini(&r);
    words_fini(&command);
    return end.ending == TEST_SKIPPED ? xstrdup(end.text) : NULL;
}

/* Of "-test.run=^A$/x|^A$/y" this leaves "/x" and "/y", one per line. "": all subtests are wanted. */
static char *subtests_of(const char *flag)
{
    struct go_pattern pattern;
    go_pattern_split(&pattern, strchr(flag, '=') + 1);
    char *lines = xstrdup("");
    for (size_t i = 0; !words_have(pattern.subtests.word, "") && i < pattern.subtests.count; i++) {
        char *longer = xasprintf("%s%s\n", lines, pattern.subtests.word[i]);
        free(lines);
        lines = longer;
    }
    go_pattern_fini(&pattern);
    return lines;
}

/* `typed` is the user's `go test`, or NULL if a script ran it. */
static struct group *group_of(struct build *b, const struct go_command *typed, const char *package,
                              const struct capture *c, const struct selection *s)
{
    static const char replaced[] = "-count -failfast -run -shuffle";
    struct group *g = group_make(b->tests, &group_go);
    words_add_all(&g->command, c->command.word);
    for (size_t i = 0; i < s->name.count; i++) {
        char *subtests = subtests_of(s->pattern.word[i]);
        group_add(g, s->name.word[i], subtests, NULL);
        free(subtests);
    }
    if (!typed)
        return g;

    subcommand_add(&g->typed_head, typed, "test");
    words_add_except(&g->typed_head, typed->before.word, replaced, "");
    const bool are_files = typed->packages.count && text_ends(typed->packages.word[0], ".go");
    if (are_files)
        words_add_all(&g->typed_tail, typed->packages.word);
    else if (typed->packages.count)
        words_add(&g->typed_tail, package);
    words_add_except(&g->typed_tail, typed->after.word, replaced, "");
    return g;
}

static bool program_add(struct build *b, const struct go_command *typed, const char *package, struct capture *c,
                        struct drd_error *e)
{
    struct words clean = {0};
    go_command_clean(&clean, c->command.word);
    words_fini(&c->command);
    c->command = clean;

    const size_t first = b->tests->count;
    struct selection s = {.can_list = true};
    const bool is_good = selection_make(b, c, &s, e);
    const bool has_failed_whole = b->request->failed && build_wants(b, package, NULL);
    const bool may_skip = is_good && s.can_list && !s.name.count && !b->request->is_whole;
    char *skipped = may_skip ? main_skip_read(b, c) : NULL;
    const bool is_whole = b->request->is_whole || has_failed_whole || (!s.can_list && !s.name.count) || skipped;
    if (is_good && is_whole && (s.name.count || !s.can_list || skipped)) {
        const char *name = *package ? package : text_base_name(c->command.word[0]);
        struct runner_test *t = capture_add_test(b, c, package, name);
        words_add_all(&t->command, c->command.word);
        t->skipped = skipped;
        build_selects_suite(b, package);
    }
    for (size_t i = 0; is_good && !is_whole && i < s.name.count; i++)
        if (build_wants(b, package, s.name.word[i]))
            command_with(&capture_add_test(b, c, package, s.name.word[i])->command, &c->command, s.pattern.word[i]);
    const bool needs_group = !is_whole && first < b->tests->count;
    struct group *group = needs_group ? group_of(b, typed, package, c, &s) : NULL;
    for (size_t i = first; i < b->tests->count; i++) {
        go_test_finish(&b->tests->test[i]);
        b->tests->test[i].group = group;
        if (group && b->request->failed)
            go_test_narrow(b, &b->tests->test[i]);
    }
    words_fini(&s.name);
    words_fini(&s.pattern);
    return is_good;
}

/* A report names subtests as TestName/subtest. gotestsum calls the failure of a whole package TestMain. */
static void failed_to_top_level(struct failed_tests *failed)
{
    for (size_t i = 0; i < failed->count; i++) {
        char *name = failed->test[i].name;
        name[strcspn(name, "/ ")] = '\0';
        if (!strcmp(name, "TestMain"))
            *name = '\0';
    }
}

static bool tests_list(struct build *b, struct go_command *g, char *const *arguments, struct drd_error *e)
{
    struct captures all = {0};
    failed_to_top_level(&b->failed);
    bool is_good = arguments_read(g, arguments, e) && packages_list(b, g, e);
    if (is_good && (!b->request->failed || packages_narrow(&b->failed, g)))
        is_good = packages_build(b, g, e);
    if (is_good)
        captures_read(b, &all);
    for (size_t i = 0; is_good && i < all.count; i++)
        is_good = program_add(b, g, package_of(g, &all.item[i]), &all.item[i], e);
    captures_fini(&all);
    return is_good;
}

bool go_tests_list(struct build *b, char *const *go, char *const *arguments, struct drd_error *e)
{
    struct go_command g = {0};
    words_add_all(&g.go, go);
    const bool is_good = tests_list(b, &g, arguments, e);
    go_command_fini(&g);
    return is_good;
}

/* ---- go test in another command ---- */

static bool captured_add(struct build *b, struct capture *c, struct drd_error *e)
{
    struct native_result r;
    if (!capture_run(b, c, (char *[]){"go", "list", "-json=false", "-e", "-find", NULL}, &r, e))
        return false;
    r.output[strcspn(r.output, "\n")] = '\0';
    const bool is_wanted = !b->request->failed || failed_has_suite(&b->failed, r.output);
    const bool is_good = !is_wanted || program_add(b, NULL, r.output, c, e);
    native_result_fini(&r);
    return is_good;
}

bool go_tests_capture(struct build *b, char *const *command, struct drd_error *e)
{
    char wrapper[PATH_MAX];
    if (!capture_prepare(b, CAPTURE_KEEP, wrapper, e))
        return false;
    const char *symbols = variables_go_reads_quotes("go") ? " '-ldflags=" KEEP_SYMBOLS "'" : "";
    char *own = xasprintf("-count=1 -exec=%s%s", wrapper, symbols);
    char *flags = variables_go_flags(own);
    words_take(&b->environment, xasprintf("GOFLAGS=%s", flags));
    free(flags);
    free(own);

    struct native_result r;
    struct captures all;
    const struct native_command run = {
        .word = command, .directory = b->directory, .environment = b->environment.word, .stop = b->request->stop};
    if (!native_run(&run, &r, e))
        return false;
    captures_read(b, &all);
    /* A pipe hides the exit status of `go test`. A command that replaces GOFLAGS runs the tests, which may fail. */
    const bool is_broken = strstr(r.output, " [build failed]") || strstr(r.output, " [setup failed]");
    const bool ran_tests = !all.count && strstr(r.output, "FAIL");
    bool is_good = (!r.is_stopped && !is_broken && (!r.status || ran_tests)) || build_failed(b, &r, e);
    native_result_fini(&r);
    failed_to_top_level(&b->failed);
    for (size_t i = 0; is_good && i < all.count; i++)
        is_good = captured_add(b, &all.item[i], e);
    if (is_good && !all.count)
        b->runner = NULL;
    captures_fini(&all);
    return is_good;
}

/* ---- go test ---- */

/* "go test", "go -C DIR test", and another version such as "go1.25.3 test". */
static size_t go_recognize(char *const *command)
{
    const char *program = text_base_name(command[0]);
    if (!words_listed("go gotip", program, strlen(program)) && !text_starts(program, "go1."))
        return 0;
    const size_t at = 1 + (command[1] ? words_option(command + 1, "", "-C") : 0);
    return command[at] && !strcmp(command[at], "test") ? at + 1 : 0;
}

static bool go_list(struct build *b, struct drd_error *e)
{
    struct words go = {0};
    for (size_t i = 0; i + 1 < b->launcher.count; i++)
        words_add(&go, b->launcher.word[i]);
    const bool is_good = go_tests_list(b, go.word, b->arguments, e);
    words_fini(&go);
    return is_good;
}

const struct runner runner_go = {
    .name = "go test",
    .recognize = go_recognize,
    .list = go_list,
    .compiles = true,
    .fits_sandbox = true,
    .project_files = "go.mod go.work",
    .usual_command = (char *const[]){"go", "test", "./...", NULL},
    .error_marks = {"drd: ", ".go:", "no Go files", "directory not found"},
};
