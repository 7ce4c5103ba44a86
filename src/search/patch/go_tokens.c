#include "patch/go_tokens.h"

#include <ctype.h>
#include <stdlib.h>

#include "runner/words.h"
#include "util/alloc.h"
#include "util/text.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

bool go_token_is(const struct go_tokens *t, size_t index, const char *list)
{
    const struct go_token *token = index < t->count ? &t->token[index] : NULL;
    return token && token->length && words_listed(list, t->text + token->at, token->length);
}

static bool is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c & 0x80;
}

static size_t quoted_length(const char *at)
{
    size_t length = 1;
    while (at[length] && at[length] != *at)
        length += at[length] == '\\' && *at != '`' && at[length + 1] ? 2 : 1;
    return length + (at[length] != '\0');
}

/* The length of the blank or comment that begins here, or 0. */
static size_t gap_length(const char *at)
{
    if (text_starts(at, "//"))
        return strcspn(at, "\n");
    if (!text_starts(at, "/*"))
        return isspace((unsigned char)*at) != 0;
    const char *end = strstr(at + 2, "*/");
    return end ? (size_t)(end + 2 - at) : strlen(at);
}

static struct go_token token_read(const char *at)
{
    static const char *const pairs[] = {":=", "++", "--", NULL};
    if (strchr("\"'`", *at))
        return (struct go_token){.kind = GO_LITERAL, .length = quoted_length(at)};
    if (text_starts(at, "..."))
        return (struct go_token){.kind = GO_SIGN, .length = 3};
    if (!is_in_word(*at))
        return (struct go_token){.kind = *at == ';' ? GO_END : GO_SIGN, .length = 1 + text_starts_any(at, pairs)};

    struct go_token token = {.kind = isdigit((unsigned char)*at) ? GO_LITERAL : GO_WORD};
    while (is_in_word(at[token.length]) || (token.kind == GO_LITERAL && at[token.length] == '.'))
        token.length++;
    return token;
}

/* Go's rule for a newline after the last token. */
static bool may_end_statement(const struct go_tokens *t)
{
    static const char unfinished[] = "case chan const default defer else for func go goto if import interface map "
                                     "package range select struct switch type var";
    if (!t->count)
        return false;
    const size_t last = t->count - 1;
    if (t->token[last].kind == GO_WORD)
        return !go_token_is(t, last, unfinished);
    return t->token[last].kind == GO_LITERAL || go_token_is(t, last, "++ -- ) ] }");
}

static void token_add(struct go_tokens *t, struct go_token token, size_t at, unsigned line)
{
    token.at = at;
    token.line = line;
    token.last = t->count;
    *ARRAY_ADD(t->token, t->count) = token;
}

static bool brackets_match(struct go_tokens *t)
{
    size_t *open = xcalloc(t->count, sizeof *open);
    size_t depth = 0;
    bool is_good = true;
    for (size_t i = 0; i < t->count && is_good; i++) {
        if (go_token_is(t, i, "( [ {"))
            open[depth++] = i;
        else if (go_token_is(t, i, ") ] }") && (is_good = depth > 0))
            t->token[open[--depth]].last = i;
    }
    free(open);
    return is_good && !depth;
}

bool go_tokens_read(struct go_tokens *out, const char *text)
{
    unsigned line = 1;
    size_t at = text_starts(text, BYTE_ORDER_MARK) ? strlen(BYTE_ORDER_MARK) : 0;
    *out = (struct go_tokens){.text = text};
    while (text[at]) {
        size_t length = gap_length(text + at);
        if (!length) {
            const struct go_token token = token_read(text + at);
            token_add(out, token, at, line);
            length = token.length;
        } else if (memchr(text + at, '\n', length) && may_end_statement(out)) {
            token_add(out, (struct go_token){.kind = GO_END}, at, line);
        }
        for (; length; length--)
            line += text[at++] == '\n';
    }
    token_add(out, (struct go_token){.kind = GO_END}, at, line);
    return brackets_match(out);
}
