#include "syntax/scan.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

#include "util/text.h"

#define DELIMITER_MOST 16 /* of a raw string, by the standard of C++ */

enum syntax_language syntax_language_of(const char *path)
{
    static const char *const endings[][14] = {
        [SYNTAX_C] = {".c", ".cc", ".cpp", ".cxx", ".C", ".h", ".hh", ".hpp", ".hxx", ".inl", ".ipp", ".tcc", ".tpp"},
        [SYNTAX_GO] = {".go"},
        [SYNTAX_RUST] = {".rs"},
        [SYNTAX_JAVA] = {".java", ".kt", ".scala"},
        [SYNTAX_JAVASCRIPT] = {".js", ".ts", ".groovy"},
        [SYNTAX_PYTHON] = {".py", ".rb", ".ex", ".exs"},
    };
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        if (text_ends_any(path, endings[i]))
            return (enum syntax_language)i;
    }
    return SYNTAX_COMMON;
}

/* ---- words ---- */

static bool is_in_word(char c)
{
    return text_is_in_word(c) || c & 0x80;
}

size_t syntax_word_length(const char *code)
{
    size_t length = 0;
    while (is_in_word(code[length]))
        length++;
    return length;
}

const char *syntax_word_before(const char *code, const char *end)
{
    while (end > code && is_in_word(end[-1]))
        end--;
    return end;
}

bool syntax_has_word(const char *code, size_t size, const char *word, size_t length)
{
    const char *end = code + size;
    for (const char *at = code; length && (at = memmem(at, (size_t)(end - at), word, length)); at++)
        if ((at == code || !is_in_word(at[-1])) && (at + length == end || !is_in_word(at[length])))
            return true;
    return false;
}

/* C++ may write 1'000. In Rust, a dot after a number may begin a range or a method. */
static size_t number_length(enum syntax_language language, const char *at)
{
    for (size_t length = 0;; length++) {
        length += syntax_word_length(at + length);
        const bool is_point = at[length] == '.' && (language == SYNTAX_GO || isdigit((unsigned char)at[length + 1]));
        const bool is_separator =
            language != SYNTAX_GO && at[length] == '\'' && isxdigit((unsigned char)at[length + 1]);
        if (!is_point && !is_separator)
            return length;
    }
}

/* ---- comments ---- */

static size_t comment_length(enum syntax_language language, const char *at)
{
    if (language == SYNTAX_PYTHON)
        return *at == '#' ? strcspn(at, "\n") : 0;
    if (at[0] != '/')
        return 0;
    if (at[1] != '*')
        return at[1] == '/' ? strcspn(at, "\n") : 0;

    size_t length = 2;
    for (int depth = 1; depth && at[length];) {
        const bool opens = language == SYNTAX_RUST && text_starts(at + length, "/*");
        const bool closes = text_starts(at + length, "*/");
        depth += opens - closes;
        length += opens || closes ? 2 : 1;
    }
    return length;
}

/* ---- literals ---- */

struct quoting {
    size_t opening; /* the length of all that precedes the content; 0: no literal begins here */
    char closing[DELIMITER_MOST + 3];
    bool is_raw;
    bool spans_lines; /* Otherwise a stray quote affects only its own line. */
};

/* r#"..."# of Rust, and R"x(...)x" of C++. */
static struct quoting raw_quoting(enum syntax_language language, const char *at, size_t word)
{
    struct quoting q = {.is_raw = true, .spans_lines = true};
    const char *rest = at + word;
    if (language == SYNTAX_RUST && word <= strlen("br") && rest[-1] == 'r') {
        const size_t hashes = strspn(rest, "#");
        if (rest[hashes] == '"' && hashes <= DELIMITER_MOST) {
            memcpy(stpcpy(q.closing, "\""), rest, hashes);
            q.opening = word + hashes + 1;
        }
    } else if (language == SYNTAX_C && word <= strlen("u8R") && text_starts(rest - 1, "R\"")) {
        const size_t delimiter = strcspn(rest + 1, "() \"\n");
        if (rest[1 + delimiter] == '(' && delimiter <= DELIMITER_MOST) {
            memcpy(stpcpy(q.closing, ")"), rest + 1, delimiter);
            q.closing[1 + delimiter] = '"';
            q.opening = word + delimiter + 2;
        }
    }
    return q;
}

/* A lifetime or a label of Rust has no closing quote. */
static bool is_lifetime(enum syntax_language language, const char *at)
{
    const bool may_be_rust = language == SYNTAX_RUST || language == SYNTAX_COMMON;
    const size_t name = may_be_rust && *at == '\'' ? syntax_word_length(at + 1) : 0;
    return name && at[1 + name] != '\'';
}

static struct quoting plain_quoting(enum syntax_language language, const char *at)
{
    const bool may_be_go = language == SYNTAX_GO || language == SYNTAX_COMMON;
    if (*at == '`' && (may_be_go || language == SYNTAX_JAVASCRIPT))
        return (struct quoting){1, "`", .is_raw = may_be_go, .spans_lines = true};
    if ((*at != '"' && *at != '\'') || is_lifetime(language, at))
        return (struct quoting){0};
    const bool has_blocks = language == SYNTAX_PYTHON || language == SYNTAX_JAVA;
    if (has_blocks && at[1] == *at && at[2] == *at)
        return (struct quoting){3, {*at, *at, *at}, .spans_lines = true};
    return (struct quoting){1, {*at}, .spans_lines = language == SYNTAX_RUST && *at == '"'};
}

static struct syntax_token quoted_read(const char *at, const struct quoting *q)
{
    size_t to = q->opening;
    while (at[to] && (q->spans_lines || at[to] != '\n')) {
        if (at[to] == *q->closing && text_starts(at + to, q->closing))
            return (struct syntax_token){SYNTAX_QUOTED, to + strlen(q->closing), q->opening, to};
        to += !q->is_raw && at[to] == '\\' && at[to + 1] ? 2 : 1;
    }
    return (struct syntax_token){SYNTAX_QUOTED, to, q->opening, to};
}

/* ---- all ---- */

struct syntax_token syntax_token_at(enum syntax_language language, const char *at)
{
    if (!*at || isspace((unsigned char)*at))
        return (struct syntax_token){SYNTAX_BLANK, .length = *at != '\0'};
    if (isdigit((unsigned char)*at))
        return (struct syntax_token){SYNTAX_NUMBER, .length = number_length(language, at)};
    const size_t comment = comment_length(language, at);
    if (comment)
        return (struct syntax_token){SYNTAX_COMMENT, .length = comment};

    const size_t word = syntax_word_length(at);
    const struct quoting q = word ? raw_quoting(language, at, word) : plain_quoting(language, at);
    if (q.opening)
        return quoted_read(at, &q);
    return (struct syntax_token){word ? SYNTAX_WORD : SYNTAX_SIGN, .length = word ?: 1};
}

static void blank(char *from, const char *to)
{
    for (; from < to; from++)
        *from = *from == '\n' ? '\n' : ' ';
}

static char *tokens_blank(enum syntax_language language, char *text, bool blanks_literals)
{
    for (char *at = text; *at;) {
        const struct syntax_token t = syntax_token_at(language, at);
        assert(t.length && t.to <= t.length);
        if (t.kind == SYNTAX_COMMENT)
            blank(at, at + t.length);
        if (t.kind == SYNTAX_QUOTED && blanks_literals)
            blank(at + t.from, at + t.to);
        at += t.length;
        if (language == SYNTAX_GO) /* A package's tests may have megabytes, and no word of Go begins a literal. */
            at += strcspn(at, "\"'`/");
    }
    return text;
}

char *syntax_blank_comments(enum syntax_language language, char *text)
{
    return tokens_blank(language, text, false);
}

char *syntax_blank_prose(enum syntax_language language, char *text)
{
    return tokens_blank(language, text, true);
}

bool syntax_is_quoted(enum syntax_language language, const char *text, const char *at)
{
    struct syntax_token t = {0};
    for (; *text && text <= at; text += t.length)
        t = syntax_token_at(language, text);
    return t.kind == SYNTAX_QUOTED;
}

size_t syntax_closing(const char *code, size_t opening)
{
    size_t depth = 0;
    size_t at = opening;
    for (; code[at += strcspn(code + at, "([{}])")]; at++) {
        if (strchr("([{", code[at]))
            depth++;
        else if (depth-- <= 1)
            break;
    }
    return at;
}
