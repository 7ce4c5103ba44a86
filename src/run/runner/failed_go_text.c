#include "runner/failed_go_text.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define BLANKS " \t"

/* What other runners and formats print for a failure. `word` is quick to search for. */
static const struct {
    const char *word, *pattern;
} signs[] = {
    {"FAIL", "FAIL*"},
    {"FAIL", "*[]0-9OZ|+:] FAIL"},
    {"FAIL", "*[]0-9OZ|+:] FAIL[ \t]*"},
    {"\xe2\x9c\x96 ", "*"}, /* gotestsum's cross */
    {"DONE ", "*DONE [0-9]* tests*, [1-9]* failure*"},
    {"DONE ", "*DONE [0-9]* tests*, [1-9]* error*"},
    {"test result: FAILED", "*"},
    {"FAILED ", "*FAILED *.py::*"},
    {"[  FAILED  ] ", "*"},
    {"The following tests FAILED", "*"},
    {"<<< ", "*<<< [FE]*!"},
};

static bool matches(const char *line, const char *word, const char *pattern)
{
    return strstr(line, word) && !fnmatch(pattern, line, 0);
}

static char *word_at(const char *text)
{
    return xstrndup(text, strcspn(text, BLANKS));
}

static const char *word_next(const char *text)
{
    text += strcspn(text, BLANKS);
    return text + strspn(text, BLANKS);
}

static const char *text_after(const char *line, const char *marker)
{
    const char *at = strstr(line, marker);
    return at ? at + strlen(marker) : NULL;
}

/* The package in "FAIL PACKAGE 0.1s" or "ok PACKAGE (cached)", or NULL. */
static const char *package_after(const char *line, const char *result)
{
    for (const char *at = line; (at = strstr(at, result)); at++) {
        const char *gap = at + strlen(result);
        const char *package = gap + strspn(gap, BLANKS);
        if (package == gap || !*package || (at > line && !strchr(BLANKS "]", at[-1])))
            continue;
        const char *rest = word_next(package);
        const size_t digits = strspn(rest, "0123456789.");
        const bool has_time = digits && rest[digits] == 's' && strchr(BLANKS, rest[digits + 1]);
        if (has_time || text_starts(rest, "(cached)") || !fnmatch("\\[* failed]*", rest, 0))
            return package;
    }
    return NULL;
}

static void tests_place(struct go_text *r, const char *package)
{
    for (size_t i = 0; i < r->unplaced.count; i++)
        failed_add(r->failed, package, r->unplaced.test[i].name);
    failed_fini(&r->unplaced);
}

static void test_failed(struct go_text *r, const char *at)
{
    char *name = word_at(at);
    failed_add(&r->unplaced, "", name);
    free(name);
    r->has_result = true;
}

static void package_failed(struct go_text *r, const char *at)
{
    char *package = word_at(at);
    if (!r->unplaced.count)
        failed_add(*word_next(at) == '[' ? r->failed : &r->whole, package, "");
    tests_place(r, package);
    free(package);
}

/* "=== FAIL: PACKAGE TEST (0.1s)". The package is relative to the module, and the test is missing if none failed. */
static void summary_read(struct go_text *r, const char *at)
{
    char *package = word_at(at);
    char *name = word_at(word_next(at));
    failed_add(r->failed, strcmp(package, ".") ? package : "", *name == '(' ? "" : name);
    free(package);
    free(name);
    failed_fini(&r->whole);
    r->has_result = r->is_in_summary = true;
}

/* After "running tests:", each line ends with "TEST (10m0s)". Returns the test, or NULL. */
static const char *running_test(const char *line)
{
    const char *end = strrchr(line, ' ');
    if (!end || fnmatch(" ([0-9]*s)", end, 0))
        return NULL;
    while (end > line && !strchr(BLANKS, end[-1]))
        end--;
    return end;
}

void go_text_line(struct go_text *r, const char *line, size_t number)
{
    const char *running = r->lists_running ? running_test(line) : NULL;
    const char *test = running ? running : text_after(line, "--- FAIL: ");
    const char *summary = text_after(line, "=== FAIL: ");
    const char *package = package_after(line, "FAIL");
    const bool is_done = matches(line, "DONE ", "*DONE [0-9]* test* in [0-9]*s*");
    r->lists_running = running || text_ends(line, "running tests:");
    r->is_in_summary = r->is_in_summary && !is_done;

    if (summary)
        summary_read(r, summary);
    else if (test && *test && !r->is_in_summary)
        test_failed(r, test);
    else if (package && !r->is_in_summary)
        package_failed(r, package);

    const bool has_ended = package || is_done || package_after(line, "ok");
    r->has_result = r->has_result || has_ended;
    r->is_open = !has_ended && (r->is_open || strstr(line, "=== RUN "));
    for (size_t i = 0; !r->sign && i < sizeof signs / sizeof *signs; i++)
        if (matches(line, signs[i].word, signs[i].pattern) && !strstr(line, ".go:"))
            r->sign = number;
}

void go_text_fini(struct go_text *r)
{
    tests_place(r, "");
    for (size_t i = 0; i < r->whole.count; i++)
        failed_add(r->failed, r->whole.test[i].suite, "");
    failed_fini(&r->whole);
}
