/* What the output of one test says about its ending. */
#include "runner/ending.h"

#include <ctype.h>
#include <fnmatch.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "runner/internal.h"
#include "runner/plain_lines.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"

#define PYTEST_USAGE 4
#define PYTEST_NO_TESTS 5

enum meaning { MEANS_RAN, MEANS_SKIPPED, MEANS_NO_TESTS, MEANS_SUMMARY, MEANS_NOTHING, MEANINGS };

/* The first row that matches counts. `word` is a part of the pattern that is quick to search for. `reason` precedes
 * the reason for a skip. */
static const struct row {
    const char *word, *pattern;
    enum meaning meaning;
    const char *reason;
} rows[] = {
    /* Go, in a script */
    {"--- SKIP: ", "*", MEANS_SKIPPED, NULL},
    {"--- PASS: ", "*", MEANS_RAN, NULL},
    /* Rust */
    {" ... ignored", "test *", MEANS_SKIPPED, " ... "},
    {"test result: ", "test result: ok. 0 passed; 0 failed; 0 ignored*", MEANS_NO_TESTS, NULL},
    {"test result: ", "test result: ok. 0 passed*", MEANS_SKIPPED, NULL},
    {"test result: ", "test result: *", MEANS_RAN, NULL},
    /* ctest */
    {"***Skipped", "*Test *#[0-9]*", MEANS_SKIPPED, NULL},
    {"***Not Run (Disabled)", "*Test *#[0-9]*", MEANS_SKIPPED, NULL},
    {" Passed ", "*Test *#[0-9]*", MEANS_RAN, NULL},
    {"No tests were found!!!", "*", MEANS_NO_TESTS, NULL},
    {" (Skipped)", "*[0-9] - *", MEANS_SUMMARY, NULL},
    /* pytest */
    {"SKIPPED [", "SKIPPED \\[[0-9]*", MEANS_SKIPPED, ": "},
    {"XFAIL ", "XFAIL *::*", MEANS_SKIPPED, ""},
    {"passed", "*[0-9] *passed* in [0-9]*s*", MEANS_RAN, NULL},
    {" skipped", "*[0-9] skipped* in [0-9]*s*", MEANS_SKIPPED, NULL},
    {" xfailed", "*[0-9] xfailed* in [0-9]*s*", MEANS_SKIPPED, NULL},
    /* GoogleTest */
    {"[       OK ] ", "*", MEANS_RAN, NULL},
    {"[  SKIPPED ] ", "*", MEANS_SKIPPED, NULL},
    {"[ DISABLED ] ", "*", MEANS_SKIPPED, ""},
    {"] 0 tests from 0 test", "*", MEANS_NO_TESTS, NULL},
    {"[  PASSED  ] 0 tests", "*", MEANS_SUMMARY, NULL},
    {"[  PASSED  ] ", "*", MEANS_RAN, NULL},
    {" DISABLED TEST", "*YOU HAVE *", MEANS_SKIPPED, ""},
    /* DrdJUnit4.java, DrdJUnit5.java */
    {" <<< SKIPPED: ", "*", MEANS_SKIPPED, " <<< SKIPPED: "},
    {" <<< NOT FOUND", "*", MEANS_NO_TESTS, NULL},
};

static void text_set(struct test_end *out, const char *text)
{
    text_copy(text + strspn(text, " \t"), out->text, sizeof out->text);
}

/* Reads "FILE:LINE:" at the start of the text, and returns the rest. NULL: the text starts differently. */
static const char *place_read(const char *text, struct test_end *out)
{
    text += strspn(text, " \t");
    const size_t file = strcspn(text, ": \t");
    const size_t digits = text[file] == ':' ? strspn(text + file + 1, "0123456789") : 0;
    const char *end = text + file + 1 + digits;
    if (!digits || !memchr(text, '.', file) || (*end && *end != ':') || !strpbrk(text, "abcdefghijklmnopqrstuvwxyz"))
        return NULL;
    if (!isalpha((unsigned char)text[file - 1]))
        return NULL;
    if (out)
        snprintf(out->place, sizeof out->place, "%.*s", (int)(end - text), text);
    return end + strspn(end, ": ");
}

/* ---- a Go test program that exited with status 0 ---- */

static bool is_go_result(const char *line, const char *marker)
{
    return strstr(line, marker) && text_ends(line, "s)");
}

/* A test that passed has run its own body, even if all its subtests were skipped. */
static void go_success_read(const struct plain_lines *l, struct test_end *out)
{
    size_t passed = 0;
    size_t skipped = 0;
    size_t endings = 0;
    size_t warnings = 0;
    const char *logged = NULL;
    for (size_t i = 0; i < l->count; i++) {
        const char *line = l->line[i];
        passed += is_go_result(line, "--- PASS: ");
        skipped += is_go_result(line, "--- SKIP: ");
        endings += text_ends(line, "PASS") || text_ends(line, "FAIL");
        warnings += text_ends(line, "testing: warning: no tests to run");
        logged = !skipped && *line == ' ' && place_read(line, NULL) ? line : logged;
    }
    if (passed)
        return;

    if (skipped) {
        out->ending = TEST_SKIPPED;
        text_set(out, logged ? place_read(logged, out) : "");
    } else if (!endings) {
        out->ending = TEST_SKIPPED;
        snprintf(out->text, sizeof out->text, "the program exited without running the test%s%.200s",
                 l->count ? ": " : "", l->count ? l->line[l->count - 1] : "");
    } else if (warnings >= endings) {
        out->ending = TEST_NOT_FOUND;
        text_set(out, "the program has no test that matches the pattern");
    }
}

/* ---- another program that exited with status 0 ---- */

static const struct row *row_of(const char *line)
{
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (strstr(line, rows[i].word) && !fnmatch(rows[i].pattern, line, 0))
            return &rows[i];
    return NULL;
}

static void skip_reason_read(const struct plain_lines *l, struct test_end *out)
{
    for (size_t i = 0; i < l->count && !*out->text; i++) {
        const char *line = l->line[i];
        const struct row *row = row_of(line);
        const char *reason = row && row->reason ? strstr(line, row->reason) : NULL;
        if (reason)
            text_set(out, reason + strlen(row->reason));
        if (reason && text_starts(line, "SKIPPED [") && strchr(line, ']'))
            place_read(strchr(line, ']') + 1, out);

        if (strstr(line, "***Skipped"))
            text_set(out, "ctest skipped it because of its exit status or its output");

        /* GoogleTest prints the reason after "FILE:LINE: Skipped". */
        if (text_ends(line, ": Skipped") && place_read(line, out) && i + 1 < l->count && *l->line[i + 1] != '[')
            text_set(out, l->line[i + 1]);
    }
}

static void success_read(const struct runner_test *t, const struct plain_lines *l, struct test_end *out)
{
    size_t count[MEANINGS] = {0};
    enum meaning last = MEANS_NOTHING;
    for (size_t i = 0; i < l->count; i++) {
        const struct row *row = row_of(l->line[i]);
        last = row ? row->meaning : MEANS_NOTHING;
        count[last]++;
    }
    /* A script may go on with checks of its own. */
    const bool has_last_word = (t->runner && t->runner != &runner_ctest) || last != MEANS_NOTHING;
    if (count[MEANS_RAN] || !has_last_word)
        return;

    if (count[MEANS_SKIPPED]) {
        out->ending = TEST_SKIPPED;
        skip_reason_read(l, out);
    } else if (count[MEANS_NO_TESTS]) {
        out->ending = TEST_NOT_FOUND;
        text_set(out, "the program ran no test");
    }
}

/* ---- all ---- */

/* ctest applies SKIP_REGULAR_EXPRESSION to the whole output, whatever the exit status. */
static bool skip_pattern_matches(const struct runner_test *t, const char *output)
{
    bool matches = false;
    for (size_t i = 0; !matches && i < t->skip_patterns.count; i++) {
        regex_t pattern;
        if (regcomp(&pattern, t->skip_patterns.word[i], REG_EXTENDED | REG_NOSUB))
            continue;
        matches = !regexec(&pattern, output, 0, NULL, 0);
        regfree(&pattern);
    }
    return matches;
}

static bool has_line(const struct plain_lines *l, const char *pattern)
{
    for (size_t i = 0; i < l->count; i++)
        if (!fnmatch(pattern, l->line[i], 0))
            return true;
    return false;
}

static bool pytest_found_nothing(const struct runner_test *t, const struct plain_lines *l, int status)
{
    const bool names_test = status == PYTEST_USAGE && has_line(l, "ERROR: *not found: *");
    return t->runner == &runner_pytest && (names_test || status == PYTEST_NO_TESTS);
}

void runner_ending_read(const struct runner_test *t, int status, char *output, struct test_end *out)
{
    const bool is_skipped = skip_pattern_matches(t, output);
    struct plain_lines l;
    secret_hide(output, strlen(output)); /* A secret that is cut would pass the filter of DRD's output. */
    plain_lines_split(&l, output, strlen(output));
    *out = (struct test_end){.ending = TEST_PASSED};
    if (is_skipped) {
        out->ending = TEST_SKIPPED;
        skip_reason_read(&l, out);
        if (!*out->text)
            text_set(out, "its output matches SKIP_REGULAR_EXPRESSION");
    } else if (pytest_found_nothing(t, &l, status)) {
        out->ending = TEST_NOT_FOUND;
        text_set(out, "pytest did not find the test again; its id may change between runs");
    } else if (status) {
        out->ending = TEST_FAILED;
    } else if (t->is_go) {
        go_success_read(&l, out);
    } else {
        success_read(t, &l, out);
    }
    plain_lines_fini(&l);
}
