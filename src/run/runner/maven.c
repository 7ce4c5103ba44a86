/* Maven. Surefire and Failsafe start a JVM that cannot run without Maven. So DRD notes its options, class path and test
 * classes, and starts JUnit with a small main class of its own:
 *
 *     java DrdJUnit5 --list FILE GROUPS EXCLUDED_GROUPS CLASS...    writes a line CLASS#METHOD for each test
 *     java DrdJUnit5 CLASS METHOD                                   runs a test, and reports failures as Surefire does
 *
 * Tabs and the display names of the method and of its classes may follow CLASS#METHOD.
 */
#include "runner/internal.h"

#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "runner/jvm_flags.h"
#include "runner/surefire.h"
#include "store/built.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

extern const char maven_main[], maven_junit4[], maven_junit5[];
__asm__(".pushsection .rodata\n"
        ".globl maven_main, maven_junit4, maven_junit5\n"
        "maven_main: .incbin \"runner/DrdMain.java\"\n"
        ".byte 0\n"
        "maven_junit4: .incbin \"runner/DrdJUnit4.java\"\n"
        ".byte 0\n"
        "maven_junit5: .incbin \"runner/DrdJUnit5.java\"\n"
        ".byte 0\n"
        ".popsection");

/* Surefire takes this for java. It saves the files of settings, which Surefire deletes, and makes the JVM run no test.
 * Old versions give the files' whole paths, and their filter needs classes that exist. */
static const char java_script[] =
    "#!/bin/sh\n"
    "here=${0%/bin/java} directory= filter='requestedTest=drd.None#none'\n"
    "for word; do\n"
    "    [ -d \"$word\" ] && directory=$word\n"
    "    case $word in surefire*tmp)\n"
    "        cp \"$directory/$word\" \"$here/$word\" && echo \"$filter\" >>\"$directory/$word\"\n"
    "        filter=;;\n"
    "    /*/surefire*tmp)\n"
    "        cp \"$word\" \"$here\" && sed '/^tc\\./d' \"$here/${word##*/}\" >\"$word\"\n"
    "    esac\n"
    "done\n"
    "exec \"$here/drd-capture\" \"$(readlink -f \"$(command -v \"$DRD_JAVA\")\")\" \"$@\"\n";

static char *const own_flags[] = {"-DfailIfNoTests=false",
                                  "-Dsurefire.failIfNoSpecifiedTests=false",
                                  "-Dfailsafe.failIfNoSpecifiedTests=false",
                                  "-Dsurefire.useModulePath=false",
                                  "-Dfailsafe.useModulePath=false",
                                  "-DdisableXmlReport=true",
                                  "-DforkCount=1",
                                  "-DforkMode=once",
                                  "-Dstyle.color=never",
                                  NULL};

struct framework {
    const char *provider; /* a part of the name of Surefire's class for it */
    const char *main_class, *source;
    char class_path[PATH_MAX]; /* of the compiled classes, each part after a colon; "" before it is needed */
};

struct maven {
    struct build *build;
    struct framework framework[3];
    struct words seen; /* Surefire may start a JVM for each class, all with the same settings */
};

/* One JVM that Surefire started. */
struct fork {
    struct capture capture; /* java with its options; the environment has CLASSPATH */
    struct words settings;
    struct framework *framework;
};

static size_t maven_recognize(char *const *command)
{
    const char *program = text_base_name(command[0]);
    if (!words_listed("mvn mvnw", program, strlen(program)))
        return 0;
    for (char *const *word = command + 1; *word; word++)
        if (words_listed("test package integration-test verify install surefire:test", *word, strlen(*word)))
            return 1;
    return 0;
}

static bool file_write(const struct build *b, const char *name, const char *text, char path[PATH_MAX],
                       struct drd_error *e)
{
    snprintf(path, PATH_MAX, "%.3900s/%.100s", b->scratch, name);
    return (textfile_write(path, text) && !chmod(path, 0700)) ||
           error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
}

/* ---- the settings of a JVM ---- */

static void properties_load(const struct build *b, const char *name, struct words *properties)
{
    char *path = xasprintf("%s/%s", b->scratch, name);
    FILE *in = fopen(path, "re");
    if (in) {
        surefire_properties_read(properties, in);
        fclose(in);
    }
    free(path);
}

static char *class_path_of(const struct fork *f)
{
    struct words parts = {0};
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    surefire_property_list(&parts, &f->settings, "classPathUrl");
    surefire_property_list(&parts, &f->settings, "surefireClassPathUrl"); /* This has JUnit's launcher. */
    for (size_t i = 0; i < parts.count; i++)
        fprintf(out, "%s%s", i ? ":" : "", parts.word[i]);
    fclose(out);
    words_fini(&parts);
    return text;
}

/* The command is: java OPTION... -jar BOOTER DIRECTORY NAME SETTINGS [SYSTEM_PROPERTIES] */
static void fork_read(const struct build *b, const struct capture *c, struct fork *f)
{
    struct words system = {0};
    char **word = c->command.word;
    for (; *word && strcmp(*word, "-jar") != 0 && !text_ends(*word, ".ForkedBooter"); word++)
        words_add(&f->capture.command, *word);
    for (; *word; word++)
        if (text_starts(text_base_name(*word), "surefire") && text_ends(*word, "tmp"))
            properties_load(b, text_base_name(*word), f->settings.count ? &system : &f->settings);

    if (!strcmp(surefire_property(&f->settings, "enableAssertions"), "true"))
        words_add(&f->capture.command, "-ea");
    const char *parameters = surefire_property(&f->settings, "configurationParameters");
    if (*parameters)
        words_take(&f->capture.command, xasprintf("-Ddrd.configurationParameters=%s", parameters));
    for (size_t i = 0; i < system.count; i++) {
        char *flag = xasprintf("-D%s", system.word[i]);
        if (!words_have(own_flags, flag) && !strstr(flag, b->scratch))
            words_add(&f->capture.command, flag);
        free(flag);
    }
    f->capture.directory = c->directory;
    for (size_t i = 0; i < c->environment.count; i++)
        if (!text_starts(c->environment.word[i], "CLASSPATH="))
            words_add(&f->capture.environment, c->environment.word[i]);
    words_fini(&system);
}

static bool framework_find(struct maven *m, struct fork *f, struct drd_error *e)
{
    const char *provider = surefire_property(&f->settings, "providerConfiguration");
    for (size_t i = 0; i < sizeof m->framework / sizeof *m->framework; i++)
        if (strstr(provider, m->framework[i].provider))
            f->framework = &m->framework[i];
    return f->framework || error_set(e, DRD_EXIT_CANNOT,
                                     "the tests in %.200s use neither JUnit 4 nor JUnit 5; to search them as a whole, "
                                     "give the command as sh -c 'mvn test'",
                                     f->capture.directory);
}

static bool framework_compile(const struct build *b, const struct fork *f, char *class_path, struct drd_error *e)
{
    struct framework *framework = f->framework;
    char name[64];
    char path[PATH_MAX];
    char shared[PATH_MAX];
    char built[PATH_MAX];
    char javac[PATH_MAX];
    struct native_result r;
    snprintf(name, sizeof name, "%s.java", framework->main_class);
    snprintf(javac, sizeof javac, "%sc", f->capture.command.word[0]);
    if (!file_write(b, name, framework->source, path, e) || !file_write(b, "DrdMain.java", maven_main, shared, e) ||
        !build_step(b, (char *[]){javac, "-proc:none", "-nowarn", "-cp", class_path, path, shared, NULL}, &r, e))
        return false;
    native_result_fini(&r);

    glob_t classes = {0};
    snprintf(path, sizeof path, "%.3900s/%s*.class", b->scratch, framework->main_class);
    glob(path, 0, NULL, &classes);
    snprintf(path, sizeof path, "%.3900s/DrdMain*.class", b->scratch);
    glob(path, GLOB_APPEND, NULL, &classes);
    bool is_kept = built_directory(built, e);
    for (size_t i = 0; is_kept && i < classes.gl_pathc; i++) {
        const size_t used = strlen(framework->class_path);
        is_kept = built_keep(built, classes.gl_pathv[i], path, e);
        if (is_kept)
            snprintf(framework->class_path + used, PATH_MAX - used, ":%s", dirname(path));
    }
    globfree(&classes);
    return is_kept;
}

/* ---- its tests ---- */

/* A report has the name of the class or of its outer class, or display names: one, or all with blanks between them. */
static bool names_class(const struct failed_test *t, const char *class, const struct words *display)
{
    char *outer = xstrndup(class, strcspn(class, "$"));
    bool names = failed_is_of_suite(t, class) || (*t->name && failed_is_of_suite(t, outer));
    free(outer);
    for (size_t i = 1; i < display->count; i++)
        names = names || !strcmp(t->suite, display->word[i]);
    const bool is_nested = display->count > 2;
    return names || (is_nested && text_starts(t->suite, display->word[display->count - 1]) &&
                     text_ends(t->suite, display->word[1]));
}

/* `display` has the display names of the method and of its classes, the innermost first. */
static bool is_wanted(const struct build *b, const char *class, const char *method, const struct words *display)
{
    bool wanted = !b->request->failed;
    for (size_t i = 0; i < b->failed.count; i++) {
        const struct failed_test *t = &b->failed.test[i];
        const char *reported = b->request->failed->test[i].name;
        const char *rest =
            display->count && text_starts(reported, *display->word) ? reported + strlen(*display->word) : NULL;
        const bool is_displayed = rest && (!*rest || *rest == '[' || text_starts(rest, " ["));
        const bool is_named = (!*t->name || !strcmp(t->name, method) || is_displayed) && names_class(t, class, display);
        build_mark(b, i, is_named);
        wanted = wanted || is_named;
    }
    return wanted;
}

static bool is_requested(const struct fork *f, const char *class, const char *method)
{
    /* Old versions of Surefire have applied the pattern for classes already, and keep the one for methods apart. */
    const char *methods = surefire_property(&f->settings, "requestedTestMethod");
    char *patterns = *methods ? xasprintf("#%s", methods) : xstrdup(surefire_property(&f->settings, "requestedTest"));
    const bool is_selected = surefire_selects(patterns, class, method);
    free(patterns);
    return is_selected;
}

static void command_make(struct runner_test *t, const struct fork *f, const char *class, const char *method)
{
    struct words flags = {0};
    jvm_own_flags(&flags);
    words_take(&flags, xasprintf("-Ddrd.test=%s#%s", class, method));
    for (size_t i = 0; i < flags.count; i++)
        if (!jvm_flag_is_overruled(flags.word[i], f->capture.command.word))
            words_add(&t->own_flags, flags.word[i]);
    words_fini(&flags);

    t->is_jvm = true;
    words_add_all(&t->command, f->capture.command.word);
    words_add_all(&t->command, t->own_flags.word);
    words_add(&t->command, f->framework->main_class);
    words_add(&t->command, class);
    words_add(&t->command, method);
}

static void test_add(struct maven *m, const struct fork *f, char *line)
{
    struct words display = {0};
    char *method = strsep(&line, "\t");
    while (line)
        words_add(&display, strsep(&line, "\t"));
    char *key = xasprintf("%s %s", f->capture.directory, method);
    const char *class = strsep(&method, "#");
    const bool is_selected = method && is_requested(f, class, method) && is_wanted(m->build, class, method, &display);
    words_fini(&display);
    if (is_selected && !words_have(m->seen.word, key)) {
        const char *dot = strrchr(class, '.');
        char *name = xasprintf("%s.%s", dot ? dot + 1 : class, method);
        command_make(capture_add_test(m->build, &f->capture, class, name), f, class, method);
        words_add(&m->seen, key);
        free(name);
    }
    free(key);
}

static bool tests_add(struct maven *m, const struct fork *f, struct drd_error *e)
{
    struct words command = {0};
    struct native_result r;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/tests", m->build->scratch);
    words_add_all(&command, f->capture.command.word);
    words_add_all(&command,
                  (char *[]){"-XX:TieredStopAtLevel=1", (char *)f->framework->main_class, "--list", path, NULL});
    words_add(&command, surefire_property(&f->settings, "groups"));
    words_add(&command, surefire_property(&f->settings, "excludegroups"));
    surefire_property_list(&command, &f->settings, "tc");
    const bool is_listed =
        capture_run(m->build, &f->capture, command.word, &r, e) && (!r.status || build_failed(m->build, &r, e));
    native_result_fini(&r);
    words_fini(&command);

    char *line = NULL;
    size_t size = 0;
    FILE *in = is_listed ? fopen(path, "re") : NULL;
    while (in && getline(&line, &size, in) > 0) {
        line[strcspn(line, "\n")] = '\0';
        test_add(m, f, line);
    }
    free(line);
    if (in)
        fclose(in);
    return is_listed;
}

static bool fork_add(struct maven *m, const struct capture *c, struct drd_error *e)
{
    struct fork f = {0};
    fork_read(m->build, c, &f);
    char *class_path = class_path_of(&f);
    char *key = xasprintf("%s %s %s", c->directory, surefire_property(&f.settings, "tc.0"), class_path);
    const bool is_new = f.settings.count && !words_have(m->seen.word, key);
    bool is_good = !is_new || framework_find(m, &f, e);
    if (is_good && is_new && !*f.framework->class_path)
        is_good = framework_compile(m->build, &f, class_path, e);
    if (is_good && is_new) {
        words_take(&f.capture.environment, xasprintf("CLASSPATH=%s%s", class_path, f.framework->class_path));
        words_add(&m->seen, key);
        is_good = tests_add(m, &f, e);
    }
    free(key);
    free(class_path);
    words_fini(&f.capture.command);
    words_fini(&f.capture.environment);
    words_fini(&f.settings);
    return is_good;
}

/* ---- mvn ---- */

/* The script cannot find Maven's java by itself, because Surefire points JAVA_HOME at the script. */
static void java_export(struct build *b)
{
    const char *home = getenv("JAVA_HOME");
    for (char **word = b->launcher.word; *word; word++)
        if (text_starts(*word, "JAVA_HOME=")) /* env JAVA_HOME=/opt/jdk mvn */
            home = strchr(*word, '=') + 1;
    words_take(&b->environment, home && *home ? xasprintf("DRD_JAVA=%s/bin/java", home) : xstrdup("DRD_JAVA=java"));
}

static bool has_run_tests(const char *output)
{
    static const char summary[] = "Tests run: ";
    for (const char *at = output; (at = strstr(at, summary)); at++)
        if (at[strlen(summary)] != '0')
            return true;
    return false;
}

static bool has_forked(const struct build *b)
{
    struct captures all;
    captures_read(b, &all);
    const bool has_any = all.count > 0;
    captures_fini(&all);
    return has_any;
}

static bool maven_run(struct build *b, struct drd_error *e)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/bin", b->scratch);
    mkdir(path, 0700);
    if (!capture_prepare(b, CAPTURE_RUN, path, e) || !file_write(b, "bin/java", java_script, path, e))
        return false;

    struct words command = {0};
    struct native_result r;
    java_export(b);
    words_add_all(&command, b->launcher.word);
    words_add(&command, "--batch-mode");
    words_add_except(&command, b->arguments, "-DforkCount -DforkMode", "");
    words_add_all(&command, own_flags);
    words_take(&command, xasprintf("-Djvm=%s", path));
    const struct native_command maven = {
        .word = command.word, .directory = b->directory, .environment = b->environment.word, .stop = b->request->stop};
    bool is_built = native_run(&maven, &r, e);
    if (is_built && has_run_tests(r.output) && !has_forked(b) && !r.is_stopped)
        is_built =
            error_set(e, DRD_EXIT_CANNOT,
                      "Maven ran the tests itself, so DRD cannot list them: the POM sets forkCount to 0, or jvm; "
                      "move that setting into <properties>, or give the command as sh -c 'mvn test'");
    else if (is_built && (r.status || r.is_stopped))
        is_built = build_failed(b, &r, e);
    native_result_fini(&r);
    words_fini(&command);
    return is_built;
}

static bool maven_list(struct build *b, struct drd_error *e)
{
    struct maven m = {.build = b,
                      .framework = {{".junit4.", "DrdJUnit4", maven_junit4, ""},
                                    {".junitcore.", "DrdJUnit4", maven_junit4, ""},
                                    {".junitplatform.", "DrdJUnit5", maven_junit5, ""}}};
    /* A report adds the parameters to a method's name, as in "append(String)[2]". */
    for (size_t i = 0; i < b->failed.count; i++) {
        const struct failed_test *t = &b->failed.test[i];
        const bool is_class = !strcmp(t->name, t->suite) || !strcmp(t->name, "initializationError");
        t->name[is_class ? 0 : strcspn(t->name, "[({ ")] = '\0';
    }

    struct captures all;
    bool is_good = maven_run(b, e);
    captures_read(b, &all);
    for (size_t i = 0; is_good && i < all.count; i++)
        is_good = fork_add(&m, &all.item[i], e);
    captures_fini(&all);
    words_fini(&m.seen);
    return is_good;
}

const struct runner runner_maven = {
    .name = "mvn",
    .recognize = maven_recognize,
    .list = maven_list,
    .project_files = "pom.xml",
    .usual_command = (char *const[]){"mvn", "test", NULL},
    .error_marks = {"drd: ", ".java:[", "[ERROR] ", "error: ", "Exception"},
};
