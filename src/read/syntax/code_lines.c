#include "syntax/code_lines.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

#include "util/alloc.h"

/* Writes what stands for the comment that ends at `*end`: its newlines, or the blank that the code would have without
 * it. Returns the new end of the output. */
static char *comment_drop(const char *comment, const char **end, const char *start, char *out)
{
    while (out > start && isblank((unsigned char)out[-1]))
        out--;
    for (; comment < *end; comment++) {
        if (*comment == '\n')
            *out++ = '\n';
    }
    *end += strspn(*end, " \t");
    if (out > start && !strchr("([", out[-1]) && !strchr(")],;", **end))
        *out++ = ' ';
    return out;
}

static char *trimmed(char *line)
{
    for (size_t length = strlen(line); length && isspace((unsigned char)line[length - 1]);)
        line[--length] = '\0';
    return line + strspn(line, " \t");
}

struct code_lines *code_lines_read(enum syntax_language language, const char *text)
{
    size_t count = 1;
    for (const char *at = text; *at; at++)
        count += *at == '\n';

    struct code_lines *l = xmalloc(sizeof *l + count * sizeof *l->line + strlen(text) + 1);
    char *code = (char *)(l->line + count);
    char *out = code;
    for (const char *at = text, *end; *at; at = end) {
        const struct syntax_token t = syntax_token_at(language, at);
        end = at + t.length;
        out = t.kind == SYNTAX_COMMENT ? comment_drop(at, &end, code, out) : mempcpy(out, at, t.length);
    }
    *out = '\0';
    for (l->count = 0; code; l->count++)
        l->line[l->count] = trimmed(strsep(&code, "\n"));
    assert(l->count == count);
    return l;
}
