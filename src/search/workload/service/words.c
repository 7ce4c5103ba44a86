/* Requests and answers for people. */
#include "workload/service/service.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"

#define QUOTED_COLUMNS 100

char *words_flatten(const char *text)
{
    char *line = xstrdup(text);
    size_t length = 0;
    for (; *text; text++) {
        if (!strchr(" \t\r\n", *text))
            line[length++] = *text;
        else if (length && !strchr(" \t\r\n", text[1]))
            line[length++] = ' ';
    }
    line[length] = '\0';
    return line;
}

static char *text_shorten(const char *text)
{
    char *line = words_flatten(text);
    char *visible = text_visible(line, strlen(line), QUOTED_COLUMNS);
    free(line);
    return visible;
}

/* A JVM first prints the options that DRD has set. */
static const char *own_text(const struct answer *a)
{
    return a->text + (text_starts(a->text, "Picked up JAVA_TOOL_OPTIONS") ? strcspn(a->text, "\n") : 0);
}

static bool has_status(enum request_kind kind)
{
    return kind == REQUEST_HTTP || kind == REQUEST_COMMAND;
}

char *answer_line(enum request_kind kind, const struct answer *a)
{
    char *text = words_flatten(own_text(a));
    if (a->kind < ANSWER_REFUSED || !has_status(kind))
        return text;
    char *line = xasprintf("status %d%s%s", a->status, *text ? ": " : "", text);
    free(text);
    return line;
}

const char *answer_words(enum request_kind kind, const struct answer *a, char out[WORDS_SIZE])
{
    char *text = kind == REQUEST_COMMAND && a->status ? error_quote(own_text(a)) : text_shorten(own_text(a));
    if (a->kind < ANSWER_REFUSED)
        snprintf(out, WORDS_SIZE, "failed: %s", text);
    else if (!has_status(kind))
        snprintf(out, WORDS_SIZE, "got '%s'", text);
    else
        snprintf(out, WORDS_SIZE, "%s %d and '%s'", kind == REQUEST_HTTP ? "got status" : "ended with status",
                 a->status, text);
    free(text);
    return out;
}

const char *exchange_words(const struct exchange *x, char out[WORDS_SIZE])
{
    const struct service *s = x->node->service;
    char port[TEXT_MAX] = "";
    char *filled = exchange_fill(x, x->kind == OPERATION_PUT ? s->put : s->get);
    char *request = text_shorten(filled);
    if (x->port.number)
        snprintf(port, sizeof port, " (port %u)", x->port.number);
    snprintf(out, WORDS_SIZE, "'%s' to %s%s %.200s", request, x->node->line->name, port,
             answer_words(exchange_kind(x), &x->answer, (char[WORDS_SIZE]){0}));
    free(request);
    free(filled);
    return out;
}
