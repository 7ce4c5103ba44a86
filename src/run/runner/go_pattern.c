#include "runner/go_pattern.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

/* The first unprotected character of `text` that is in `wanted`, or its end. */
static const char *separator_find(const char *text, const char *wanted)
{
    int brackets = 0;
    int parentheses = 0;
    for (; *text; text++) {
        if (*text == '\\' && text[1])
            text++;
        else if (*text == '[')
            brackets++;
        else if (*text == ']' && brackets)
            brackets--;
        else if (!brackets && (*text == '(' || *text == ')'))
            parentheses += *text == '(' ? 1 : -1;
        else if (!brackets && !parentheses && strchr(wanted, *text))
            break;
    }
    return text;
}

static void alternative_add(struct go_pattern *p, const char *text, const char *slash, const char *end)
{
    char **last = p->test.count ? &p->test.word[p->test.count - 1] : NULL;
    if (last && slash == end && !*p->subtests.word[p->test.count - 1]) {
        char *both = xasprintf("%s|%.*s", *last, (int)(end - text), text);
        free(*last);
        *last = both;
        return;
    }
    words_take(&p->test, xstrndup(text, (size_t)(slash - text)));
    words_take(&p->subtests, xstrndup(slash, (size_t)(end - slash)));
}

void go_pattern_split(struct go_pattern *p, const char *text)
{
    *p = (struct go_pattern){0};
    for (;;) {
        const char *slash = separator_find(text, "/|");
        const char *end = separator_find(slash, "|");
        alternative_add(p, text, slash, end);
        if (!*end)
            return;
        text = end + 1;
    }
}

void go_pattern_fini(struct go_pattern *p)
{
    words_fini(&p->test);
    words_fini(&p->subtests);
}

static size_t parent_length(const char *name)
{
    const char *slash = strrchr(name, '/');
    return slash ? (size_t)(slash + 1 - name) : 0;
}

/* Each slash ends the expression for one level, and begins the next. */
static void levels_print(const char *name, size_t length, FILE *out)
{
    for (size_t i = 0; i < length; i++) {
        if (name[i] == '/')
            fputs("$/^", out);
        else
            fprintf(out, "%s%c", strchr("\\.+*?()|[]{}^$", name[i]) ? "\\" : "", name[i]);
    }
}

char *go_pattern_of_names(const struct words *names)
{
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t first = 0, end; first < names->count; first = end) {
        const char *name = names->word[first];
        const size_t parent = parent_length(name);
        for (end = first + 1; end < names->count; end++)
            if (parent_length(names->word[end]) != parent || strncmp(names->word[end], name, parent) != 0)
                break;

        fputs(first ? "|^" : "^", out);
        levels_print(name, parent, out);
        for (size_t i = first; i < end; i++) {
            fputs(i > first ? "|" : end > first + 1 ? "(" : "", out);
            levels_print(names->word[i] + parent, strlen(names->word[i] + parent), out);
        }
        fputs(end > first + 1 ? ")$" : "$", out);
    }
    fclose(out);
    return text;
}
