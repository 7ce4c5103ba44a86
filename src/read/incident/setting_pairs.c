#include "incident/setting_pairs.h"

#include <stdbool.h>
#include <string.h>

#define BLANKS " \t\r"
#define KEY_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"

/* The length of a value: a quoted string, a list, or the rest of the line or of a JSON member. */
static size_t value_length(const char *value, bool is_json)
{
    const char *close = NULL;
    if (*value == '"' || *value == '[')
        close = strchr(value + 1, *value == '"' ? '"' : ']');
    if (close)
        return (size_t)(close + 1 - value);

    size_t length = strcspn(value, is_json ? ",}\n" : "\n");
    while (length && strchr(BLANKS, value[length - 1]))
        length--;
    return length;
}

/* Reads `key = value`, `key: value`, `"key": value` or `key value`. Returns where the next pair may begin. */
static const char *pair_read(const char *text, setting_pair_fn *see, void *context)
{
    const bool is_json = *text == '"';
    const char *key = text + is_json;
    const size_t length = strspn(key, KEY_CHARACTERS);
    const char *after = key + length + (is_json && key[length] == '"');
    const char *value = after + strspn(after, BLANKS);
    const bool has_sign = *value == '=' || *value == ':';
    if (!length || (!has_sign && (value == after || is_json)))
        return text + strcspn(text, "\n");

    value += has_sign;
    value += strspn(value, BLANKS);
    if (*value == '{' || *value == '\n' || !*value) /* a section */
        return value;
    const size_t size = value_length(value, is_json);
    see(context, &(struct setting_pair){key, value, length, size});
    return value + size;
}

void setting_pairs_each(const char *text, setting_pair_fn *see, void *context)
{
    for (const char *p = text; *(p += strspn(p, BLANKS "\n{},"));) {
        if (strchr("#;%/[<", *p))
            p += strcspn(p, "\n");
        else
            p = pair_read(p, see, context);
    }
}
