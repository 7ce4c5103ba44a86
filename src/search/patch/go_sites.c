/* The file has compiled, so its statements can be told apart without a grammar of expressions. */
#include "patch/go_sites.h"

#include <ctype.h>
#include <stdlib.h>

static void block_walk(struct go_sites *s, size_t open, size_t owner);

static bool is(const struct go_sites *s, size_t index, const char *list)
{
    return go_token_is(&s->tokens, index, list);
}

static const struct go_token *token_at(const struct go_sites *s, size_t index)
{
    return &s->tokens.token[index < s->tokens.count ? index : s->tokens.count - 1];
}

/* The index after the token, or after its closing bracket. */
static size_t next(const struct go_sites *s, size_t index)
{
    return token_at(s, index)->last + 1;
}

static bool is_end(const struct go_sites *s, size_t index)
{
    return token_at(s, index)->kind == GO_END || is(s, index, ") ] }");
}

static bool has_line(const struct go_sites *s, size_t first, size_t last)
{
    return token_at(s, first)->line <= s->line && s->line <= token_at(s, last)->line;
}

static void site_add(struct go_sites *s, enum go_site_kind kind, size_t first, size_t last)
{
    if (!(s->kinds & SITE_BIT(kind)))
        s->site[kind] = (struct go_site){first, last};
    s->kinds |= SITE_BIT(kind);
}

/* ---- functions ---- */

static bool opens_type(const struct go_sites *s, size_t brace)
{
    return is(s, brace - 1, "struct interface");
}

/* The opening brace of the function that begins at this token; 0 if none does. "[]func(){f, g}" is no function. */
static size_t body_find(const struct go_sites *s, size_t keyword)
{
    if (!is(s, keyword, "func") || is(s, keyword - 1, "] chan"))
        return 0;
    for (size_t i = keyword + 1; !is_end(s, i) && !is(s, i, ", = :"); i = next(s, i))
        if (is(s, i, "{") && !opens_type(s, i))
            return i;
    return 0;
}

/* A function with results must end with a statement such as `return`. */
static bool has_results(const struct go_sites *s, size_t keyword, size_t body)
{
    const bool is_method =
        token_at(s, keyword - 1)->kind == GO_END && is(s, keyword + 1, "(") && is(s, next(s, keyword + 1) + 1, "(");
    size_t i = is_method ? next(s, keyword + 1) : keyword + 1;
    while (i < body && !is(s, i, "("))
        i = next(s, i);
    return next(s, i) != body;
}

static void function_walk(struct go_sites *s, size_t keyword, size_t body)
{
    const size_t close = token_at(s, body)->last;
    const bool begins_here = has_line(s, keyword, body);
    if (begins_here)
        site_add(s, SITE_ENTRY, body, 0);
    else if (has_line(s, body, close))
        block_walk(s, body, 0);
    if (!begins_here && has_line(s, close, close) && !has_results(s, keyword, body))
        site_add(s, SITE_EXIT, close, 0);
}

/* Walks the functions among the tokens before `end`. Returns whether any other token is on the line. */
static bool tokens_walk(struct go_sites *s, size_t first, size_t end)
{
    bool is_on_line = false;
    for (size_t i = first; i < end; i++) {
        const size_t body = body_find(s, i);
        is_on_line = is_on_line || has_line(s, i, i);
        if (body) {
            function_walk(s, i, body);
            i = token_at(s, body)->last;
        }
    }
    return is_on_line;
}

/* ---- statements; each function returns the index after what it has walked ---- */

/* A header may have a composite literal: "for _, x := range []int{1, 2} {". If a semicolon follows, only the blank that
 * gofmt puts before a block tells the two apart. */
static bool opens_block(const struct go_sites *s, size_t index)
{
    if (!is(s, index, "{") || opens_type(s, index))
        return false;
    if (is(s, next(s, index), ";"))
        return isspace((unsigned char)s->tokens.text[token_at(s, index)->at - 1]);
    return is_end(s, next(s, index)) || is(s, next(s, index), "else");
}

/* The opening brace after the header of an `if`, `for`, `switch` or `select`. */
static size_t header_end(const struct go_sites *s, size_t keyword)
{
    size_t i = keyword + 1;
    while (i < s->tokens.count - 1 && !opens_block(s, i))
        i = next(s, body_find(s, i) ? body_find(s, i) : i);
    return i;
}

static size_t if_walk(struct go_sites *s, size_t keyword)
{
    const size_t body = header_end(s, keyword);
    const bool is_on_line = tokens_walk(s, keyword, body);
    const bool follows_else = is(s, keyword - 1, "else");
    if (is_on_line && !follows_else)
        site_add(s, SITE_BEFORE, keyword, 0);
    if (!is_on_line)
        block_walk(s, body, 0);

    size_t end = next(s, body);
    if (is(s, end, "else") && is(s, end + 1, "if")) {
        end = if_walk(s, end + 1);
    } else if (is(s, end, "else")) {
        block_walk(s, end + 1, 0);
        end = next(s, end + 1);
    } else if (is_on_line && !follows_else) {
        site_add(s, SITE_AFTER, keyword, end - 1);
    }
    if (is_on_line && follows_else)
        site_add(s, SITE_ELSE_IF, keyword, end - 1);
    return end;
}

/* `start` is the statement's label if it has one, since `break` needs the label directly before the keyword. */
static size_t breakable_walk(struct go_sites *s, size_t start, size_t keyword)
{
    const size_t body = header_end(s, keyword);
    const size_t close = token_at(s, body)->last;
    const bool is_on_line = tokens_walk(s, start, body);
    const bool is_loop = is(s, keyword, "for");
    if (is_on_line)
        site_add(s, SITE_BEFORE, start, 0);
    else
        block_walk(s, body, start);
    if (is_loop && is_on_line)
        site_add(s, SITE_BODY, body, 0);
    if (is_loop && (is_on_line || has_line(s, close, close)))
        site_add(s, SITE_ROUND, close, 0);
    return close + 1;
}

static size_t clause_walk(struct go_sites *s, size_t keyword, size_t owner)
{
    size_t colon = keyword;
    while (!is_end(s, colon) && !is(s, colon, ":"))
        colon = next(s, colon);
    if (tokens_walk(s, keyword, colon) && owner) {
        site_add(s, SITE_BEFORE, owner, 0);
        site_add(s, SITE_BODY, colon, 0);
    }
    return colon + 1;
}

static size_t simple_walk(struct go_sites *s, size_t first)
{
    size_t end = first;
    while (!is_end(s, end))
        end = next(s, end);
    if (!has_line(s, first, end - 1) || !tokens_walk(s, first, end))
        return end;

    const bool calls_by_name = is(s, end - 1, ")") && !is(s, first + 1, "func");
    const bool is_one_line = token_at(s, first)->line == token_at(s, end - 1)->line;
    site_add(s, SITE_BEFORE, first, 0);
    if (calls_by_name && is_one_line && is(s, first, "go"))
        site_add(s, SITE_STARTED, first, end - 1);
    if (calls_by_name && is(s, first, "defer"))
        site_add(s, SITE_DEFERRED, first, end - 1);
    if (is(s, first, "return"))
        site_add(s, SITE_RETURN, first, 0);
    else if (!is(s, first, "go defer break continue goto fallthrough panic"))
        site_add(s, SITE_AFTER, first, end - 1);
    return end;
}

static size_t statement_walk(struct go_sites *s, size_t first, size_t owner)
{
    static const char breakable[] = "for switch select";
    if (is_end(s, first))
        return first + 1;
    if (is(s, first, "case default"))
        return clause_walk(s, first, owner);
    if (token_at(s, first)->kind == GO_WORD && is(s, first + 1, ":"))
        return is(s, first + 2, breakable) ? breakable_walk(s, first, first + 2) : first + 2;
    if (is(s, first, breakable))
        return breakable_walk(s, first, first);
    if (is(s, first, "if"))
        return if_walk(s, first);
    if (!is(s, first, "{"))
        return simple_walk(s, first);
    block_walk(s, first, 0);
    return next(s, first);
}

/* `owner` is the start of the statement to which the block's `case` clauses belong. */
static void block_walk(struct go_sites *s, size_t open, size_t owner)
{
    const size_t close = token_at(s, open)->last;
    for (size_t i = open + 1; i < close && has_line(s, open, close);)
        i = statement_walk(s, i, owner);
}

bool go_sites_find(struct go_sites *out, const char *text, unsigned line)
{
    *out = (struct go_sites){.line = line};
    if (go_tokens_read(&out->tokens, text) && is(out, 0, "package"))
        tokens_walk(out, 0, out->tokens.count);
    return out->kinds != 0;
}

void go_sites_fini(struct go_sites *s)
{
    free(s->tokens.token);
    *s = (struct go_sites){0};
}
