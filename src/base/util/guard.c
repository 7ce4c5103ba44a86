#include "util/guard.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/term.h"
#include "util/text.h"

#define UTF8_MOST 4

/* A character, or a colour, that the last write broke off. */
static char pending[16];
static size_t pendings;
static bool passes_color = true;

/* The length of one of our own colours at `p`; 0: there is none; -1: it may be one, when more comes. */
static int color_length(const char *p, size_t length)
{
    int answer = 0;
    for (enum term_role role = TERM_PLAIN; role <= TERM_NAME; role++) {
        const char *code = term_code(true, role);
        size_t size = strlen(code);
        if (length >= size && !memcmp(p, code, size))
            return (int)size;
        if (length < size && !memcmp(p, code, length))
            answer = -1;
    }
    return answer;
}

/* Could the bytes up to the end be the beginning of a character of UTF-8? */
static bool is_begun(const char *p, size_t length)
{
    unsigned char first = (unsigned char)*p;
    size_t wanted = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : first >= 0xc2 ? 2 : 1;
    return length < wanted && length < UTF8_MOST;
}

static void show(FILE *out, const char *p, size_t length)
{
    char *text = text_visible(p, length, 0);
    fputs(text ? text : "?", out);
    free(text);
}

static bool is_plain(char c)
{
    return (c >= ' ' && c < 0x7f) || c == '\n' || c == '\t';
}

/* How many bytes at `p` were printed; 0: they wait for what comes next. */
static size_t pass(FILE *out, const char *p, size_t length)
{
    size_t plain = 0;
    while (plain < length && is_plain(p[plain]))
        plain++;
    if (plain) {
        fwrite(p, 1, plain, out);
        return plain;
    }

    size_t width = text_utf8((const unsigned char *)p, length);
    int color = *p == '\033' && passes_color ? color_length(p, length) : 0;
    if (color > 0) {
        fwrite(p, 1, (size_t)color, out);
        return (size_t)color;
    }
    if (color < 0 || (!width && is_begun(p, length)))
        return 0;
    show(out, p, width ? width : 1);
    return width ? width : 1;
}

static ssize_t guard_write(void *cookie, const char *data, size_t size)
{
    FILE *out = cookie;
    size_t at = 0;
    while (pendings && at < size && pendings < sizeof pending) { /* byte by byte until it is whole */
        pending[pendings++] = data[at++];
        for (size_t used; pendings && (used = pass(out, pending, pendings)); pendings -= used)
            memmove(pending, pending + used, pendings - used);
    }
    for (size_t used = 1; at < size && used; at += used)
        if (!(used = pass(out, data + at, size - at)))
            break;
    if (at < size) {
        pendings = size - at;
        memcpy(pending, data + at, pendings);
    }
    return fflush(out) ? 0 : (ssize_t)size;
}

static void guard_install(void)
{
    fflush(stdout);
    FILE *guarded = fopencookie(stdout, "w", (cookie_io_functions_t){.write = guard_write});
    if (!guarded)
        return;
    setvbuf(guarded, NULL, isatty(STDOUT_FILENO) ? _IOLBF : _IOFBF, 1 << 16);
    stdout = guarded;
}

void guard_stdout(void)
{
    if (term_screen())
        guard_install();
}

void guard_text(bool has_color)
{
    passes_color = has_color;
    if (!term_screen())
        guard_install();
}
