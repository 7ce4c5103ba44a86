#include "results/match.h"

#include <ctype.h>
#include <string.h>

#define TRIES 20000 /* steps for one line and one pattern */

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static const char *skip_blanks(const char *p)
{
    while (is_blank(*p))
        p++;
    return p;
}

/* What a capture may hold beside the text that follows it in the pattern. */
static bool may_hold(char kind, char c)
{
    switch (kind) {
    case 'F': return !is_blank(c) && !strchr("\"'`()<>[]{},;|", c);
    case 'U':
    case 'W': return !is_blank(c);
    case 'D': return isdigit((unsigned char)c) || c == '.';
    case 'C':
    case 'N':
    case 'L': return isdigit((unsigned char)c) != 0;
    default: return true;
    }
}

/* "cluster_test.go", "src/log.c", "/x/Makefile": a name with a dot or a slash in it, and more than these. */
static bool is_file(const char *at, size_t length)
{
    bool letter = false, mark = false;
    for (size_t i = 0; i < length; i++) {
        if (at[i] == ':' && i + 1 < length && isdigit((unsigned char)at[i + 1])) /* a line's number is no part of it */
            return false;
        letter |= isalpha((unsigned char)at[i]) != 0;
        mark |= at[i] == '/' || (at[i] == '.' && i + 1 < length);
    }
    return letter && mark && at[length - 1] != ':';
}

static void keep(struct match *m, char kind, const char *at, size_t length)
{
    const struct match_text text = {at, length};
    if (kind == 'T' || kind == 'U')
        m->test = text;
    else if (kind == 'f')
        m->function = text;
    else if (kind == 'F' || kind == 'P')
        m->file = text;
    if (kind != 'L')
        return;
    m->line = 0;
    for (size_t i = 0; i < length && m->line < 100000000; i++)
        m->line = m->line * 10 + (unsigned)(at[i] - '0');
}

static size_t id_length(const char *at)
{
    const size_t name = strcspn(at, " [");
    if (at[name] != '[')
        return name;
    const char *closing = strstr(at + name, "] ");
    return closing ? (size_t)(closing + 1 - at) : strlen(at);
}

static bool is_allowed(char kind, const char *at, size_t length)
{
    if (kind == 'F')
        return length && is_file(at, length);
    if (kind == 'E')
        return !length || is_blank(*at);
    if (kind == 'I')
        return length && length == id_length(at);
    return length ? kind != 'C' || *at != '0' : kind == 'A';
}

static bool match_here(const char *pattern, const char *line, struct match *m, unsigned *tries);

static bool match_capture(const char *pattern, const char *line, struct match *m, unsigned *tries)
{
    const char kind = pattern[1];
    size_t length = 0;
    if (!pattern[2]) { /* to the end */
        while (line[length] && may_hold(kind, line[length]))
            length++;
        if (line[length] || !is_allowed(kind, line, length))
            return false;
        keep(m, kind, line, length);
        return true;
    }
    for (;; length++) {
        struct match rest = *m;
        keep(&rest, kind, line, length);
        if (is_allowed(kind, line, length) && match_here(pattern + 2, line + length, &rest, tries)) {
            *m = rest;
            return true;
        }
        if (!line[length] || !may_hold(kind, line[length]) || !*tries)
            return false;
    }
}

static bool match_here(const char *pattern, const char *line, struct match *m, unsigned *tries)
{
    for (; *pattern; pattern++) {
        if (!*tries || !--*tries)
            return false;
        switch (*pattern) {
        case '%':
            if (isalpha((unsigned char)pattern[1]))
                return match_capture(pattern, line, m, tries);
            if (*line++ != *++pattern)
                return false;
            break;
        case '{': m->message = (struct match_text){line, 0}; break;
        case '}': m->message.length = (size_t)(line - m->message.at); break;
        case '~': line = skip_blanks(line); break;
        case ' ':
            if (!is_blank(*line))
                return false;
            line = skip_blanks(line);
            break;
        default:
            if (*line++ != *pattern)
                return false;
        }
    }
    return !*line;
}

/* Whether the line has the pattern's fixed texts in their order. That rules out most lines without backtracking. */
static bool has_literals(const char *pattern, const char *line)
{
    const char *end = line + strlen(line);
    while (*pattern && line) {
        const size_t length = strcspn(pattern, "%{}~ ");
        const char *found = memmem(line, (size_t)(end - line), pattern, length);
        line = found ? found + length : NULL;
        pattern += length ? length : (*pattern == '%' && pattern[1] ? 2 : 1);
    }
    return line != NULL;
}

bool match_line(const char *pattern, const char *line, struct match *out)
{
    unsigned tries = TRIES;
    *out = (struct match){.line = 0};
    return has_literals(pattern, line) && match_here(pattern, line, out, &tries);
}

/* ---- what cannot match ---- */

#define PAIRS 1024

static uint16_t pair_of(const char *p)
{
    return (uint16_t)(((unsigned char)p[0] * 37u + (unsigned char)p[1] * 5u) % PAIRS);
}

void match_pairs_of(const char *line, struct match_pairs *out)
{
    memset(out, 0, sizeof *out);
    for (; line[0] && line[1]; line++) {
        uint16_t pair = pair_of(line);
        out->bits[pair / 64] |= UINT64_C(1) << pair % 64;
    }
}

void match_literal_of(const char *pattern, struct match_literal *out)
{
    size_t length = 0;
    *out = (struct match_literal){.at = pattern};
    for (const char *p = pattern; *p; p++) {
        if (*p == '%') {
            p++;
            length = 0;
        } else if (*p == '{' || *p == '}' || *p == '~' || *p == ' ') {
            length = 0;
        } else if (++length > out->length) {
            out->length = length;
            out->at = p - length + 1;
        }
    }
    out->begins = out->length && (out->at == pattern || (out->at == pattern + 1 && *pattern == '{'));
    size_t pairs = out->length > 1 ? out->length - 1 : 0;
    for (size_t i = 0; i < 4 && pairs; i++)
        out->pair[i] = pair_of(out->at + i * pairs / 4);
}

bool match_literal_in(const struct match_literal *l, const struct match_pairs *pairs, const char *line)
{
    if (l->begins)
        return *line == *l->at && strncmp(line, l->at, l->length) == 0;
    for (size_t i = 0; l->length > 1 && i < 4; i++) {
        if (!(pairs->bits[l->pair[i] / 64] >> l->pair[i] % 64 & 1))
            return false;
    }
    return !l->length || memmem(line, strlen(line), l->at, l->length);
}
