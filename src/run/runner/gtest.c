/* GoogleTest. It lists the tests that its filter selects, and each value of a parameter has a name of its own. */
#include "runner/harness.h"

#include <stdlib.h>
#include <string.h>

#include "replay/object.h"
#include "util/alloc.h"
#include "util/text.h"

#define FILTER "--gtest_filter"
#define REPORT "--gtest_output" /* Each run would overwrite the user's report. */

/* A server may link the library and have no test. Each TEST has a factory, and TEST_P has a pattern. */
static bool gtest_is_in(const struct object *program)
{
    return object_has_symbol(program, "_ZN7testing8internal15TestFactoryImplI") ||
           object_has_symbol(program, "_ZN7testing8internal15TestMetaFactoryI");
}

/* CMake's gtest_discover_tests gives each test such a filter. */
static bool gtest_selects_one(char *const *arguments)
{
    const char *filter = words_value(arguments, FILTER);
    return filter && *filter && !strpbrk(filter, "*?:-");
}

static void gtest_listing_add(struct words *command, char *const *arguments)
{
    words_add_except(command, arguments, REPORT, "");
    words_add(command, "--gtest_list_tests");
}

/* A suite's line is "Suite.", and a test's line is "  Name". Both may end with "  # TypeParam = int" or the like. */
static bool gtest_names_read(char *output, struct words *names)
{
    if (strstr(output, "[==========]"))
        return false;

    const char *suite = NULL;
    for (char *line; (line = strsep(&output, "\n"));) {
        char *comment = strstr(line, "  # ");
        if (comment)
            *comment = '\0';
        const bool is_indented = text_starts(line, "  ");
        const char *word = is_indented ? line + strlen("  ") : line;
        if (!*word || strchr(word, ' ')) /* The program may print lines of its own. */
            continue;
        if (!is_indented && text_ends(word, "."))
            suite = word;
        else if (is_indented && suite)
            words_take(names, xasprintf("%s%s", suite, word));
    }
    return true;
}

/* The last filter counts, also against GTEST_FILTER and a file of flags. */
static void gtest_select(struct runner_test *t, char *const *arguments, const struct words *names)
{
    (void)names;
    words_add_except(&t->command, arguments, FILTER " " REPORT, "");
    words_take(&t->command, xasprintf(FILTER "=%s", t->name));
}

static const struct runner runner_gtest = {.name = "GoogleTest", .list = harness_program_list, .fits_sandbox = true};

const struct harness harness_gtest = {
    .runner = &runner_gtest,
    .is_in = gtest_is_in,
    .selects_one = gtest_selects_one,
    .listing_add = gtest_listing_add,
    .names_read = gtest_names_read,
    .select = gtest_select,
};
