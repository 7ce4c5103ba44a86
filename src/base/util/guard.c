#include "util/guard.h"

#include <assert.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"

#define UTF8_MOST 4

struct guard {
    FILE *out;
    bool passes_color;
    bool passes_all;
    char pending[16]; /* a character, or a colour, that the last write broke off */
    size_t pendings;
    int error; /* errno of the first write that failed */
};

static struct guard output, errors;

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
static size_t pass(const struct guard *g, const char *p, size_t length)
{
    FILE *out = g->out;
    size_t plain = g->passes_all ? length : 0;
    while (plain < length && is_plain(p[plain]))
        plain++;
    if (plain) {
        fwrite(p, 1, plain, out);
        return plain;
    }

    size_t width = text_utf8((const unsigned char *)p, length);
    int color = *p == '\033' && g->passes_color ? color_length(p, length) : 0;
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
    struct guard *g = cookie;
    size_t at = 0;
    while (g->pendings && at < size && g->pendings < sizeof g->pending) { /* byte by byte until it is whole */
        g->pending[g->pendings++] = data[at++];
        for (size_t used; g->pendings && (used = pass(g, g->pending, g->pendings)); g->pendings -= used)
            memmove(g->pending, g->pending + used, g->pendings - used);
    }
    for (size_t used = 1; at < size && used; at += used)
        if (!(used = pass(g, data + at, size - at)))
            break;
    if (at < size) {
        g->pendings = size - at;
        memcpy(g->pending, data + at, g->pendings);
    }
    const bool has_failed = fflush(g->out) || ferror(g->out);
    if (has_failed && !g->error)
        g->error = errno;
    return has_failed ? 0 : (ssize_t)size;
}

static FILE *guard_open(struct guard *g, FILE *out, bool passes_color)
{
    assert(!g->out);
    fflush(out);
    *g = (struct guard){.out = out, .passes_color = passes_color};
    FILE *guarded = fopencookie(g, "w", (cookie_io_functions_t){.write = guard_write});
    if (!guarded)
        out_of_memory(sizeof *g);
    setvbuf(guarded, NULL, _IONBF, 0);
    return guarded;
}

void guard_standard(bool has_color)
{
    stdout = guard_open(&output, stdout, has_color);
    stderr = guard_open(&errors, stderr, false);
}

void guard_pass_data(void)
{
    fflush(stdout);
    output.passes_all = !term_screen();
}

int guard_output_error(void)
{
    return output.error;
}

FILE *guard_bypass(FILE *stream)
{
    return stream == stderr && errors.out ? errors.out : stream;
}
