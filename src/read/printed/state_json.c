/* The JSON form of a state line. */
#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <math.h>
#include <stdlib.h>

#include "printed/state_line.h"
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

/* ---- values that jansson refuses ---- */

/* Infinity and NaN are no JSON, but Python writes them. */
static bool is_beyond_range(const char *word, size_t length)
{
    char *end;
    const double real = strtod(word, &end);
    if (end != word + length)
        return false;
    errno = 0;
    const bool is_big_integer = strtoll(word, &end, 10) && errno == ERANGE && end == word + length;
    return is_big_integer || !isfinite(real);
}

/* The length of the escape or character at the start of `at`, or 0 if jansson refuses it. */
static size_t character_length(const char *at, bool is_key)
{
    if (*at != '\\')
        return text_utf8((const unsigned char *)at, strnlen(at, 4));
    if (at[1] != 'u' || strnlen(at, 6) < 6)
        return at[1] ? 2 : 1;
    if (is_key && text_starts(at, "\\u0000"))
        return 0;
    if (tolower((unsigned char)at[2]) != 'd' || at[3] < '8')
        return 6;
    const bool is_high = strchr("89abAB", at[3]);
    const bool low_follows = strnlen(at, 12) == 12 && !strncasecmp(at + 6, "\\ud", 3) && strchr("cdefCDEF", at[9]);
    return is_high && low_follows ? 12 : 0;
}

/* Copies the string that begins at `at`, and returns what follows it. */
static const char *string_spell(const char *at, struct buffer *out)
{
    const char *end = at + 1;
    while (*end && *end != '"')
        end += end[0] == '\\' && end[1] ? 2 : 1;
    end += *end == '"';
    const bool is_key = end[strspn(end, " ")] == ':';

    while (at < end) {
        const size_t length = character_length(at, is_key);
        if (length) {
            buffer_add(out, at, length);
        } else if (*at == '\\') {
            plain_add(out, "\\\\");
        } else {
            char escape[TEXT_MAX];
            snprintf(escape, sizeof escape, "\\\\x%02x", (unsigned char)*at);
            plain_add(out, escape);
        }
        at += length ?: 1;
    }
    return at;
}

/* Commands are only compared and shown, so a value that jansson refuses can be a string that spells it. All other
 * values stay as they are: a command must get the same text in each line. Returns a text to be freed. */
static char *refused_values_spell(const char *at)
{
    struct buffer out = {0};
    while (*at) {
        if (*at == '"') {
            at = string_spell(at, &out);
            continue;
        }
        const size_t length = strcspn(at, " \t\",:[]{}");
        const char *quote = length && is_beyond_range(at, length) ? "\"" : "";
        plain_add(&out, quote);
        buffer_add(&out, at, length ?: 1);
        plain_add(&out, quote);
        at += length ?: 1;
    }
    buffer_add(&out, "", 1);
    return (char *)out.data;
}

/* ---- the object ---- */

json_t *state_json_read(struct state_line *line, const char *text)
{
    char *problem = line->problem;
    const size_t flags = JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL;
    json_error_t error;
    json_t *object = json_loads(text, flags, &error);
    if (object)
        return object;

    char *spelled = refused_values_spell(text);
    object = json_loads(spelled, flags, &error);
    free(spelled);
    if (object)
        return object;
    if (json_error_code(&error) == json_error_stack_overflow)
        text_copy("its JSON is nested too deeply; print a checksum of each command", problem, STATE_PROBLEM_SIZE);
    else
        snprintf(problem, STATE_PROBLEM_SIZE, "its JSON is invalid near byte %d; print one object on one line",
                 error.position);
    return NULL;
}

json_t *state_json_load(const char *text, size_t length)
{
    struct state_line line = {0};
    char *copy = xstrndup(text, length);
    json_t *object = state_json_read(&line, copy);
    free(copy);
    return object;
}

/* A runtime gives a stack as one text, or as a list of its frames. */
static char *stack_text(const json_t *value)
{
    struct buffer text = {0};
    plain_add(&text, json_string_value(value) ?: "");
    for (size_t i = 0; i < json_array_size(value); i++) {
        plain_add(&text, json_string_value(json_array_get(value, i)) ?: "");
        plain_add(&text, "\n");
    }
    if (text.length)
        buffer_add(&text, "", 1);
    return (char *)text.data;
}

bool state_json_flatten(struct state_line *line, json_t *object, struct buffer *pairs)
{
    line->stack = stack_text(json_object_get(object, "at"));
    json_object_del(object, "at");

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
        text_copy("its log is not a list of \"TERM:TEXT\", [TERM, TEXT] or objects with a term", line->problem,
                  STATE_PROBLEM_SIZE);
    buffer_add(pairs, "", 1);
    return is_read;
}
