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
