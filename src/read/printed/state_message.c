#include "printed/state_message.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/digits.h"
#include "util/state_marker.h"
#include "util/text.h"

/* Each further string doubles the backslashes, so no real line has more. */
#define STRINGS_MOST 8

void state_colors_remove(char *text)
{
    char *to = strchr(text, '\033');
    if (!to)
        return;
    for (const char *at = to; *at; at++) {
        const char *end = text_starts(at, "\033[") ? at + 2 + strspn(at + 2, "0123456789;") : NULL;
        if (end && *end == 'm')
            at = end;
        else
            *to++ = *at;
    }
    *to = '\0';
}

/* ---- escapes ---- */

/* Decodes an escape of JSON, Go or Python into `*to`, which it advances. Returns the length of the escape. An unknown
 * escape stays as it is, and so does that of a null byte. */
static size_t escape_decode(const char *escape, char **to)
{
    static const char names[] = "abfnrtv\"'\\/", meanings[] = "\a\b\f\n\r\t\v\"'\\/";
    assert(escape[0] == '\\' && escape[1]);
    const char *name = strchr(names, escape[1]);
    if (name) {
        *(*to)++ = meanings[name - names];
        return 2;
    }
    char byte;
    if (escape[1] == 'x' && hex_read(escape + 2, &byte, 1) && byte) {
        *(*to)++ = byte;
        return 4;
    }
    uint32_t code;
    const size_t length = text_code_unescape(escape, &code);
    if (length) {
        *to += text_code_put(*to, code);
        return length;
    }
    *(*to)++ = '\\';
    return 1;
}

/* ---- strings ---- */

/* Returns the closing quote, or the end of the text. */
static char *string_end(char *open)
{
    char *at = open + 1;
    while (*at && *at != *open)
        at += at[0] == '\\' && at[1] ? 2 : 1;
    return at;
}

/* An apostrophe in a word opens no string. Python writes a `b` before a string of bytes, and Node.js
 * uses backticks for a string that has both kinds of quotes. */
static bool opens_string(const char *text, const char *at, const char *marker)
{
    if (*at != '\'')
        return *at == '"' || *at == '`';
    return at == text || at + 1 == marker || !isalnum((unsigned char)at[-1]);
}

/* Returns the opening quote of the string that has the marker, or NULL. */
static char *enclosing_string(char *text, const char *marker)
{
    for (char *at = text; at < marker; at++) {
        if (!opens_string(text, at, marker))
            continue;
        char *end = string_end(at);
        if (end > marker)
            return at;
        at = end;
    }
    return NULL;
}

/* Replaces the text by the content of one of its strings. Returns false, and changes nothing, if the string has no
 * proper end: the line was cut off, or the logger did not escape the quotes of its message. */
static bool string_decode(char *text, char *open)
{
    char *end = string_end(open);
    if (!*end || (end[1] && !strchr(" \t\r\n,;)]}", end[1])))
        return false;
    *end = '\0';
    for (const char *at = open + 1; at < end;) {
        if (*at == '\\')
            at += escape_decode(at, &text);
        else
            *text++ = *at++;
    }
    *text = '\0';
    return true;
}

/* JSON shows its own end, whatever the logger wrote around it. */
static bool is_json(const char *body)
{
    return text_starts(body + strspn(body, " \t:"), "{\"");
}

char *state_message_take(const char *line, size_t length)
{
    const char *first = memmem(line, length, STATE_MARKER, STATE_MARKER_LENGTH);
    assert(first);
    const char *binary = memrchr(line, '\0', (size_t)(first - line));
    const char *start = binary ? binary + 1 : line;
    char *text = xstrndup(start, length - (size_t)(start - line));

    for (unsigned strings = 0; strings <= STRINGS_MOST; strings++) {
        state_colors_remove(text);
        const char *marker = strstr(text, STATE_MARKER);
        if (!marker) /* An escape has taken its first letter. */
            break;
        char *open = enclosing_string(text, marker);
        if (open && string_decode(text, open))
            continue;

        const char *body = marker + STATE_MARKER_LENGTH;
        if (open && !is_json(body))
            break;
        return memmove(text, body, strlen(body) + 1);
    }
    free(text);
    return NULL;
}
