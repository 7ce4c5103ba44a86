/* Gradle. An init script, list.gradle, writes a file for each test task. The file is a list of strings "key=value",
 * each of which ends with a zero byte. */
#include "runner/jvm.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "runner/jvm_texts.h"
#include "util/alloc.h"
#include "util/text.h"

#define PROJECT_FILES "settings.gradle settings.gradle.kts build.gradle build.gradle.kts"

/* A daemon would run the tests outside DRD, or outlive it. A cached configuration would skip the init script. These
 * are properties, because old versions refuse options that they do not know. */
static char *const own_flags[] = {"--no-daemon",
                                  "-Pkotlin.compiler.execution.strategy=in-process",
                                  "-Dorg.gradle.configuration-cache=false",
                                  "-Dorg.gradle.unsafe.configuration-cache=false",
                                  "-Dorg.gradle.unsafe.isolated-projects=false",
                                  NULL};
static const char dropped_flags[] = "--daemon --no-daemon --configuration-cache --continuous -t "
                                    "-Dorg.gradle.configuration-cache";

static bool is_gradle(const char *path)
{
    const char *program = text_base_name(path);
    return words_listed("gradle gradlew", program, strlen(program));
}

/* The name of any task may stand for tests, but these surely do not. */
static bool may_run_tests(const char *task)
{
    static const char others[] = "assemble bootRun classes clean dependencies help installDist jar run tasks wrapper";
    const char *colon = strrchr(task, ':');
    const char *name = colon ? colon + 1 : task;
    return !words_listed(others, name, strlen(name));
}

static size_t gradle_recognize(char *const *command)
{
    static const char valued[] = "-x --exclude-task -p --project-dir -I --init-script -g --gradle-user-home --console "
                                 "--max-workers --warning-mode --args --tests -D -P";
    if (!is_gradle(command[0]))
        return 0;
    for (char *const *word = command + 1; *word;) {
        const size_t length = words_option(word, "", valued);
        if (**word != '-' && may_run_tests(*word))
            return 1;
        word += length ? length : 1;
    }
    return 0;
}

/* Options go before the tasks, since those after a task may be taken for the task's. */
void gradle_command_make(struct words *out, char *const *launcher, const char *script, char *const *arguments)
{
    words_add_all(out, launcher);
    words_add_all(out, own_flags);
    words_take(out, xasprintf("--init-script=%s", script));
    words_add_except(out, arguments, dropped_flags, "");
}

/* ---- listing ---- */

static enum jvm_framework framework_of(const char *name)
{
    if (text_is(name, "junit4"))
        return JVM_JUNIT4;
    if (text_is(name, "platform"))
        return JVM_PLATFORM;
    return text_is(name, "testng") ? JVM_TESTNG : JVM_UNKNOWN_FRAMEWORK;
}

static void entry_read(const struct build *b, struct jvm_fork *f, const char *key, const char *value)
{
    if (text_is(key, "framework")) {
        f->framework = framework_of(value);
    } else if (text_is(key, "directory") && !f->capture.directory) {
        f->capture.directory = xstrdup(value);
    } else if (text_is(key, "java")) {
        words_insert(&f->capture.command, 0, value);
    } else if (text_is(key, "option")) {
        jvm_option_add(f, value);
    } else if (text_is(key, "path")) {
        words_add(&f->class_path, value);
    } else if (text_is(key, "class")) {
        words_add(&f->classes, value);
    } else if (text_is(key, "variable")) {
        if (!text_starts(value, "CLASSPATH="))
            build_environment_add(b, &f->capture.environment, value);
    } else if (words_listed("requested included excluded", key, strlen(key))) {
        words_take(&f->settings, xasprintf("%s=%s", key, value));
    } else {
        jvm_setting_add(f, key, value);
    }
}

static bool task_read(const struct build *b, const char *path, struct jvm_forks *forks, struct drd_error *e)
{
    FILE *in = fopen(path, "re");
    if (!in)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot read %s", path);

    struct jvm_fork *f = ARRAY_ADD(forks->item, forks->count);
    *f = (struct jvm_fork){.selects = gradle_selects};
    char *entry = NULL;
    size_t size = 0;
    while (getdelim(&entry, &size, '\0', in) > 0) {
        char *value = entry;
        const char *key = strsep(&value, "=");
        if (value)
            entry_read(b, f, key, value);
    }
    free(entry);
    fclose(in);
    return (f->capture.directory && f->capture.command.count) ||
           error_set(e, DRD_EXIT_CANNOT, "Gradle's description of %.200s is incomplete", text_base_name(path));
}

static bool gradle_run(struct build *b, struct drd_error *e)
{
    char script[PATH_MAX];
    if (!jvm_file_write(b, "list.gradle", jvm_text_gradle_list, script, e))
        return false;

    struct words command = {0};
    struct native_result r;
    words_take(&b->environment, xasprintf("DRD_BUILD=%s", b->scratch));
    gradle_command_make(&command, b->launcher.word, script, b->arguments);
    const bool is_built = build_step(b, command.word, &r, e);
    if (is_built)
        native_result_fini(&r);
    words_fini(&command);
    return is_built;
}

static bool gradle_list(struct build *b, struct drd_error *e)
{
    if (!gradle_run(b, e))
        return false;

    glob_t found = {0};
    struct jvm_forks forks = {0};
    char *pattern = xasprintf("%s/task-*", b->scratch);
    bool is_listed = true;
    glob(pattern, 0, NULL, &found);
    for (size_t i = 0; is_listed && i < found.gl_pathc; i++)
        is_listed = task_read(b, found.gl_pathv[i], &forks, e);
    is_listed = is_listed && jvm_tests_add(b, &forks, e);
    jvm_forks_fini(&forks);
    globfree(&found);
    free(pattern);
    return is_listed;
}

const struct runner runner_gradle = {
    .name = "gradle",
    .recognize = gradle_recognize,
    .list = gradle_list,
    .project_files = PROJECT_FILES,
    .usual_command = (char *const[]){"gradle", "test", NULL},
    .wrapper = "./gradlew",
    .error_marks = {": error: ", "\ne: ", "\n> Could not", "* What went wrong:\n", "Exception"},
};
