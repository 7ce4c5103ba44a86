/* printf(3) for the resident engine: strings, characters and integers. Anything else makes the process give up. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "hook/hook.h"

struct output {
    char *text;
    size_t size;
    size_t length; /* that the text would have if it were not cut */
};

/* What stands between the percent sign and the letter. */
struct conversion {
    size_t zeros;     /* the width of a number that is padded with zeros */
    size_t precision; /* of a string */
    bool is_long;
};

static void put(struct output *out, const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++, out->length++) {
        if (out->length + 1 < out->size)
            out->text[out->length] = text[i];
    }
}

static void number_put(struct output *out, unsigned long number, unsigned base, size_t width)
{
    char text[24];
    size_t first = sizeof text;
    do {
        text[--first] = "0123456789abcdef"[number % base];
        number /= base;
    } while (number);

    for (size_t length = sizeof text - first; length < width; length++)
        put(out, "0", 1);
    put(out, text + first, sizeof text - first);
}

static struct conversion conversion_read(const char **format, va_list *arguments)
{
    struct conversion c = {.precision = SIZE_MAX};
    char *at = (char *)(uintptr_t)*format;
    if (*at == '0')
        c.zeros = strtoull(at, &at, 10);
    if (at[0] == '.' && at[1] == '*') {
        c.precision = (size_t)va_arg(*arguments, int);
        at += 2;
    } else if (*at == '.') {
        c.precision = strtoull(at + 1, &at, 10);
    }
    for (; *at == 'l' || *at == 'z'; at++)
        c.is_long = true;
    *format = at;
    return c;
}

static void argument_put(struct output *out, char letter, struct conversion c, va_list *arguments)
{
    if (letter == 's') {
        const char *text = va_arg(*arguments, const char *);
        put(out, text, strnlen(text, c.precision));
    } else if (letter == 'c') {
        put(out, &(char){(char)va_arg(*arguments, int)}, 1);
    } else if (letter == 'd' && !c.zeros && c.precision == SIZE_MAX) {
        const long number = c.is_long ? va_arg(*arguments, long) : va_arg(*arguments, int);
        put(out, "-", number < 0);
        number_put(out, number < 0 ? -(unsigned long)number : (unsigned long)number, 10, 0);
    } else if ((letter == 'u' || letter == 'x') && c.precision == SIZE_MAX) {
        const unsigned long number = c.is_long ? va_arg(*arguments, unsigned long) : va_arg(*arguments, unsigned);
        number_put(out, number, letter == 'x' ? 16 : 10, c.zeros);
    } else {
        hook_give_up();
    }
}

int vsnprintf(char *restrict text, size_t size, const char *restrict format, va_list arguments)
{
    struct output out = {text, size, 0};
    va_list rest;
    va_copy(rest, arguments);
    for (const char *at = format; *at; at++) {
        if (*at != '%') {
            put(&out, at, 1);
            continue;
        }
        at++;
        const struct conversion c = conversion_read(&at, &rest);
        argument_put(&out, *at, c, &rest);
    }
    va_end(rest);

    if (size)
        text[out.length < size ? out.length : size - 1] = 0;
    return (int)out.length;
}

int snprintf(char *restrict text, size_t size, const char *restrict format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int length = vsnprintf(text, size, format, arguments);
    va_end(arguments);
    return length;
}

int vasprintf(char **restrict text, const char *restrict format, va_list arguments)
{
    const size_t size = (size_t)vsnprintf(NULL, 0, format, arguments) + 1;
    *text = malloc(size);
    return vsnprintf(*text, size, format, arguments);
}
