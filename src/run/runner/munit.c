/* munit. One test is a name with all values of its parameters, or with the values that --param gives.
 *
 * An argument selects every test whose name starts with it, and munit has no exact match. So "log/Append" also runs
 * "log/AppendMany". Such tests are its companions. Each runs in a process of its own, and DRD ignores how they end. */
#include "runner/harness.h"

#include <assert.h>
#include <string.h>

#include "replay/object.h"
#include "runner/ending.h"
#include "util/text.h"

#define OPTIONS_PLAIN "--single --show-stderr --no-fork --fatal-failures"
#define OPTIONS_VALUED "--seed --iterations --color --log-visible --log-fatal"
/* Colors would hide the results, and a companion's failure must not keep the test from running. */
#define OPTIONS_DROPPED "--color --fatal-failures"
#define FAILED "[ FAIL  ]"
#define CRASHED "[ ERROR ]"
#define TOTALS "%) tests successful, "
#define OPENING "Running test suite with seed "

/* Link-time optimization inlines the main function, but not the one that a failed check calls. */
static bool munit_is_in(const struct object *program)
{
    return object_has_symbol(program, "munit_suite_main") || object_has_symbol(program, "munit_errorf_ex");
}

/* ---- arguments ---- */

static bool is_option(const char *word)
{
    return text_starts(word, "--");
}

/* The number of words of the option or filter at `word`. Only the program knows its own options, so all words up to the
 * next option count as their values. */
static size_t argument_length(char *const *word)
{
    const size_t letters = strlen(*word);
    size_t most = SIZE_MAX;
    if (!is_option(*word) || words_listed(OPTIONS_PLAIN, *word, letters))
        most = 1;
    else if (words_listed(OPTIONS_VALUED, *word, letters))
        most = 2;
    else if (text_is(*word, "--param"))
        most = 3;

    size_t length = 1;
    while (length < most && word[length] && (most != SIZE_MAX || !is_option(word[length])))
        length++;
    return length;
}

/* A filter must contain the whole prefix of the test's suite: "log" selects "log/Append", but not "logger/Open". */
static bool filter_matches(const char *filter, const char *name)
{
    const char *rest = text_after(name, filter);
    return rest && (!*filter || *rest == '/' || text_ends(filter, "/") || !strchr(rest, '/'));
}

static bool munit_is_selected(char *const *arguments, const char *name)
{
    bool has_filter = false;
    for (char *const *word = arguments; *word; word += argument_length(word)) {
        if (!is_option(*word) && filter_matches(*word, name))
            return true;
        has_filter = has_filter || !is_option(*word);
    }
    return !has_filter;
}

static void options_add(struct words *command, char *const *arguments)
{
    for (char *const *word = arguments; *word; word += argument_length(word)) {
        const bool is_kept = is_option(*word) && !words_listed(OPTIONS_DROPPED, *word, strlen(*word));
        for (size_t i = 0; is_kept && i < argument_length(word); i++)
            words_add(command, word[i]);
    }
}

/* ---- tests ---- */

static void munit_listing_add(struct words *command, char *const *arguments)
{
    options_add(command, arguments);
    words_add(command, "--list");
}

static bool munit_names_read(char *output, struct words *names)
{
    if (strstr(output, OPENING))
        return false;
    for (const char *line; (line = strsep(&output, "\n"));) {
        if (*line && !words_have(names->word, line))
            words_add(names, line);
    }
    return names->count > 0;
}

static void munit_select(struct runner_test *t, char *const *arguments, const struct words *names)
{
    t->is_munit = true;
    words_add(&t->command, t->name);
    options_add(&t->command, arguments);
    for (size_t i = 0; i < names->count; i++) {
        if (text_starts(names->word[i], t->name) && !text_is(names->word[i], t->name))
            words_add(&t->companions, names->word[i]);
    }
}

/* ---- results ---- */

static bool line_has(const char *line, const char *text)
{
    return memmem(line, strcspn(line, "\n"), text, strlen(text)) != NULL;
}

/* TEST_NOT_FOUND: no line has the test's name. TEST_STOPPED: no result follows it. */
static enum test_ending own_lines_read(const struct runner_test *t, const char *output)
{
    enum test_ending ending = TEST_NOT_FOUND;
    for (const char *line = output; line; line = strchr(line, '\n') ? strchr(line, '\n') + 1 : NULL) {
        const bool is_of_companion = runner_starts_companion(t, line);
        if (ending != TEST_NOT_FOUND && is_of_companion)
            break;
        if (ending == TEST_NOT_FOUND && (is_of_companion || !text_starts(line, t->name)))
            continue;

        if (line_has(line, FAILED) || line_has(line, CRASHED))
            return TEST_FAILED;
        if (line_has(line, "[ OK    ]"))
            ending = TEST_PASSED;
        else if (ending != TEST_PASSED && (line_has(line, "[ SKIP  ]") || line_has(line, "[ TODO  ]")))
            ending = TEST_SKIPPED;
        else if (ending == TEST_NOT_FOUND)
            ending = TEST_STOPPED;
    }
    return ending;
}

/* munit prints its totals, and exits with 1, if any test has failed. The program may also crash after its last test. */
enum test_ending munit_ending_read(const struct runner_test *t, int status, const char *output)
{
    assert(t->is_munit);
    const enum test_ending own = own_lines_read(t, output);
    if (!status)
        return own == TEST_SKIPPED || own == TEST_NOT_FOUND ? own : TEST_PASSED;

    const bool has_failed_test = strstr(output, TOTALS) && (strstr(output, FAILED) || strstr(output, CRASHED));
    const bool is_excused = status == 1 && has_failed_test && (own == TEST_PASSED || own == TEST_SKIPPED);
    return is_excused ? own : TEST_FAILED;
}

static const struct runner runner_munit = {.name = "munit", .list = harness_program_list, .fits_sandbox = true};

const struct harness harness_munit = {
    .runner = &runner_munit,
    .is_in = munit_is_in,
    .listing_add = munit_listing_add,
    .names_read = munit_names_read,
    .is_selected = munit_is_selected,
    .select = munit_select,
};
