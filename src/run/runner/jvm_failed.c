/* Build tools and their versions name a test in many ways: "append", "append(String)[2]", "LogTest.append", or by
 * display names. */
#include "runner/jvm.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

static const char *simple_name(const char *class)
{
    const char *dot = strrchr(class, '.');
    return dot ? dot + 1 : class;
}

bool jvm_failure_is_near(const struct failed_test *failure, const char *class)
{
    char *outer = xstrndup(class, strcspn(class, "$"));
    const struct failed_test of_outer = {.suite = xstrndup(failure->suite, strcspn(failure->suite, "$"))};
    const bool is_near = failed_is_of_suite(&of_outer, outer);
    free(of_outer.suite);
    free(outer);
    return is_near;
}

/* A report has one display name, or all with blanks between them. */
static bool is_displayed_class(const char *suite, const struct words *display)
{
    for (size_t i = 1; i < display->count; i++)
        if (text_is(suite, display->word[i]))
            return true;
    const bool is_nested = display->count > 2;
    return is_nested && text_starts(suite, display->word[display->count - 1]) && text_ends(suite, display->word[1]);
}

/* `followers` are the characters with which parameters may begin. */
static bool is_called(const char *reported, const char *name, const char *followers)
{
    const char *rest = text_after(reported, name);
    return rest && (strchr(followers, *rest) || text_starts(rest, " ["));
}

static const char *without_class(const char *name, const char *class)
{
    const char *prefix = text_starts(name, class) ? class : simple_name(class);
    return text_starts(name, prefix) && name[strlen(prefix)] == '.' ? name + strlen(prefix) + 1 : name;
}

static bool is_of_whole_class(const struct failed_test *failure)
{
    const char *name = failure->name;
    return !*name || text_is(name, failure->suite) ||
           words_listed("initializationError classMethod executionError", name, strlen(name));
}

static bool has_frame(const char *output, const char *method)
{
    char *call = xasprintf(".%s(", method);
    char *lambda = xasprintf(".lambda$%s$", method);
    const bool has = output && (strstr(output, call) || strstr(output, lambda));
    free(lambda);
    free(call);
    return has;
}

enum jvm_naming jvm_failure_names(const struct failed_test *failure, const struct jvm_test *t)
{
    const bool is_class = failed_is_of_suite(failure, t->class);
    const bool is_displayed = is_displayed_class(failure->suite, &t->display);
    if (is_of_whole_class(failure))
        return is_class || is_displayed ? JVM_NAMED : JVM_NOT_NAMED;
    const bool is_outer = !strchr(failure->suite, '$') && jvm_failure_is_near(failure, t->class);
    if (!is_class && !is_displayed && !is_outer)
        return JVM_NOT_NAMED;

    const char *name = without_class(failure->name, t->class);
    if (is_called(name, t->method, "[({"))
        return is_class ? JVM_NAMED : JVM_NAMED_LOOSELY;
    if (t->display.count && is_called(name, t->display.word[0], "["))
        return JVM_NAMED_LOOSELY;
    /* Gradle names a case of a parameterized test only by its arguments. */
    if (has_frame(failure->output, t->method))
        return JVM_NAMED_IN_STACK;
    /* TestNG reports a failed @BeforeMethod as if it were a test. */
    const bool may_be_setup = t->fork->framework == JVM_TESTNG && is_class && has_frame(failure->output, name);
    return may_be_setup ? JVM_NAMED_SETUP : JVM_NOT_NAMED;
}
