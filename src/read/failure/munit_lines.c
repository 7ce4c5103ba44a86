/* The names of munit's tests. No single line tells them, so they are no rows of the grammar:
 *
 *     log/Append                           [ OK    ] [ 0.00001 / 0.00001 CPU ]
 *     log/Truncate
 *       n=3                                [ OK    ] [ 0.00001 / 0.00001 CPU ]
 *       n=5                                [ FAIL  ]
 *
 * The last test is called "log/Truncate n=5". A long name has no blank after it. What a test prints comes between its
 * name and its result, and a test that hangs leaves only its name. */
#include "failure/internal.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "util/text.h"

#define USUAL_COLUMN 37 /* of the results; a project may widen it */
#define INDENT "  "

static const struct {
    const char *mark;
    unsigned action;
} results[] = {
    {"[ OK    ]", DO_PASS},          {"[ SKIP  ]", DO_PASS},          {"[ TODO  ]", DO_PASS},
    {"[ FAIL  ]", DO_RUN | DO_FAIL}, {"[ ERROR ]", DO_RUN | DO_FAIL},
};

static const char *result_find(const char *line, unsigned *action)
{
    for (size_t i = 0; i < sizeof results / sizeof *results; i++) {
        const char *at = strstr(line, results[i].mark);
        if (at) {
            *action = results[i].action;
            return at;
        }
    }
    return NULL;
}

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
    if (!label.at || (u->has_sure_label && !label.column)) /* The test may have printed one word. */
        return false;

    u->has_sure_label = label.column > 0;
    if (label.column == length)
        u->column = length;
    if (label.has_parameters) {
        snprintf(u->test, sizeof u->test, "%.150s %.*s", u->name, (int)MIN(label.length, 100), label.at);
    } else {
        found_text(u->name, sizeof u->name, label.at, label.length);
        text_copy(u->name, u->test, sizeof u->test);
    }
    return true;
}

unsigned munit_line_read(struct munit_lines *u, int output, const char *line, struct match *m)
{
    *m = (struct match){0};
    if (match_line("Running test suite with seed 0x%W...", line, m)) {
        *u = (struct munit_lines){.is_open = true};
        return DO_LEAVE;
    }
    if (!u->is_open)
        return 0;
    if (match_line("%N of %N (%W) tests successful, %A", line, m) || text_starts(line, "No tests run, ")) {
        u->is_open = false;
        return DO_LEAVE;
    }

    unsigned action = DO_START;
    const char *result = result_find(line, &action);
    const size_t head = result ? (size_t)(result - line) : strlen(line);
    const bool has_label = (output == 1 || result) && label_read(u, line, head);
    if (!has_label && !(result && u->is_running))
        return 0;
    u->is_running = !result;
    u->has_sure_label = u->has_sure_label && !result;
    *m = (struct match){.test = {u->test, strlen(u->test)}};
    return action;
}
