#include "util/alloc.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/error.h"

void out_of_memory(size_t size)
{
    fprintf(stderr, "drd: out of memory (%zu bytes)\n", size);
    exit(DRD_EXIT_FATAL);
}

/* malloc(3) may give NULL for 0 bytes, which is no failure. */
static void *checked(void *memory, size_t size)
{
    if (!memory)
        out_of_memory(size);
    return memory;
}

void *xmalloc(size_t size)
{
    return checked(malloc(size ? size : 1), size);
}

void *xcalloc(size_t count, size_t size)
{
    return checked(count && size ? calloc(count, size) : calloc(1, 1), count * size);
}

void *xrealloc(void *old, size_t size)
{
    return checked(realloc(old, size ? size : 1), size);
}

void *xmemdup(const void *from, size_t size)
{
    void *copy = xmalloc(size);
    if (size)
        memcpy(copy, from, size);
    return copy;
}

char *xstrdup(const char *text)
{
    return xmemdup(text, strlen(text) + 1);
}

char *xstrndup(const char *text, size_t most)
{
    size_t length = strnlen(text, most);
    char *copy = xmalloc(length + 1);
    memcpy(copy, text, length);
    copy[length] = '\0';
    return copy;
}

char *xvasprintf(const char *format, va_list arguments)
{
    char *text = NULL;
    if (vasprintf(&text, format, arguments) < 0)
        out_of_memory(0);
    return text;
}

char *xasprintf(const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);
    return text;
}

FILE *xopen_memstream(char **text, size_t *size)
{
    return checked(open_memstream(text, size), 0);
}

size_t array_room_for(size_t wanted, size_t capacity)
{
    size_t more = capacity + capacity / 2 + 8;
    return wanted > more ? wanted : more;
}

void *array_resize(void *array, size_t count, size_t size)
{
    size_t bytes;
    if (__builtin_mul_overflow(count, size, &bytes))
        out_of_memory(SIZE_MAX);
    return xrealloc(array, bytes);
}

void *array_add(void *array, size_t count, size_t size)
{
    if (count & (count - 1)) /* there is room up to the next power of two */
        return array;
    return array_resize(array, count ? 2 * count : 1, size);
}
