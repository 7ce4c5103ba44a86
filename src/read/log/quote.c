#include "log/quote.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "log/problem.h"
#include "results/lines.h"
#include "util/alloc.h"
#include "util/text.h"

#define GAP " ... "

static bool is_standard_field(const char *key)
{
    static const char *const keys[] = {"level", "lvl", "severity", "ts",     "time",   "timestamp",  "msg", "message",
                                       "error", "err", "caller",   "logger", "module", "stacktrace", NULL};
    key += *key == '@';
    return text_is_any(key, keys);
}

static const char *field_text(const json_t *object, const char *const *keys)
{
    for (; *keys; keys++) {
        const char *text = json_string_value(json_object_get(object, *keys));
        if (text && *text)
            return text;
    }
    return NULL;
}

/* A structured log has the addresses and ids in fields beside its message. The error comes before them. */
static void put_object(json_t *object, const struct problem *problem, FILE *out)
{
    const char *message = field_text(object, (const char *[]){"msg", "message", "@message", NULL});
    const char *error = field_text(object, (const char *[]){"error", "err", NULL});
    if (message && error && !strstr(message, error))
        fprintf(out, "%s: %s", message, error);
    else
        fputs(problem->message, out);

    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        char *text = is_standard_field(key) ? NULL : json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
        if (text)
            fprintf(out, " %s=%s", key, json_is_string(value) ? json_string_value(value) : text);
        free(text);
    }
}

static void put_message(const char *line, const struct problem *problem, FILE *out)
{
    const bool is_cut = strlen(problem->message) + 1 == sizeof problem->message;
    const char *whole = is_cut ? strstr(line, problem->message) : NULL;
    const char *text = whole ? whole : problem->message;
    const char *pid_end = text_starts(text, "<0.") ? strstr(text, "> ") : NULL; /* of an Erlang process */
    fputs(pid_end ? pid_end + 2 : text, out);
}

void log_quote(const char *line, char *out, size_t size)
{
    struct problem problem;
    char *text = NULL;
    size_t length = 0;
    FILE *stream = xopen_memstream(&text, &length);
    json_t *object = *line == '{' ? json_loads(line, 0, NULL) : NULL;
    problem_read(line, &problem);
    if (object && problem.is_log)
        put_object(object, &problem, stream);
    else
        put_message(line, &problem, stream);
    json_decref(object);
    fclose(stream);

    for (char *p = text; (p = strpbrk(p, "\n\t"));)
        *p = ' ';
    lines_clean(text);
    log_quote_shorten(text, size - 1);
    text_copy(text, out, size);
    free(text);
}

const char *log_quote_error(const char *text)
{
    static const char *const marks[] = {"error=", "err=", "reason=", "reason: ", "(error ", "Exception", "Error: "};
    const char *last = NULL;
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        for (const char *p = text; (p = strstr(p, marks[i])); p++)
            last = !last || p > last ? p : last;
    }
    while (last && last > text && last[-1] != ' ')
        last--;
    return last;
}

/* Removes the text between two places, and the parts of words beside them. */
static void gap_make(char *text, size_t from, size_t to)
{
    const char *blank = memrchr(text + from / 2, ' ', from - from / 2 + 1);
    from = blank ? (size_t)(blank - text) : from;
    blank = memchr(text + to - 1, ' ', strlen(text + to) / 2 + 1);
    to = blank ? (size_t)(blank + 1 - text) : to;
    while (from && (text[from] & 0xc0) == 0x80)
        from--;
    while ((text[to] & 0xc0) == 0x80)
        to++;

    const char *gap = text[to] ? GAP : " ...";
    memmove(text + from + strlen(gap), text + to, strlen(text + to) + 1);
    memcpy(text + from, gap, strlen(gap));
}

void log_quote_shorten(char *text, size_t most)
{
    size_t length = strlen(text);
    if (length <= most)
        return;

    /* The fields between the message and its error go first. */
    const size_t room = most - strlen(GAP);
    const char *error = log_quote_error(text);
    if (error && (size_t)(error - text) > room / 3 + strlen(GAP)) {
        const size_t tail = MIN(strlen(error), room - room / 3);
        gap_make(text, room - tail, (size_t)(error - text));
        length = strlen(text);
    }
    /* Go appends the root cause to an error, so the end stays too. */
    if (length > most)
        gap_make(text, room - room / 4, length - room / 4);
}
