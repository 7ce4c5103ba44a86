/* Finding the parts of a text, and adding or removing some. The code inside a replayed process uses this too. */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <strings.h>

#include "util/text.h"

const char *text_after(const char *text, const char *start)
{
    const size_t length = strlen(start);
    return strncmp(text, start, length) ? NULL : text + length;
}

const char *text_below(const char *path, const char *parent)
{
    const char *rest = text_after(path, parent);
    return rest && *rest == '/' ? rest + 1 : NULL;
}

const char *text_without(const char *text, const char *start)
{
    return text_after(text, start) ?: text;
}

const char *text_unindented(const char *text)
{
    return text + strspn(text, " \t");
}

const char *text_next_line(const char *text)
{
    text += strcspn(text, "\n");
    return text + (*text != '\0');
}

bool text_ends_caseless(const char *text, const char *end)
{
    const size_t length = strlen(end);
    return strlen(text) >= length && !strncasecmp(text + strlen(text) - length, end, length);
}

static int is_in_word(int c)
{
    return text_is_in_word((char)c);
}

static bool has_apart(const char *text, const char *part, int (*joins)(int c))
{
    for (const char *at = text; *part && (at = strstr(at, part)); at++) {
        if ((at == text || !joins((unsigned char)at[-1])) && !joins((unsigned char)at[strlen(part)]))
            return true;
    }
    return false;
}

bool text_has_word(const char *text, const char *word)
{
    return has_apart(text, word, is_in_word);
}

bool text_has_token(const char *text, const char *token)
{
    return has_apart(text, token, isalnum);
}

bool text_bytes_are(const void *bytes, size_t length, const char *text)
{
    return length == strlen(text) && text_bytes_start(bytes, length, text);
}

bool text_bytes_start(const void *bytes, size_t length, const char *start)
{
    const size_t wanted = strlen(start);
    return !wanted || (length >= wanted && !memcmp(bytes, start, wanted));
}

bool text_bytes_end(const void *bytes, size_t length, const char *end)
{
    const size_t wanted = strlen(end);
    return !wanted || (length >= wanted && !memcmp((const char *)bytes + length - wanted, end, wanted));
}

bool text_decimal(const char *text, uint64_t *out)
{
    if (!*text || text[strspn(text, "0123456789")])
        return false;
    errno = 0;
    *out = strtoull(text, NULL, 10);
    return !errno;
}

void text_trim_end(char *text, const char *characters)
{
    for (size_t length = strlen(text); length && strchr(characters, text[length - 1]);)
        text[--length] = '\0';
}

bool text_appendf(char *out, size_t size, const char *format, ...)
{
    const size_t used = strlen(out);
    va_list arguments;
    va_start(arguments, format);
    const int length = vsnprintf(out + used, size - used, format, arguments);
    va_end(arguments);
    return (size_t)length < size - used;
}
