#include "runner/failed_go_text.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "runner/plain_lines.h"
#include "util/alloc.h"
#include "util/text.h"

#define BLANKS " \t"
#define SUBTEST_INDENT 4
#define LINKED_MOST 4096 /* bytes of a line */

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

static void package_end(struct go_text *r, const char *at, bool has_failed)
{
    char *package = word_at(at);
    const bool has_run = *word_next(at) != '[';
    if (has_failed && (r->log.crash.length || r->has_timed_out))
        go_log_abort(&r->log);
    if (has_failed || !r->log.failures)
        go_log_end(&r->log, r->log.failures || !has_run ? r->failed : &r->whole, package, has_failed);
    free(package);
    *r->test = '\0';
    r->has_timed_out = false;
}

static void summary_end(struct go_text *r)
{
    if (r->summarized)
        failed_output_set(r->failed, &r->failed->test[r->summarized - 1], &r->summary, NULL);
    r->summary.length = r->summarized = 0;
}

/* "=== FAIL: PACKAGE TEST (0.1s)". The package is relative to the module, and the test is missing if none failed. */
static void summary_read(struct go_text *r, const char *at)
{
    char *package = word_at(at);
    char *name = word_at(word_next(at));
    summary_end(r);
    failed_add(r->failed, strcmp(package, ".") ? package : "", *name == '(' ? "" : name);
    r->summarized = r->failed->count;
    free(package);
    free(name);
    failed_fini(&r->whole);
    r->has_result = r->is_in_summary = true;
}

/* ---- the lines of tests ---- */

static const struct marker {
    const char *text;
    void (*see)(struct go_log *g, const char *test);
    bool is_result;
} markers[] = {
    {"--- FAIL: ", go_log_fail, true}, {"--- PASS: ", go_log_pass, true},   {"--- SKIP: ", go_log_pass, true},
    {"=== RUN ", go_log_begin, false}, {"=== PAUSE ", go_log_pause, false}, {"=== CONT ", go_log_resume, false},
    {"=== NAME ", NULL, false},
};

static const struct marker *marker_find(const char *line, const char **at)
{
    const bool may_have = strstr(line, "--- ") || strstr(line, "=== ");
    for (size_t i = 0; may_have && i < sizeof markers / sizeof *markers; i++)
        if ((*at = strstr(line, markers[i].text)))
            return &markers[i];
    return NULL;
}

static size_t depth_of(const char *test)
{
    size_t depth = 0;
    for (; *test && !strchr(BLANKS, *test); test++)
        depth += *test == '/';
    return depth;
}

/* Text that is copied from a CI's web page into a bug report has some of its numbers as links: "x.go:[12](URL)3". */
static void links_remove(char *line)
{
    for (char *at = line, *end; (at = strstr(at, "](http")) && (end = strchr(at, ')'));) {
        char *number = at;
        while (number > line && isdigit((unsigned char)number[-1]))
            number--;
        if (number == at || number == line || number[-1] != '[') {
            at = end;
            continue;
        }
        memmove(number - 1, number, (size_t)(at - number));
        memmove(--at, end + 1, strlen(end));
    }
}

static void line_keep(struct go_text *r, const char *text)
{
    char *line = xasprintf("%s\n", text);
    if (strlen(line) < LINKED_MOST)
        links_remove(line);
    if (r->is_in_summary)
        failed_output_add(&r->summary, line, strlen(line));
    else
        go_log_write(&r->log, r->test, line);
    free(line);
}

static void marker_read(struct go_text *r, const struct marker *m, const char *line, const char *at)
{
    const char *name = at + strlen(m->text);
    name += strspn(name, BLANKS);
    if (!m->is_result || !depth_of(name))
        margin_learn(&r->margin, line, at);
    snprintf(r->test, sizeof r->test, "%.*s", (int)strcspn(name, BLANKS), name);
    if (*r->test && m->see)
        m->see(&r->log, r->test);
    r->has_result = r->has_result || (*r->test && m->see == go_log_fail);
    r->is_below_result = m->is_result;
    line_keep(r, at);
}

/* A line of a test that follows the result of its subtest is indented as that result is. */
static void parent_return(struct go_text *r, const char *text)
{
    const size_t indent = strspn(text, " ");
    const size_t file = strcspn(text + indent, ": ");
    const bool is_of_test = indent && file > 3 && !memcmp(text + indent + file - 3, ".go:", 4);
    if (!r->is_below_result || !is_of_test)
        return;

    /* The name of a subtest may have slashes itself. */
    char *slash;
    while (indent <= depth_of(r->test) * SUBTEST_INDENT && indent <= r->result_indent &&
           (slash = strrchr(r->test, '/')))
        *slash = '\0';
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

/* A report of a panic or a data race may precede the first line that shows the margin. */
void go_text_begin(struct go_text *r, const char *text, size_t length)
{
    static const char *const starts[] = {"=== RUN ", "--- FAIL: ", "=== FAIL: ", "panic: "};
    const char *first = NULL;
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++) {
        const char *at = memmem(text, first ? (size_t)(first - text) : length, starts[i], strlen(starts[i]));
        first = at ? at : first;
    }
    if (!first)
        return;

    const char *start = first;
    while (start > text && !strchr("\r\n", start[-1]))
        start--;
    char *copy = memcpy(xmalloc((size_t)(first - start) + 1), start, (size_t)(first - start));
    char *at = copy;
    const char *margin = plain_lines_next(&at, copy + (first - start), NULL);
    if (margin)
        margin_learn(&r->margin, margin, margin + strlen(margin));
    free(copy);
}

static void running_read(struct go_text *r, const char *at)
{
    char *name = word_at(at);
    go_log_note_running(&r->log, name);
    free(name);
    r->has_result = r->has_timed_out = true;
}

void go_text_line(struct go_text *r, const char *line, size_t number)
{
    const char *at;
    const struct marker *marker = r->is_in_summary ? NULL : marker_find(line, &at);
    const char *running = r->lists_running ? running_test(line) : NULL;
    const char *summary = text_after(line, "=== FAIL: ");
    const char *package = package_after(line, "FAIL");
    const char *passed = package ? NULL : package_after(line, "ok");
    const bool is_done = matches(line, "DONE ", "*DONE [0-9]* test* in [0-9]*s*");
    const char *text = margin_skip(&r->margin, line);
    r->lists_running = running || text_ends(line, "running tests:");
    r->is_in_summary = r->is_in_summary && !is_done;

    if (summary) {
        summary_read(r, summary);
    } else if (marker) {
        marker_read(r, marker, line, at);
        r->result_indent = at > text ? (size_t)(at - text) : 0;
    } else if ((package || passed) && !r->is_in_summary) {
        package_end(r, package ? package : passed, package != NULL);
    } else {
        parent_return(r, text);
        line_keep(r, text);
    }
    if (running && !r->is_in_summary)
        running_read(r, running);

    const bool has_ended = package || is_done || passed;
    r->has_result = r->has_result || has_ended;
    r->is_open = !has_ended && (r->is_open || strstr(line, "=== RUN "));
    for (size_t i = 0; !r->sign && i < sizeof signs / sizeof *signs; i++)
        if (matches(line, signs[i].word, signs[i].pattern) && !strstr(line, ".go:"))
            r->sign = number;
}

void go_text_fini(struct go_text *r)
{
    summary_end(r);
    free(r->summary.data);
    if (r->log.crash.length || r->has_timed_out)
        go_log_abort(&r->log);
    go_log_end(&r->log, r->failed, "", false);
    for (size_t i = 0; i < r->whole.count; i++)
        *ARRAY_ADD(r->failed->test, r->failed->count) = r->whole.test[i];
    free(r->whole.test);
}

void go_text_read(struct failed_tests *f, const char *output)
{
    struct go_text r = {.failed = f};
    char *copy = xstrdup(output);
    char *end = copy + strlen(copy);
    for (char *at = copy, *line; (line = plain_lines_next(&at, end, NULL));)
        go_text_line(&r, line, 0);
    free(copy);
    go_log_abort(&r.log);
    go_log_end(&r.log, f, "", !f->count && !r.whole.count);
    go_text_fini(&r);
}
