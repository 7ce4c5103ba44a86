/* The part of the C library that the resident engine uses. A static program has no library that the engine could
 * borrow, and glibc's own needs its start-up code. A function that is missing here is a null pointer, and calling it
 * makes the process give up. */
#include <ctype.h>
#include <emmintrin.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "hook/hook.h"

#define SHORT 64 /* bytes below which a loop is faster than a string instruction */

int *__errno_location(void)
{
    static int number;
    return &number;
}

/* The process's environment is that of the run, so it says nothing to the probes. */
char *getenv(const char *name)
{
    (void)name;
    return NULL;
}

/* ---- files, for go_open ---- */

int open(const char *path, int flags, ...)
{
    const long fd = hook_kernel_call(SYS_open, (long)path, flags, 0, 0, 0);
    if (fd < 0)
        hook_give_up();
    return (int)fd;
}

int close(int fd)
{
    return (int)hook_kernel_call(SYS_close, fd, 0, 0, 0, 0);
}

off_t lseek(int fd, off_t offset, int whence)
{
    return hook_kernel_call(SYS_lseek, fd, offset, whence, 0, 0);
}

/* An address that the kernel chose might be one that the recording needs later. */
void *mmap(void *address, size_t size, int protection, int flags, int fd, off_t offset)
{
    flags |= MAP_FIXED_NOREPLACE;
    if (address || offset || size > RESIDENT_ROOM ||
        hook_kernel_call(SYS_mmap, RESIDENT_PROGRAM, (long)size, protection, flags, fd) != RESIDENT_PROGRAM)
        hook_give_up();
    return (void *)RESIDENT_PROGRAM;
}

/* ---- bytes ---- */

void *(memcpy)(void *restrict to, const void *restrict from, size_t size)
{
    void *at = to;
    if (size >= SHORT) {
        __asm__ volatile("rep movsb" : "+D"(at), "+S"(from), "+c"(size) : : "memory");
        return to;
    }

    size_t done = 0;
    for (; done + sizeof(uint64_t) <= size; done += sizeof(uint64_t))
        __builtin_memcpy((char *)to + done, (const char *)from + done, sizeof(uint64_t));
    for (; done < size; done++)
        ((char *)to)[done] = ((const char *)from)[done];
    return to;
}

void *memmove(void *to, const void *from, size_t size)
{
    char *out = to;
    const char *in = from;
    for (size_t i = 0; i < size; i++) {
        const size_t at = out < in ? i : size - 1 - i;
        out[at] = in[at];
    }
    return to;
}

void *(memset)(void *to, int byte, size_t size)
{
    void *at = to;
    if (size >= SHORT) {
        __asm__ volatile("rep stosb" : "+D"(at), "+c"(size) : "a"(byte) : "memory");
        return to;
    }

    size_t done = 0;
    for (; done + sizeof(__m128i) <= size; done += sizeof(__m128i))
        _mm_storeu_si128((void *)((char *)to + done), _mm_set1_epi8((char)byte));
    for (; done < size; done++)
        ((char *)to)[done] = (char)byte;
    return to;
}

int memcmp(const void *a, const void *b, size_t size)
{
    const unsigned char *x = a, *y = b;
    size_t i = 0;
    for (; i + sizeof(__m128i) <= size; i += sizeof(__m128i)) {
        const __m128i equal =
            _mm_cmpeq_epi8(_mm_loadu_si128((const void *)(x + i)), _mm_loadu_si128((const void *)(y + i)));
        if (_mm_movemask_epi8(equal) != 0xffff)
            break;
    }
    for (; i < size; i++) {
        if (x[i] != y[i])
            return x[i] - y[i];
    }
    return 0;
}

/* An aligned block lies in one page, so all of it can be read. */
__attribute__((no_sanitize("address"))) void *memchr(const void *bytes, int byte, size_t size)
{
    const uintptr_t first = (uintptr_t)bytes;
    const __m128i wanted = _mm_set1_epi8((char)byte);
    unsigned skipped = first % sizeof wanted;
    for (uintptr_t block = first - skipped; block + skipped - first < size; block += sizeof wanted, skipped = 0) {
        const unsigned found = (unsigned)_mm_movemask_epi8(_mm_cmpeq_epi8(*(const __m128i *)block, wanted)) >> skipped;
        if (found) {
            const uintptr_t at = block + skipped + (unsigned)__builtin_ctz(found);
            return at - first < size ? (void *)at : NULL;
        }
    }
    return NULL;
}

void *memrchr(const void *bytes, int byte, size_t size)
{
    for (const unsigned char *at = bytes; size--;) {
        if (at[size] == (unsigned char)byte)
            return (void *)(uintptr_t)(at + size);
    }
    return NULL;
}

/* This looks for the last byte, since the first one of an instruction is mostly a common prefix. */
void *memmem(const void *bytes, size_t size, const void *wanted, size_t length)
{
    if (!length || length > size)
        return length ? NULL : (void *)(uintptr_t)bytes;
    const char *end = (const char *)bytes + size;
    const char last = ((const char *)wanted)[length - 1];
    for (char *at = (char *)(uintptr_t)bytes + length - 1; (at = memchr(at, last, (size_t)(end - at))) != NULL; at++) {
        if (!memcmp(at + 1 - length, wanted, length))
            return at + 1 - length;
    }
    return NULL;
}

/* The lists are the members of a cluster. */
void qsort(void *array, size_t count, size_t size, int (*compare)(const void *, const void *))
{
    char *first = array;
    for (size_t i = 1; i < count; i++) {
        for (char *at = first + i * size; at > first && compare(at - size, at) > 0; at -= size) {
            for (char *byte = at; byte < at + size; byte++) {
                const char swapped = *byte;
                *byte = *(byte - size);
                *(byte - size) = swapped;
            }
        }
    }
}

/* ---- characters, in the C locale ---- */

int(isdigit)(int c)
{
    return c >= '0' && c <= '9';
}

int(tolower)(int c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

int(isalpha)(int c)
{
    return tolower(c) >= 'a' && tolower(c) <= 'z';
}

int(isalnum)(int c)
{
    return isalpha(c) || isdigit(c);
}

int(isupper)(int c)
{
    return c >= 'A' && c <= 'Z';
}

int(islower)(int c)
{
    return c >= 'a' && c <= 'z';
}

/* ---- strings ---- */

size_t(strlen)(const char *text)
{
    return (size_t)((const char *)memchr(text, 0, SIZE_MAX) - text);
}

size_t strnlen(const char *text, size_t most)
{
    const char *end = memchr(text, 0, most);
    return end ? (size_t)(end - text) : most;
}

int strncmp(const char *a, const char *b, size_t most)
{
    for (; most && *a && *a == *b; most--, a++)
        b++;
    return most ? (unsigned char)*a - (unsigned char)*b : 0;
}

int strcmp(const char *a, const char *b)
{
    for (; *a && *a == *b; a++)
        b++;
    return (unsigned char)*a - (unsigned char)*b;
}

int strncasecmp(const char *a, const char *b, size_t most)
{
    for (; most && *a && tolower(*a) == tolower(*b); most--, a++)
        b++;
    return most ? tolower((unsigned char)*a) - tolower((unsigned char)*b) : 0;
}

char *strchr(const char *text, int c)
{
    while (*text && *text != (char)c)
        text++;
    return *text == (char)c ? (char *)(uintptr_t)text : NULL;
}

char *strrchr(const char *text, int c)
{
    return memrchr(text, c, strlen(text) + 1);
}

size_t strspn(const char *text, const char *set)
{
    size_t length = 0;
    while (text[length] && strchr(set, text[length]))
        length++;
    return length;
}

size_t strcspn(const char *text, const char *set)
{
    size_t length = 0;
    while (!strchr(set, text[length]))
        length++;
    return length;
}

char *strpbrk(const char *text, const char *set)
{
    text += strcspn(text, set);
    return *text ? (char *)(uintptr_t)text : NULL;
}

char *strstr(const char *text, const char *wanted)
{
    return memmem(text, strlen(text), wanted, strlen(wanted));
}

char *strcasestr(const char *text, const char *wanted)
{
    const size_t length = strlen(wanted);
    while (*text && strncasecmp(text, wanted, length) != 0)
        text++;
    return *text || !length ? (char *)(uintptr_t)text : NULL;
}

char *strsep(char **restrict rest, const char *restrict set)
{
    char *first = *rest;
    char *end = first ? strpbrk(first, set) : NULL;
    *rest = end ? end + 1 : NULL;
    if (end)
        *end = 0;
    return first;
}

/* ---- Numbers. A form that is not known here makes the process give up. ---- */

/* Only digits that fit, with 0x before those of base 16. */
unsigned long long strtoull(const char *restrict text, char **restrict end, int base)
{
    static const char digits[] = "0123456789abcdef";
    const char *first = base == 16 && text[0] == '0' && text[1] == 'x' ? text + 2 : text;
    unsigned long long number = 0;
    const char *at = first;
    for (const char *digit; (digit = memchr(digits, tolower(*at), (size_t)base)) != NULL; at++) {
        if (__builtin_mul_overflow(number, base, &number) || __builtin_add_overflow(number, digit - digits, &number))
            hook_give_up();
    }
    if (at == first)
        hook_give_up();
    if (end)
        *end = (char *)(uintptr_t)at;
    return number;
}

unsigned long strtoul(const char *restrict text, char **restrict end, int base)
{
    return strtoull(text, end, base);
}

long strtol(const char *restrict text, char **restrict end, int base)
{
    const unsigned long number = strtoul(text, end, base);
    if (number > LONG_MAX)
        hook_give_up();
    return (long)number;
}

int atoi(const char *text)
{
    return (int)strtol(text, NULL, 10);
}

/* Only whole numbers. */
double strtod(const char *restrict text, char **restrict end)
{
    const double number = (double)strtoull(text, end, 10);
    if (**end && strchr(".eExX", **end))
        hook_give_up();
    return number;
}
