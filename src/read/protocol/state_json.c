/* The JSON form of a state line. */
#include <jansson.h>
#include <stdlib.h>

#include "protocol/state_line.h"
#include "util/alloc.h"
#include "util/text.h"

/* Two nodes may hold the same command with its keys in a different order. */
static char *text_of(const json_t *value)
{
    if (!value)
        return xstrdup("");
    const char *text = json_string_value(value);
    if (text && strlen(text) == json_string_length(value))
        return xstrdup(text);
    char *dumped = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    if (!dumped)
        out_of_memory(0);
    return dumped;
}

static void plain_add(struct buffer *out, const char *text)
{
    if (*text)
        buffer_add(out, text, strlen(text));
}

static void quoted_add(struct buffer *out, const char *text)
{
    plain_add(out, "\"");
    for (; *text; text++) {
        if (*text == '"' || *text == '\\')
            plain_add(out, "\\");
        buffer_add(out, text, 1);
    }
    plain_add(out, "\" ");
}

static void value_add(struct buffer *out, const json_t *value)
{
    char *text = text_of(value);
    quoted_add(out, text);
    free(text);
}

/* Takes the term out of [TERM, ...] or {"term": TERM, ...}. NULL: there is none. */
static json_t *term_take(json_t *entry)
{
    const char *key;
    json_t *term;
    json_object_foreach(entry, key, term)
    {
        if (!strcasecmp(key, "term")) {
            json_incref(term);
            json_object_del(entry, key);
            return term;
        }
    }
    term = json_incref(json_array_get(entry, 0));
    json_array_remove(entry, 0);
    return term;
}

static const json_t *content_of(json_t *entry)
{
    if (json_array_size(entry) + json_object_size(entry) > 1)
        return entry;
    return json_is_array(entry) ? json_array_get(entry, 0) : json_object_iter_value(json_object_iter(entry));
}

static bool entry_add(struct buffer *out, json_t *entry)
{
    const char *text = json_string_value(entry);
    const char *colon = text ? strchr(text, ':') : NULL;
    if (colon) {
        buffer_add(out, text, (size_t)(colon + 1 - text));
        quoted_add(out, colon + 1);
        return true;
    }

    json_t *term = term_take(entry);
    if (!term)
        return false;
    char *number = text_of(term);
    plain_add(out, number);
    plain_add(out, ":");
    value_add(out, content_of(entry));
    free(number);
    json_decref(term);
    return true;
}

static bool log_add(struct buffer *out, const json_t *log)
{
    plain_add(out, "log=");
    if (json_is_string(log)) {
        plain_add(out, json_string_value(log));
        return true;
    }
    for (size_t i = 0; i < json_array_size(log); i++) {
        if (!entry_add(out, json_array_get(log, i)))
            return false;
    }
    return json_is_array(log) || json_is_null(log); /* Go writes null for an empty slice. */
}

bool state_json_flatten(const char *text, struct buffer *pairs, char problem[STATE_PROBLEM_SIZE])
{
    json_error_t error;
    json_t *object = json_loads(text, JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, &error);
    if (!object) {
        snprintf(problem, STATE_PROBLEM_SIZE, "its JSON is invalid at byte %d; print one object on one line",
                 error.position);
        return false;
    }

    const char *key;
    json_t *value, *log = NULL;
    json_object_foreach(object, key, value)
    {
        if (!strcasecmp(key, "log")) {
            log = value;
            continue;
        }
        plain_add(pairs, key);
        plain_add(pairs, "=");
        value_add(pairs, value);
    }
    const bool is_read = !log || log_add(pairs, log);
    if (!is_read)
        text_copy("its log is not a list of \"TERM:TEXT\", [TERM, TEXT] or objects with a term", problem,
                  STATE_PROBLEM_SIZE);
    buffer_add(pairs, "", 1);
    json_decref(object);
    return is_read;
}
