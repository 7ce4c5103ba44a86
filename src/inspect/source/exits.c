#include "source/exits.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"

/* A file whose comments and literals are blank. It ends before the line of the place. */
struct source {
    const char *code;
    enum syntax_language language;
};

/* A statement that may leave. */
struct guard {
    const char *head_end; /* the last character of its condition, or its opening brace */
    const char *exit;     /* its keyword, or its `?` */
    const char *end;      /* its last character */
};

static const char *const exit_words[] = {"break", "continue", "return", "goto", "throw", NULL};

static bool is_word(const char *at, const char *word)
{
    return text_bytes_are(at, syntax_word_length(at), word);
}

static const char *exit_word(const char *at)
{
    const char *const *word = exit_words;
    while (*word && !is_word(at, *word))
        word++;
    return *word;
}

static const char *blanks_skip(const char *at)
{
    return at + strspn(at, " \t\r\n");
}

/* Steps over one word, one sign, or a pair of brackets with its content. */
static const char *item_skip(const char *at)
{
    assert(*at);
    if (strchr("([{", *at))
        at += syntax_closing(at, 0);
    return blanks_skip(at + (syntax_word_length(at) ?: *at != '\0'));
}

/* The last character of code before `at`, or the file's first character. */
static const char *code_before(const struct source *s, const char *at)
{
    while (at > s->code && isspace((unsigned char)*--at))
        continue;
    return at;
}

static bool needs_braces(const struct source *s)
{
    return s->language == SYNTAX_GO || s->language == SYNTAX_RUST;
}

/* False for the body of an `if` or a loop without braces, and for the rest of an expression. */
static bool begins_statement(const struct source *s, const char *at)
{
    const char *before = code_before(s, at);
    const bool ends_at_newline = s->language == SYNTAX_GO && memchr(before, '\n', (size_t)(at - before));
    return ends_at_newline || strchr(";{}:", *before);
}

static const char *semicolon_find(const char *at)
{
    while (*at && *at != ';' && *at != '}')
        at = item_skip(at);
    return at;
}

/* A block counts only if it always leaves. */
static struct guard block_read(const struct source *s, const char *brace)
{
    const char *end = brace + syntax_closing(brace, 0);
    const char *at = blanks_skip(brace + 1);
    while (at < end && !(exit_word(at) && begins_statement(s, at)))
        at = item_skip(at);
    return (struct guard){brace, at < end ? at : NULL, end};
}

/* `at` follows the word `if`. */
static struct guard if_read(const struct source *s, const char *at)
{
    if (needs_braces(s)) {
        while (*at && (*at != '{' || *item_skip(at) == '=')) /* A pattern of Rust has braces too. */
            at = item_skip(at);
        return *at ? block_read(s, at) : (struct guard){0};
    }

    const char *body = *at == '(' ? item_skip(at) : "";
    if (*body == '{')
        return block_read(s, body);
    return exit_word(body) ? (struct guard){code_before(s, body), body, semicolon_find(body)} : (struct guard){0};
}

/* Rust allows no brace before the `else` of a `let`, so an `else` after a brace belongs to an `if`. */
static struct guard let_read(const struct source *s, const char *at)
{
    for (const char *end = semicolon_find(at); at < end; at = item_skip(at)) {
        if (is_word(at, "else") && *code_before(s, at) != '}' && *item_skip(at) == '{')
            return block_read(s, item_skip(at));
    }
    return (struct guard){0};
}

/* `line` is the first character of code in a line. A `let` with `?` is there for its value, so it does not count. */
static struct guard guard_read(const struct source *s, const char *line)
{
    const char *at = line;
    expr_word(&at, "}");
    const bool is_chained = expr_word(&at, "else");
    at = blanks_skip(at);
    if (!is_chained && (at != line || !begins_statement(s, at)))
        return (struct guard){0};
    if (is_word(at, "if"))
        return if_read(s, item_skip(at));
    if (s->language != SYNTAX_RUST || is_chained)
        return (struct guard){0};
    if (is_word(at, "let"))
        return let_read(s, at);

    const char *end = semicolon_find(at);
    const bool is_block = is_word(at, "for") || is_word(at, "while") || is_word(at, "loop") || is_word(at, "match");
    const bool may_fail = !is_block && *end == ';' && end > at && end[-1] == '?';
    return may_fail ? (struct guard){end, end - 1, end} : (struct guard){0};
}

/* A jump to a label, or to another case of a switch, does not pass the guard. */
static bool is_label(const struct source *s, const char *at)
{
    const char *after = at + syntax_word_length(at);
    const bool is_named = after > at && after[0] == ':' && after[1] != ':';
    return s->language != SYNTAX_RUST && (is_named || is_word(at, "case")) && begins_statement(s, at);
}

/* Whether the guard has ended before the place, in a block that is still open there. */
static bool leads_to_place(const struct source *s, const struct guard *g)
{
    if (!*g->end)
        return false;
    const char *at = blanks_skip(g->end + 1);
    while (*at && *at != '}' && !is_label(s, at))
        at = item_skip(at);
    return !*at;
}

static unsigned newlines_count(const char *from, const char *to)
{
    unsigned count = 0;
    for (; from < to; from++)
        count += *from == '\n';
    return count;
}

static const char *line_before(const struct source *s, const char *line)
{
    assert(line > s->code);
    const char *newline = memrchr(s->code, '\n', (size_t)(line - 1 - s->code));
    return newline ? newline + 1 : s->code;
}

size_t exit_guards_find(const char *text, const struct replay_frame *place, unsigned from, struct exit_guard *out,
                        size_t most)
{
    const enum syntax_language language = syntax_language_of(place->file);
    if (language == SYNTAX_PYTHON)
        return 0;

    char *code = syntax_blank_prose(language, xstrdup(text));
    char *end = code;
    unsigned number = 1;
    for (char *newline; number < place->line && (newline = strchr(end, '\n')); number++)
        end = newline + 1;
    *end = '\0';

    const struct source s = {code, language};
    size_t count = 0;
    for (const char *line = end; line > code && --number >= from && count < most;) {
        line = line_before(&s, line);
        const char *start = line + strspn(line, " \t\r");
        const struct guard g = *start == '\n' ? (struct guard){0} : guard_read(&s, start);
        if (!g.exit || !leads_to_place(&s, &g))
            continue;
        const char *last = *g.head_end == '{' ? code_before(&s, g.head_end) : g.head_end;
        const bool is_shown = g.exit < last || !newlines_count(last, g.exit);
        out[count++] =
            (struct exit_guard){number, number + newlines_count(start, last), is_shown ? NULL : exit_word(g.exit)};
    }
    free(code);
    return count;
}
