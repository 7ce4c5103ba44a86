#include "syntax/go_tokens.h"

#include <stdlib.h>

#include "runner/words.h"
#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

bool go_token_is(const struct go_tokens *t, size_t index, const char *list)
{
    const struct go_token *token = index < t->count ? &t->token[index] : NULL;
    return token && token->length && words_listed(list, t->text + token->at, token->length);
}

static struct go_token token_make(const char *at, struct syntax_token t)
{
    static const char *const pairs[] = {":=", "++", "--", NULL};
    if (t.kind != SYNTAX_SIGN)
        return (struct go_token){.kind = t.kind == SYNTAX_WORD ? GO_WORD : GO_LITERAL, .length = t.length};
    if (text_starts(at, "..."))
        return (struct go_token){.kind = GO_SIGN, .length = 3};
    return (struct go_token){.kind = *at == ';' ? GO_END : GO_SIGN, .length = 1 + text_starts_any(at, pairs)};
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
    size_t at = textfile_mark_length(text);
    *out = (struct go_tokens){.text = text};
    while (text[at]) {
        const struct syntax_token next = syntax_token_at(SYNTAX_GO, text + at);
        size_t length = next.length;
        if (next.kind != SYNTAX_BLANK && next.kind != SYNTAX_COMMENT) {
            const struct go_token token = token_make(text + at, next);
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
