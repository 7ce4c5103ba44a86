/* The names of munit's tests. No single line tells them, so they are no rows of the grammar:
 *
 *     log/Append                           [ OK    ] [ 0.00001 / 0.00001 CPU ]
 *     log/Truncate
 *       n=3                                [ OK    ] [ 0.00001 / 0.00001 CPU ]
 *       n=5                                [ FAIL  ]
 *
 * The last test is called "log/Truncate[n=5]". A long name has no blank after it. What a test prints comes between its
 * name and its result, and a test that hangs leaves only its name. */
#include "failure/internal.h"

#include <stdio.h>
#include <string.h>

#include "util/text.h"

#define NAME_COLUMNS 37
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

/* The length of the name or the parameters at the start of `head`; 0 if the test has printed this text. */
static size_t label_length(const char *head, size_t length)
{
    const bool has_parameters = text_starts(head, INDENT) && head[strlen(INDENT)] != ' ';
    const size_t start = has_parameters ? strlen(INDENT) : 0;
    const char *gap = memmem(head + start, length - start, INDENT, strlen(INDENT));
    const size_t label = gap ? (size_t)(gap - head) : length - (length > start && head[length - 1] == ' ');
    const size_t end = label + strspn(head + label, " ");
    if (gap && end != NAME_COLUMNS)
        return 0;
    const bool is_label = has_parameters ? memchr(head, '=', label) != NULL : gap || !memchr(head, ' ', label);
    return is_label ? label : 0;
}

/* False: the line does not start with a label. */
static bool label_read(struct munit_lines *u, const char *line, size_t length)
{
    const size_t label = length > strlen(INDENT) || *line != ' ' ? label_length(line, length) : 0;
    if (!label)
        return false;

    const bool has_parameters = *line == ' ';
    const bool is_padded = length >= NAME_COLUMNS && line[NAME_COLUMNS - 1] == ' ';
    if (u->has_sure_label && !is_padded) /* The test has printed one word. */
        return false;
    u->has_sure_label = is_padded;
    if (has_parameters) {
        const int shown = (int)(label - strlen(INDENT));
        snprintf(u->test, sizeof u->test, "%.150s[%.*s]", u->name, shown < 100 ? shown : 100, line + strlen(INDENT));
    } else {
        found_text(u->name, sizeof u->name, line, label);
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
    if (!*u->test || (!has_label && !result))
        return 0;
    u->has_sure_label = u->has_sure_label && !result;
    *m = (struct match){.test = {u->test, strlen(u->test)}};
    return action;
}
