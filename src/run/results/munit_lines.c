#include "results/munit_lines.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "util/text.h"

#define USUAL_COLUMN 37 /* of the results; a project may widen it */
#define INDENT "  "

/* The name of a test, or its parameters. */
struct label {
    const char *at; /* NULL: the test has printed this line */
    size_t length;
    size_t column; /* at which its padding ends; 0: it has none */
    bool has_parameters;
};

/* `head` is the line up to its result, if it has one. */
static struct label label_find(const struct munit_lines *u, const char *head, size_t length)
{
    const bool is_indented = length > strlen(INDENT) && text_starts(head, INDENT);
    const char *at = is_indented ? head + strlen(INDENT) : head;
    const char *end = head + length;
    if (at == end || *at == ' ')
        return (struct label){0};

    const char *gap = memmem(at, (size_t)(end - at), INDENT, strlen(INDENT));
    const char *after = gap ?: end - (end[-1] == ' ');
    const struct label label = {at, (size_t)(after - at), gap ? (size_t)(gap - head) + strspn(gap, " ") : 0,
                                is_indented};
    const bool is_aligned = u->column ? label.column == u->column : label.column >= USUAL_COLUMN;
    if (gap && !is_aligned && label.column != length)
        return (struct label){0};
    const bool has_shape = is_indented ? memchr(at, '=', label.length) != NULL : gap || !memchr(at, ' ', label.length);
    return has_shape ? label : (struct label){0};
}

/* False: the line does not start with a label. */
static bool label_read(struct munit_lines *u, const char *line, size_t length)
{
    const struct label label = label_find(u, line, length);
    const bool is_below_name = label.has_parameters && text_is(u->test, u->name);
    if (!label.at || (u->is_running && !label.column && !is_below_name)) /* The test may have printed one word. */
        return false;

    if (label.column == length)
        u->column = length;
    if (label.has_parameters) {
        snprintf(u->test, sizeof u->test, "%.150s %.*s", u->name, (int)MIN(label.length, 100), label.at);
    } else {
        snprintf(u->name, sizeof u->name, "%.*s", (int)MIN(label.length, sizeof u->name - 1), label.at);
        text_copy(u->name, u->test, sizeof u->test);
    }
    return true;
}

struct test_line munit_line_read(struct munit_lines *u, const char *line, const struct match_pairs *pairs,
                                 bool is_on_stdout)
{
    struct test_line l = results_test_line(BY_MUNIT, line, pairs);
    if (l.kind == LINE_OPENS || (l.kind == LINE_CLOSES && u->is_open)) {
        *u = (struct munit_lines){.is_open = l.kind == LINE_OPENS};
        return l;
    }
    const char *result = l.kind == LINE_ENDS ? strstr(line, "[ ") : NULL;
    if (!u->is_open || !(is_on_stdout || result))
        return (struct test_line){.kind = LINE_OTHER};

    const bool has_label = label_read(u, line, result ? (size_t)(result - line) : strlen(line));
    if (!has_label && !(result && u->is_running))
        return (struct test_line){.kind = LINE_OTHER};
    u->is_running = !result;
    l.kind = result ? LINE_ENDS : LINE_BEGINS;
    l.title = (struct match_text){u->test, strlen(u->test)};
    return l;
}
