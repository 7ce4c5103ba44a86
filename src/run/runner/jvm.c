/* A build tool starts JVMs that cannot run without it. So DRD notes their options, class paths and test classes, and
 * starts the test framework with a small main class of its own:
 *
 *     java MAIN CLASS METHOD          runs a test, and reports failures as Surefire does
 *     java MAIN --list OUT CLASSES    reads the names of classes from a file, and writes these lines:
 *
 *         CLASS#METHOD      a test; tabs and the display names of the method and of its classes may follow
 *         !CLASS<tab>WHY    a class that cannot be loaded
 *         -Dname=value      an option that the tests need
 */
#include "runner/jvm.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "runner/jvm_flags.h"
#include "runner/jvm_texts.h"
#include "util/alloc.h"
#include "util/text.h"

static const struct framework {
    const char *main_class, *file, *source;
} frameworks[] = {
    [JVM_JUNIT4] = {"DrdJUnit4", "DrdJUnit4.java", jvm_text_junit4},
    [JVM_PLATFORM] = {"DrdJUnit5", "DrdJUnit5.java", jvm_text_junit5},
    [JVM_TESTNG] = {"DrdTestNG", "DrdTestNG.java", jvm_text_testng},
};

struct listing {
    struct build *build;
    struct jvm_test *test;
    size_t count;
    enum jvm_naming *best; /* for each failure of the request */
};

void jvm_option_add(struct jvm_fork *f, const char *option)
{
    char *agent = xstrndup(option, text_starts(option, "-javaagent:") ? strcspn(option, "=") : 0);
    const bool is_coverage = strstr(text_base_name(agent), "jacoco") != NULL;
    if (!is_coverage && !text_starts(option, "-agentlib:jdwp"))
        words_add(&f->capture.command, option);
    free(agent);
}

void jvm_setting_add(struct jvm_fork *f, const char *name, const char *value)
{
    if (*value)
        words_take(&f->capture.command, xasprintf("-Ddrd.%s=%s", name, value));
}

void jvm_forks_fini(struct jvm_forks *forks)
{
    for (size_t i = 0; i < forks->count; i++) {
        struct jvm_fork *f = &forks->item[i];
        free(f->capture.directory);
        words_fini(&f->capture.command);
        words_fini(&f->capture.environment);
        words_fini(&f->class_path);
        words_fini(&f->classes);
        words_fini(&f->settings);
    }
    free(forks->item);
    *forks = (struct jvm_forks){0};
}

/* ---- the classes that are worth listing ---- */

static bool is_near_any_class(const struct failed_test *failure, const struct jvm_forks *forks)
{
    for (size_t i = 0; i < forks->count; i++)
        for (size_t k = 0; k < forks->item[i].classes.count; k++)
            if (jvm_failure_is_near(failure, forks->item[i].classes.word[k]))
                return true;
    return false;
}

static bool is_near_any_failure(const struct failed_tests *failed, const char *class)
{
    for (size_t i = 0; i < failed->count; i++)
        if (jvm_failure_is_near(&failed->test[i], class))
            return true;
    return false;
}

/* A module without a wanted class needs no JVM. TestNG needs all classes, since a test may depend on any of them. */
static void classes_narrow(struct jvm_fork *f, const struct failed_tests *failed)
{
    struct words kept = {0};
    for (size_t i = 0; i < f->classes.count; i++) {
        const char *class = f->classes.word[i];
        if (f->selects(&f->settings, class, NULL) && (!failed || is_near_any_failure(failed, class)))
            words_add(&kept, class);
    }
    if (f->framework == JVM_TESTNG && kept.count) {
        words_fini(&kept);
        return;
    }
    words_fini(&f->classes);
    f->classes = kept;
}

static void forks_narrow(const struct build *b, struct jvm_forks *forks)
{
    const struct failed_tests *failed = b->request->failed;
    for (size_t i = 0; failed && i < failed->count; i++)
        if (!is_near_any_class(&failed->test[i], forks))
            failed = NULL; /* It may be a display name, or a member of a suite. Only the listing shows those. */
    for (size_t i = 0; i < forks->count; i++)
        classes_narrow(&forks->item[i], failed);
}

/* ---- listing ---- */

static void unsupported_add(struct build *b, const struct jvm_fork *f, const char *class, const char *why)
{
    bool is_wanted = !b->request->failed;
    for (size_t i = 0; i < b->failed.count; i++) {
        build_mark(b, i, jvm_failure_is_near(&b->failed.test[i], class));
        is_wanted = is_wanted || b->is_wanted[i];
    }
    if (!is_wanted)
        return;
    struct runner_test *t = build_add(b, "", class, f->capture.directory);
    words_add(&t->command, "false");
    t->skipped = xstrdup(why);
    t->is_unsupported = true;
}

static void line_read(struct listing *l, struct jvm_fork *f, char *line)
{
    if (*line == '-') {
        words_add(&f->capture.command, line);
        return;
    }
    char *method = strsep(&line, "\t");
    if (*method == '!') {
        char *why = xasprintf("the class cannot be loaded: %s", line ? line : "");
        unsupported_add(l->build, f, method + 1, why);
        free(why);
        return;
    }
    const char *class = strsep(&method, "#");
    if (!method)
        return;
    struct jvm_test *t = ARRAY_ADD(l->test, l->count);
    *t = (struct jvm_test){.fork = f, .class = xstrdup(class), .method = xstrdup(method)};
    while (line)
        words_add(&t->display, strsep(&line, "\t"));
}

static bool main_class_add(const struct build *b, struct jvm_fork *f, struct drd_error *e)
{
    const struct framework *framework = &frameworks[f->framework];
    const struct jvm_source sources[] = {{"DrdMain.java", jvm_text_main}, {framework->file, framework->source}, {0}};
    char classes[PATH_MAX];
    if (!jvm_compile(b, f->capture.command.word[0], &f->class_path, sources, classes, e))
        return false;
    char *path = words_join(f->class_path.word, ":");
    words_take(&f->capture.environment, xasprintf("CLASSPATH=%s:%s", path, classes));
    free(path);
    return true;
}

static bool lister_run(const struct build *b, const struct jvm_fork *f, const char *out, struct drd_error *e)
{
    char *text = NULL;
    size_t size;
    FILE *names = xopen_memstream(&text, &size);
    for (size_t i = 0; i < f->classes.count; i++)
        fprintf(names, "%s\n", f->classes.word[i]);
    fclose(names);

    char path[PATH_MAX];
    struct words command = {0};
    struct native_result r = {0};
    bool is_listed = jvm_file_write(b, "classes", text, path, e);
    words_add_all(&command, f->capture.command.word);
    words_add_all(&command, (char *[]){"-XX:TieredStopAtLevel=1", (char *)frameworks[f->framework].main_class, "--list",
                                       (char *)out, path, NULL});
    is_listed = is_listed && capture_run(b, &f->capture, command.word, &r, e) && (!r.status || build_failed(b, &r, e));
    native_result_fini(&r);
    words_fini(&command);
    free(text);
    return is_listed;
}

static bool fork_list(struct listing *l, struct jvm_fork *f, struct drd_error *e)
{
    if (f->framework == JVM_UNKNOWN_FRAMEWORK) {
        for (size_t i = 0; i < f->classes.count; i++)
            unsupported_add(l->build, f, f->classes.word[i], "its module has neither JUnit (4 or later) nor TestNG");
        return true;
    }
    if (!f->classes.count && !f->has_suites)
        return true;

    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/tests", l->build->scratch);
    if (!main_class_add(l->build, f, e) || !lister_run(l->build, f, path, e))
        return false;
    FILE *in = fopen(path, "re");
    if (!in)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot list the tests in %.300s", f->capture.directory);

    char *line = NULL;
    size_t size = 0;
    while (getline(&line, &size, in) > 0) {
        line[strcspn(line, "\n")] = '\0';
        line_read(l, f, line);
    }
    free(line);
    fclose(in);
    remove(path);
    return true;
}

/* ---- tests ---- */

static void failures_resolve(struct listing *l)
{
    const struct failed_tests *failed = l->build->request->failed;
    for (size_t i = 0; failed && i < failed->count; i++) {
        for (size_t k = 0; k < l->count; k++) {
            const enum jvm_naming naming = jvm_failure_names(&failed->test[i], &l->test[k]);
            l->best[i] = naming > l->best[i] ? naming : l->best[i];
        }
    }
}

static bool wanted_mark(const struct listing *l, const struct jvm_test *t)
{
    const struct failed_tests *failed = l->build->request->failed;
    bool is_wanted = !failed;
    for (size_t i = 0; failed && i < failed->count; i++) {
        const bool is_meant = l->best[i] && jvm_failure_names(&failed->test[i], t) == l->best[i];
        build_mark(l->build, i, is_meant);
        is_wanted = is_wanted || is_meant;
    }
    return is_wanted;
}

static void test_add(struct build *b, const struct jvm_test *listed)
{
    const struct jvm_fork *f = listed->fork;
    const char *dot = strrchr(listed->class, '.');
    char *name = xasprintf("%s.%s", dot ? dot + 1 : listed->class, listed->method);
    struct runner_test *t = capture_add_test(b, &f->capture, listed->class, name);
    free(name);

    struct words flags = {0};
    jvm_own_flags(&flags);
    words_take(&flags, xasprintf("-Ddrd.test=%s#%s", listed->class, listed->method));
    for (size_t i = 0; i < flags.count; i++)
        if (!jvm_flag_is_overruled(flags.word[i], f->capture.command.word))
            words_add(&t->own_flags, flags.word[i]);
    words_fini(&flags);

    t->is_jvm = true;
    words_add_all(&t->command, f->capture.command.word);
    words_add_all(&t->command, t->own_flags.word);
    words_add(&t->command, frameworks[f->framework].main_class);
    words_add(&t->command, listed->class);
    words_add(&t->command, listed->method);
}

/* Suites, parameters and several executions in one module list a test more than once. */
static void tests_add(const struct listing *l)
{
    json_t *added = json_object();
    for (size_t i = 0; i < l->count; i++) {
        const struct jvm_test *t = &l->test[i];
        char *key = xasprintf("%s %s#%s", t->fork->capture.directory, t->class, t->method);
        const bool is_new = !json_object_get(added, key) && t->fork->selects(&t->fork->settings, t->class, t->method);
        if (is_new && wanted_mark(l, t)) {
            test_add(l->build, t);
            json_object_set_new_nocheck(added, key, json_true());
        }
        free(key);
    }
    json_decref(added);
}

bool jvm_tests_add(struct build *b, struct jvm_forks *forks, struct drd_error *e)
{
    struct listing l = {.build = b, .best = xcalloc(b->failed.count + 1, sizeof *l.best)};
    bool is_listed = true;
    forks_narrow(b, forks);
    for (size_t i = 0; is_listed && i < forks->count; i++)
        is_listed = fork_list(&l, &forks->item[i], e);
    if (is_listed) {
        failures_resolve(&l);
        tests_add(&l);
    }
    for (size_t i = 0; i < l.count; i++) {
        free(l.test[i].class);
        free(l.test[i].method);
        words_fini(&l.test[i].display);
    }
    free(l.test);
    free(l.best);
    return is_listed;
}
