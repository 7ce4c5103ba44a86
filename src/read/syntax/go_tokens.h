/* The tokens of a Go file, as far as they show where statements and blocks begin and end. */
#ifndef DRD_SYNTAX_GO_TOKENS_H
#define DRD_SYNTAX_GO_TOKENS_H

#include <stdbool.h>
#include <stddef.h>

enum go_token_kind {
    GO_WORD,    /* a name or a keyword */
    GO_LITERAL, /* a number, string or rune */
    GO_SIGN,
    GO_END, /* a semicolon, a newline that stands for one, or the end of the file */
};

struct go_token {
    enum go_token_kind kind;
    size_t at, length; /* in the text; a newline has no length */
    unsigned line;
    size_t last; /* the index of the bracket that closes this one; for other tokens their own index */
};

struct go_tokens {
    const char *text;
    struct go_token *token; /* The last one is a GO_END. */
    size_t count;
};

/* False: the brackets do not match. Free `token` in any case. */
bool go_tokens_read(struct go_tokens *out, const char *text);
/* Whether the token is one of these, which have blanks between them. */
bool go_token_is(const struct go_tokens *t, size_t index, const char *list);

#endif
