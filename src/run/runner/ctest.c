/* ctest. It builds nothing, and prints the command and the properties of each test. */
#include "runner/harness.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "runner/build_sandbox.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/text.h"
#include "util/textfile.h"

/* Only ctest knows whether a test with one of these properties has passed, or what it needs. */
static const char own_properties[] =
    "ENVIRONMENT_MODIFICATION FAIL_REGULAR_EXPRESSION FIXTURES_REQUIRED "
    "PASS_REGULAR_EXPRESSION REQUIRED_FILES RESOURCE_GROUPS SKIP_RETURN_CODE TIMEOUT_AFTER_MATCH WILL_FAIL";
static const char report_valued[] = "--output-junit -O --output-log -T --test-action -M --test-model -D --dashboard";

static size_t ctest_recognize(char *const *command)
{
    return !strcmp(text_base_name(command[0]), "ctest");
}

static const json_t *property_of(const json_t *test, const char *name)
{
    const json_t *all = json_object_get(test, "properties");
    for (size_t i = 0; i < json_array_size(all); i++)
        if (!strcmp(jr_text(json_array_get(all, i), "name"), name))
            return json_object_get(json_array_get(all, i), "value");
    return NULL;
}

static bool needs_ctest(const json_t *test)
{
    const json_t *all = json_object_get(test, "properties");
    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *name = jr_text(json_array_get(all, i), "name");
        if (words_listed(own_properties, name, strlen(name)))
            return true;
    }
    return false;
}

static char *pattern_of(const char *name)
{
    char *pattern = NULL;
    size_t size;
    FILE *out = xopen_memstream(&pattern, &size);
    fputc('^', out);
    for (; *name; name++)
        fprintf(out, "%s%c", strchr("\\^$.|?*+()[]", *name) ? "\\" : "", *name);
    fputc('$', out);
    fclose(out);
    return pattern;
}

static void through_ctest_add(struct build *b, const char *name)
{
    static const char *const kept[][2] = {{"--test-dir", "--test-dir"},
                                          {"--preset", "--preset"},
                                          {"-C", "-C --build-config"},
                                          {"--timeout", "--timeout"}};
    struct words *command = &build_add(b, "", name, b->directory)->command;
    words_add_all(command, b->launcher.word);
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        const char *value = words_value(b->arguments, kept[i][1]);
        if (!value)
            continue;
        words_add(command, kept[i][0]);
        words_add(command, value);
    }
    words_add_all(command, (char *[]){"--output-on-failure", "-R", NULL});
    words_take(command, pattern_of(name));
}

/* The property overrides the option. */
static double seconds_of(const struct build *b, const json_t *test)
{
    const json_t *property = property_of(test, "TIMEOUT");
    const char *option = words_value(b->arguments, "--timeout");
    if (json_is_number(property))
        return json_number_value(property);
    return option ? strtod(option, NULL) : 0;
}

static bool test_add(struct build *b, const json_t *test, struct drd_error *e)
{
    const char *name = jr_text(test, "name");
    const json_t *command = json_object_get(test, "command");
    const bool is_fixture = property_of(test, "FIXTURES_SETUP") || property_of(test, "FIXTURES_CLEANUP");
    const bool is_left_out = is_fixture || json_is_true(property_of(test, "DISABLED"));
    const bool is_of_suite = build_wants_dotted(b, name);
    const bool is_wanted = build_wants(b, "", name) || is_of_suite;
    const bool is_plain = !is_left_out && json_array_size(command) && !needs_ctest(test);
    if (!is_wanted && !is_plain) /* The request may want a test inside a plain program. */
        return true;
    if (is_left_out) {
        through_ctest_add(b, name);
        b->tests->test[b->tests->count - 1].skipped =
            xstrdup(is_fixture ? "it is a fixture, and runs only with the tests that require it"
                               : "it has the property DISABLED");
        return true;
    }
    if (!json_array_size(command))
        return error_set(e, DRD_EXIT_CANNOT, "the program of the test %.200s is missing; build the project first",
                         name);
    if (needs_ctest(test)) {
        through_ctest_add(b, name);
        return true;
    }

    const char *directory = json_string_value(property_of(test, "WORKING_DIRECTORY")) ?: "";
    struct runner_test *t = build_add(b, "", name, *directory == '/' ? directory : b->directory);
    words_add_json(&t->command, command);
    words_add_json(&t->skip_patterns, property_of(test, "SKIP_REGULAR_EXPRESSION"));
    t->seconds = seconds_of(b, test);
    for (size_t i = 1; i + 1 < b->launcher.count; i++) /* env NAME=value ctest */
        words_add(&t->environment, b->launcher.word[i]);
    words_add_json(&t->environment, property_of(test, "ENVIRONMENT"));
    harness_settle(b, is_wanted);
    return true;
}

/* Even a listing writes a log into ctest's directory. So ctest starts in the sandbox, with a file that leads on. */
static bool sandbox_start_add(const struct build *b, struct words *command, struct drd_error *e)
{
    const char *given = words_value(b->arguments, "--test-dir") ?: ".";
    char *path = xasprintf("%s/CTestTestfile.cmake", b->scratch);
    char *text = xasprintf("subdirs([==[%s/%s]==])\n", *given == '/' ? "" : b->directory, given);
    const bool is_written = textfile_write(path, text) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
    words_add(command, "--test-dir");
    words_add(command, b->scratch);
    free(text);
    free(path);
    return is_written;
}

static bool ctest_list(struct build *b, struct drd_error *e)
{
    struct words command = {0};
    struct native_result r = {0};
    words_add_all(&command, b->launcher.word);
    words_add(&command, "--show-only=json-v1");
    words_add_except(&command, b->arguments, "-Q --quiet -V -VV --verbose --extra-verbose --no-tests", report_valued);
    bool is_good =
        (!build_sandbox_is_open() || sandbox_start_add(b, &command, e)) && build_step(b, command.word, &r, e);
    words_fini(&command);

    /* With --test-dir, some versions print a line before the JSON. */
    const char *start = is_good && *r.output != '{' ? strstr(r.output, "\n{") : r.output;
    json_t *list = start ? json_loads(start, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    const json_t *tests = json_object_get(list, "tests");
    for (size_t i = 0; is_good && i < json_array_size(tests); i++)
        is_good = test_add(b, json_array_get(tests, i), e);
    json_decref(list);
    native_result_fini(&r);
    return is_good;
}

const struct runner runner_ctest = {
    .name = "ctest",
    .recognize = ctest_recognize,
    .list = ctest_list,
    .fits_sandbox = true,
    .project_files = "CTestTestfile.cmake",
    .usual_command = (char *const[]){"ctest", NULL},
    .error_marks = {"CMake Error"},
};
