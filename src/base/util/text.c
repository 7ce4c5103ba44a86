#include "util/text.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "util/alloc.h"

char *text_size(uint64_t bytes, char *out, size_t size)
{
    static const char *const unit[] = { "KiB", "MiB", "GiB", "TiB", "PiB", "EiB" };
    if (bytes < 1024) {
        snprintf(out, size, "%" PRIu64 " byte%s", bytes, bytes == 1 ? "" : "s");
        return out;
    }
    double value = (double)bytes / 1024;
    size_t i = 0;
    for (; value >= 1023.95 && i < 5; i++)
        value /= 1024;
    snprintf(out, size, "%.1f %s", value, unit[i]);
    return out;
}

char *text_duration(uint64_t ns, char *out, size_t size)
{
    uint64_t s = ns / 1000000000;
    if (!ns)
        snprintf(out, size, "0 s");
    else if (ns < 1000)
        snprintf(out, size, "%" PRIu64 " ns", ns);
    else if (ns < 1000000)
        snprintf(out, size, "%.1f us", (double)ns / 1e3);
    else if (ns < 1000000000)
        snprintf(out, size, "%.2f ms", (double)ns / 1e6);
    else if (s < 60)
        snprintf(out, size, "%.3f s", (double)ns / 1e9);
    else if (s < 3600)
        snprintf(out, size, "%" PRIu64 " min %02" PRIu64 " s", s / 60, s % 60);
    else
        snprintf(out, size, "%" PRIu64 " h %02" PRIu64 " min", s / 3600, s % 3600 / 60);
    return out;
}

static void copy(const char *text, size_t length, char *out, size_t size)
{
    size_t n = length < size ? length : size - 1;
    memcpy(out, text, n);
    out[n] = 0;
}

/* Names of nodes, mostly: too short for a call of strnlen(3) and one of memcpy(3). */
void text_copy(const char *text, char *out, size_t size)
{
    size_t n = 0;
    for (; n + 1 < size && text[n]; n++)
        out[n] = text[n];
    out[n] = 0;
}

void text_number(uint64_t n, char *out, size_t size)
{
    char digits[TEXT_MAX], *const end = &digits[TEXT_MAX], *first = end;
    do
        *--first = (char)('0' + n % 10);
    while (n /= 10);
    copy(first, (size_t)(end - first), out, size);
}

char *text_count(uint64_t n, char *out, size_t size)
{
    char digits[24], grouped[TEXT_MAX];
    int length = snprintf(digits, sizeof digits, "%" PRIu64, n);
    char *p = grouped;
    for (int i = 0; i < length; i++) {
        if (i && (length - i) % 3 == 0)
            *p++ = ',';
        *p++ = digits[i];
    }
    *p = '\0';
    snprintf(out, size, "%s", grouped);
    return out;
}

/* One byte as C would write it; returns its length. */
static size_t quote_byte(unsigned char c, char out[5])
{
    static const char escaped[] = "\"\"\\\\\nn\rr\tt";
    for (const char *p = escaped; *p; p += 2)
        if (c == (unsigned char)*p) {
            out[0] = '\\';
            out[1] = p[1];
            return 2;
        }
    if (c == 0)
        return memcpy(out, "\\0", 2), 2;
    if (c >= 0x20 && c < 0x7f)
        return out[0] = (char)c, 1;
    snprintf(out, 5, "\\x%02x", c);
    return 4;
}

char *text_members(size_t nodes, size_t helpers, char *out, size_t size)
{
    if (!nodes)
        snprintf(out, size, "%zu process%s", helpers, helpers == 1 ? "" : "es");
    else if (!helpers)
        snprintf(out, size, "%zu node%s", nodes, nodes == 1 ? "" : "s");
    else
        snprintf(out, size, "%zu node%s and %zu other process%s", nodes, nodes == 1 ? "" : "s", helpers,
                 helpers == 1 ? "" : "es");
    return out;
}

bool text_starts(const char *text, const char *start)
{
    return !strncmp(text, start, strlen(start));
}

bool text_starts_any(const char *text, const char *const *start)
{
    while (*start && !text_starts(text, *start))
        start++;
    return *start != NULL;
}

bool text_is_any(const char *text, const char *const *word)
{
    while (*word && !text_is(text, *word))
        word++;
    return *word != NULL;
}

bool text_ends_any(const char *text, const char *const *end)
{
    while (*end && !text_ends(text, *end))
        end++;
    return *end != NULL;
}

bool text_has_any(const char *text, const char *const *word)
{
    while (*word && !strstr(text, *word))
        word++;
    return *word != NULL;
}

bool text_bytes_have_any(const void *bytes, size_t length, const char *const *word)
{
    while (*word && !memmem(bytes, length, *word, strlen(*word)))
        word++;
    return *word != NULL;
}

bool text_mentions_any(const char *text, const char *const *word)
{
    while (*word && !strcasestr(text, *word))
        word++;
    return *word != NULL;
}

int text_order(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

int text_version_order(const void *a, const void *b)
{
    return strverscmp(*(char *const *)a, *(char *const *)b);
}

void words_free(char **word)
{
    for (char **at = word; at && *at; at++)
        free(*at);
    free(word);
}

const char *text_short_duration(uint64_t ns, char out[TEXT_MAX])
{
    static const char *const unit[] = {"ns", "us", "ms", "s"};
    double value = (double)ns;
    size_t i = 0;
    for (; i < 3 && value >= 999.5; i++)
        value /= 1000;
    snprintf(out, TEXT_MAX, value < 10 ? "%.2g %s" : "%.0f %s", value, unit[i]);
    return out;
}

void text_path_normalize(char *path)
{
    char *out = path;
    for (char *in = path; *in;) {
        while (*in == '/')
            in++;
        size_t n = strcspn(in, "/");
        if (n == 2 && in[0] == '.' && in[1] == '.') {
            while (out > path && *--out != '/')
                ;
        } else if (n && !(n == 1 && in[0] == '.')) {
            *out++ = '/';
            memmove(out, in, n);
            out += n;
        }
        in += n;
    }
    if (out == path)
        *out++ = '/';
    *out = '\0';
}

bool text_ends(const char *text, const char *end)
{
    const size_t length = strlen(text);
    return length >= strlen(end) && !strcmp(text + length - strlen(end), end);
}

bool text_is_below(const char *path, const char *parent)
{
    return text_below(path, parent) != NULL;
}

bool text_ends_path(const char *path, const char *end)
{
    const size_t before = strlen(path) - strlen(end);
    return text_ends(path, end) && (!before || path[before - 1] == '/');
}

const char *text_base_name(const char *path)
{
    const char *slash = path ? strrchr(path, '/') : NULL;
    return slash ? slash + 1 : path ? path : "";
}

size_t text_distance(const char *a, const char *b)
{
    size_t row[128];
    const size_t length = strnlen(b, sizeof row / sizeof *row - 1);
    for (size_t k = 0; k <= length; k++)
        row[k] = k;
    for (size_t i = 0; a[i]; i++) {
        size_t diagonal = row[0]++;
        for (size_t k = 1; k <= length; k++) {
            size_t best = diagonal + ((a[i] | 32) != (b[k - 1] | 32));
            diagonal = row[k];
            best = row[k] + 1 < best ? row[k] + 1 : best;
            row[k] = row[k - 1] + 1 < best ? row[k - 1] + 1 : best;
        }
    }
    return row[length];
}

char *text_quote(const void *data, size_t length, char *out, size_t size)
{
    const unsigned char *p = data;
    size_t used = 0, room = size > 6 ? size - 6 : 0; /* quotes, dots, NUL */
    if (!size)
        return out;
    if (!room)
        return *out = '\0', out;
    out[used++] = '"';
    size_t i = 0;
    for (; i < length; i++) {
        char one[5];
        size_t n = quote_byte(p[i], one);
        if (used + n > room)
            break;
        memcpy(out + used, one, n);
        used += n;
    }
    strcpy(out + used, i < length ? "\"..." : "\"");
    return out;
}

/* Whether this is one of the two bytes of a control character U+0080 to U+009F. */
static bool is_in_c1(const char *text, const char *p)
{
    const char *first = p > text && p[-1] == '\xc2' ? p - 1 : p;
    return *first == '\xc2' && (first[1] & 0xe0) == 0x80;
}

void text_shell(const char *word, FILE *out)
{
    bool plain = *word && !strchr("#~-", *word);
    for (const char *p = word; *p; p++)
        plain &= isalnum((unsigned char)*p) || strchr("_-./:,@%+=#~", *p) != NULL;
    if (plain) { /* On stderr, each putc would be a system call. */
        fputs(word, out);
        return;
    }

    putc('\'', out);
    for (const char *p = word; *p; p++)
        if (*p == '\'')
            fputs("'\\''", out);
        else
            putc((unsigned char)*p < 0x20 || *p == 0x7f || is_in_c1(word, p) ? '?' : *p, out);
    putc('\'', out);
}

char *text_shell_word(const char *word, char *out, size_t size)
{
    FILE *f = fmemopen(out, size, "w");
    *out = '\0';
    if (f) {
        text_shell(word, f);
        fclose(f);
    }
    out[size - 1] = '\0';
    return out;
}

void text_hexdump(const void *data, size_t length, const char *indent, FILE *out)
{
    const unsigned char *p = data;
    for (size_t at = 0; at < length; at += 16) {
        size_t n = length - at < 16 ? length - at : 16;
        fprintf(out, "%s%06zx ", indent, at);
        for (size_t i = 0; i < 16; i++) {
            fputs(i == 8 ? "  " : " ", out);
            if (i < n)
                fprintf(out, "%02x", p[at + i]);
            else
                fputs("  ", out);
        }
        fputs("  ", out);
        for (size_t i = 0; i < n; i++)
            putc(isprint(p[at + i]) && p[at + i] < 0x7f ? p[at + i] : '.', out);
        putc('\n', out);
    }
}

size_t text_utf8(const unsigned char *p, size_t length)
{
    if (!length)
        return 0;
    if (p[0] < 0x80)
        return 1;
    size_t width = p[0] >= 0xc2 && p[0] < 0xe0 ? 2 : (p[0] & 0xf0) == 0xe0 ? 3 : p[0] >= 0xf0 && p[0] < 0xf5 ? 4 : 0;
    if (!width || width > length)
        return 0;
    for (size_t i = 1; i < width; i++)
        if ((p[i] & 0xc0) != 0x80)
            return 0;
    /* overlong forms, surrogates, beyond U+10FFFF */
    if ((p[0] == 0xe0 && p[1] < 0xa0) || (p[0] == 0xed && p[1] > 0x9f) || (p[0] == 0xf0 && p[1] < 0x90) ||
        (p[0] == 0xf4 && p[1] > 0x8f))
        return 0;
    return width;
}

uint32_t text_code(const unsigned char *p, size_t width)
{
    static const unsigned char mask[] = { 0, 0x7f, 0x1f, 0x0f, 0x07 };
    uint32_t code = p[0] & mask[width];
    for (size_t i = 1; i < width; i++)
        code = code << 6 | (p[i] & 0x3f);
    return code;
}

size_t text_code_put(void *out, uint32_t code)
{
    static const uint8_t lead[] = {0, 0xc0, 0xe0, 0xf0};
    const size_t more = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000); /* bytes of six bits after the first */
    uint8_t *byte = out;
    byte[0] = (uint8_t)(lead[more] | (code >> 6 * more & (more < 3 ? 0x7f : 7)));
    for (size_t i = 1; i <= more; i++)
        byte[i] = (uint8_t)(0x80 | (code >> 6 * (more - i) & 63));
    return more + 1;
}

/* 0 if the text does not begin with a backslash, the letter, and that many hexadecimal digits. */
static uint32_t escape_number(const char *text, char letter, size_t digits)
{
    char number[9];
    if (text[0] != '\\' || text[1] != letter)
        return 0;
    text_copy(text + 2, number, digits + 1);
    return strspn(number, "0123456789abcdefABCDEF") == digits ? (uint32_t)strtoul(number, NULL, 16) : 0;
}

size_t text_code_unescape(const char *escape, uint32_t *code)
{
    *code = escape_number(escape, 'U', 8);
    if (*code)
        return *code <= 0x10ffff ? 10 : 0;
    *code = escape_number(escape, 'u', 4);
    if (*code < 0xd800 || *code > 0xdfff)
        return *code ? 6 : 0;

    const uint32_t low = escape_number(escape + 6, 'u', 4);
    if (*code >= 0xdc00 || low < 0xdc00 || low > 0xdfff)
        return 0;
    *code = 0x10000 + ((*code - 0xd800) << 10) + (low - 0xdc00);
    return 12;
}

/* Control characters, of Unicode too (C1; line and paragraph ends), and those that turn the direction of what follows. */
static bool is_steering(uint32_t code)
{
    return code < 0x20 || (code >= 0x7f && code < 0xa0) || code == 0x2028 || code == 0x2029 || code == 0x200e || code == 0x200f ||
           (code >= 0x202a && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069) || code == 0x61c;
}

#define VISIBLE_MOST 12 /* bytes of one character, NUL included */

/* The next character as it can be printed; returns how many bytes it was. */
static size_t visible_next(const unsigned char *p, size_t length, char out[VISIBLE_MOST])
{
    size_t width = text_utf8(p, length);
    uint32_t code = width ? text_code(p, width) : p[0];
    if (code == '\t' || code == '\n' || code == '\r')
        snprintf(out, VISIBLE_MOST, "\\%c", "tn..r"[code - '\t']);
    else if (!width || (code < 0x100 && is_steering(code)))
        snprintf(out, VISIBLE_MOST, "\\x%02x", (unsigned)code);
    else if (is_steering(code))
        snprintf(out, VISIBLE_MOST, "\\u%04x", (unsigned)code);
    else
        snprintf(out, VISIBLE_MOST, "%.*s", (int)width, (const char *)p);
    return width ? width : 1;
}

void text_plain(const char *text, FILE *out)
{
    const unsigned char *p = (const unsigned char *)text, *end = p + strlen(text);
    char one[VISIBLE_MOST];
    while (p < end) {
        p += visible_next(p, (size_t)(end - p), one);
        fputs(one, out);
    }
}

/* https://www.unicode.org/reports/tr11/, by blocks: enough to line up a table. */
static size_t code_columns(uint32_t code)
{
    bool combines = (code >= 0x300 && code < 0x370) || (code >= 0x1ab0 && code < 0x1b00) || (code >= 0x20d0 && code < 0x2100) ||
                    (code >= 0xfe00 && code < 0xfe10) || (code >= 0xfe20 && code < 0xfe30) || (code >= 0x200b && code < 0x200e);
    bool is_wide = (code >= 0x1100 && code < 0x1160) || (code >= 0x2e80 && code < 0xa4d0 && code != 0x303f) || (code >= 0xac00 && code < 0xd7a4) ||
                   (code >= 0xf900 && code < 0xfb00) || (code >= 0xfe30 && code < 0xfe70) || (code >= 0xff00 && code < 0xff61) ||
                   (code >= 0xffe0 && code < 0xffe7) || (code >= 0x1f300 && code < 0x1f650) || (code >= 0x1f900 && code < 0x1fa00) ||
                   (code >= 0x20000 && code < 0x3fffe);
    return combines ? 0 : is_wide ? 2 : 1;
}

size_t text_columns(const char *text)
{
    const unsigned char *p = (const unsigned char *)text, *end = p + strlen(text);
    size_t columns = 0;
    while (p < end) {
        size_t width = text_utf8(p, (size_t)(end - p));
        columns += width ? code_columns(text_code(p, width)) : 1;
        p += width ? width : 1;
    }
    return columns;
}

/* As many characters as fit into `room` columns, 0: all. *cut: more did not. */
static char *visible_fit(const unsigned char *p, const unsigned char *end, size_t room, bool *cut)
{
    char one[VISIBLE_MOST], *out = NULL;
    size_t size = 0, columns = 0;
    FILE *f = xopen_memstream(&out, &size);
    *cut = false;
    while (p < end && !*cut) {
        p += visible_next(p, (size_t)(end - p), one);
        columns += text_columns(one);
        *cut = room && columns > room;
        if (!*cut)
            fputs(one, f);
    }
    if (fclose(f))
        out_of_memory(size);
    return out;
}

char *text_visible(const char *text, size_t length, size_t most)
{
    const unsigned char *p = (const unsigned char *)text;
    bool cut;
    char *whole = visible_fit(p, p + length, most, &cut);
    if (!cut || most < 4)
        return whole;
    free(whole);
    char *start = visible_fit(p, p + length, most - 3, &cut);
    char *dotted = xasprintf("%s...", start);
    free(start);
    return dotted;
}

char *text_signal(int signal, char *out, size_t size)
{
    const char *name = sigabbrev_np(signal);
    if (name)
        snprintf(out, size, "SIG%s", name);
    else
        snprintf(out, size, "signal %d", signal);
    return out;
}

void text_end(int status, char *out, size_t size)
{
    if (status < 0)
        snprintf(out, size, "ends");
    else if (WIFSIGNALED(status))
        snprintf(out, size, "is killed by signal %d", WTERMSIG(status));
    else
        snprintf(out, size, "exits with status %d", WEXITSTATUS(status));
}
