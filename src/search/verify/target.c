#include "verify/target.h"

#include <stdlib.h>
#include <string.h>

#include "diff/noise.h"
#include "jvm/option.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"

#define COMMAND_SHOWN 260 /* bytes that an error has room for */

void target_variable_set(const char *variable)
{
    const size_t length = strcspn(variable, "=");
    char *name = xstrndup(variable, length);
    if (variable[length])
        setenv(name, variable + length + 1, 1);
    else
        unsetenv(name);
    free(name);
}

static void variable_save(struct target *t, const char *name)
{
    const char *value = getenv(name);
    words_take(&t->restore, value ? xasprintf("%s=%s", name, value) : xstrdup(name));
}

static void environment_enter(struct target *t)
{
    for (size_t i = 0; i < t->test->environment.count; i++) {
        const char *variable = t->test->environment.word[i];
        char *name = xstrndup(variable, strcspn(variable, "="));
        variable_save(t, name);
        target_variable_set(variable);
        free(name);
    }
}

/* Takes the reason from `e`. */
static bool command_require(const struct verify_case *c, struct drd_error *e)
{
    const struct drd_error reason = *e;
    char *command = words_shell(c->command.word);
    secret_hide(command, strlen(command));
    error_set(e, DRD_EXIT_CANNOT,
              "the command comes from elsewhere, and does not build in the sandbox (%.130s); if you trust it, give it "
              "after --: %.*s%s",
              reason.message, COMMAND_SHOWN, command, strlen(command) > COMMAND_SHOWN ? " ..." : "");
    free(command);
    return false;
}

/* Visits count from the start of the program, so the same tests must run as in the failing run. */
bool target_open(struct target *t, const struct verify_case *c, bool is_foreign, const volatile int *stop,
                 struct drd_error *e)
{
    struct failed_tests wanted = {0};
    struct runner_request request = {.command = c->command.word,
                                     .directory = *c->directory ? c->directory : NULL,
                                     .is_whole = true,
                                     .stop = stop,
                                     .is_foreign = is_foreign};
    *t = (struct target){0};
    if (*c->select) {
        failed_add(&wanted, c->suite, c->select);
        request.failed = &wanted;
        request.is_whole = false;
    }
    const bool is_built = runner_build(&request, &t->tests, e);
    failed_fini(&wanted);
    if (!is_built && is_foreign && e->exit_code == DRD_EXIT_CANNOT && !*stop)
        return command_require(c, e);
    if (!is_built && e->exit_code == DRD_EXIT_NOTHING && request.failed)
        return error_set(e, DRD_EXIT_CANNOT, "the command does not select %s; check its patterns and packages",
                         c->select);
    if (!is_built && e->exit_code == DRD_EXIT_NOTHING)
        e->exit_code = DRD_EXIT_CANNOT;
    if (!is_built)
        return false;
    if (t->tests.count > 1)
        return error_set(e, DRD_EXIT_USAGE, "%.100s and %.100s both have %s; give a command that selects one of them",
                         t->tests.test[0].suite, t->tests.test[1].suite, c->select);

    if (t->tests.test->skipped)
        return error_set(e, DRD_EXIT_CANNOT, "the command skips %.200s: %.200s", t->tests.test->name,
                         t->tests.test->skipped);

    t->test = t->tests.test;
    if (!is_foreign)
        environment_enter(t);
    return true;
}

bool target_lines_enable(struct target *t, const struct verify_case *c, struct drd_error *e)
{
    if (t->has_agent || !case_is_of_jvm(c))
        return true;
    t->has_agent = true;
    variable_save(t, JVM_VARIABLE);
    return jvm_lines_enable(t->test->command.word, e);
}

void target_close(struct target *t)
{
    for (size_t i = t->restore.count; i--;)
        target_variable_set(t->restore.word[i]);
    words_fini(&t->restore);
    runner_tests_fini(&t->tests);
}

/* `value` may be NULL. The result is "" if the user did not set the variable. */
static char *variable_as_given(const char *name, const char *value)
{
    char *entry = value ? xasprintf("%s=%s", name, value) : NULL;
    char *given = entry ? noise_variable_as_given(entry) : NULL;
    free(entry);
    return given ? given : xstrdup("");
}

void target_compare_environment(struct words *environment)
{
    struct words changed = {0};
    char *go_flags = variables_go_flags("-count=1"); /* A recording adds those of `go env -w` too. */
    for (size_t i = 0; i < environment->count; i++) {
        char *value = environment->word[i];
        const char *name = strsep(&value, "=");
        char *then = variable_as_given(name, value);
        char *now = variable_as_given(name, *then && text_is(name, "GOFLAGS") ? go_flags : getenv(name));
        /* The fix may be tried in another terminal, and go test extends PATH. */
        const bool is_of_session = text_starts(name, "TERM") || words_listed("PATH DISPLAY", name, strlen(name));
        if (!is_of_session && !noise_is_variable(name) && !text_is(then, now))
            words_add(&changed, name);
        free(then);
        free(now);
    }
    free(go_flags);
    words_fini(environment);
    *environment = changed;
}
