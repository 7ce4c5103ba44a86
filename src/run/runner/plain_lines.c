#include "runner/plain_lines.h"

#include <stdbool.h>
#include <stdlib.h>

#include "util/alloc.h"

#define ESCAPE '\033'

static bool is_line_end(const char *at, const char *end)
{
    return at == end || *at == '\n' || *at == '\r';
}

/* `at` follows an escape character. The sequences are those of ECMA-48. */
static char *escape_skip(char *at, const char *end)
{
    if (is_line_end(at, end))
        return at;
    if (*at == ']') {
        while (!is_line_end(at, end) && *at != '\a' && *at != ESCAPE)
            at++;
        return at;
    }
    const char first_final = *at == '[' ? '@' : '0';
    at += *at == '[';
    while (!is_line_end(at, end) && *at >= ' ' && *at < first_final)
        at++;
    return is_line_end(at, end) ? at : at + 1;
}

char *plain_lines_next(char **at, char *end, size_t *number)
{
    while (*at < end) {
        char *line = *at;
        char *from = line;
        char *to = line;
        while (!is_line_end(from, end)) {
            const char c = *from++;
            if (c == ESCAPE)
                from = escape_skip(from, end);
            else if ((unsigned char)c >= ' ' || c == '\t')
                *to++ = c;
        }
        from += from + 1 < end && from[0] == '\r' && from[1] == '\n';
        *at = from < end ? from + 1 : end;
        *to = '\0';
        if (number)
            ++*number;
        if (*line)
            return line;
    }
    return NULL;
}

void plain_lines_split(struct plain_lines *l, char *text, size_t length)
{
    char *end = text + length;
    *l = (struct plain_lines){0};
    for (char *line; (line = plain_lines_next(&text, end, NULL));) {
        ARRAY_GROW(l->line, l->count + 1, l->capacity);
        l->line[l->count++] = line;
    }
}

void plain_lines_fini(struct plain_lines *l)
{
    free(l->line);
    *l = (struct plain_lines){0};
}
