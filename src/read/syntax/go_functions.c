#include "syntax/go_functions.h"

#include <string.h>

#include "syntax/scan.h"
#include "util/text.h"

#define BLANKS " \t"

static const char *word_before(const char *code, const char *end, const char *skipped)
{
    while (end > code && strchr(skipped, end[-1]))
        end--;
    return syntax_word_before(code, end);
}

/* The offset of the brace that follows a signature, or 0. */
static size_t body_find(const char *code, size_t at)
{
    static const char *const types[] = {"interface{", "interface ", "struct{", "struct ", NULL};
    for (; !strchr("\n)]},;=", code[at]); at += code[at] != '\0') {
        if (code[at] == '{' && !text_starts_any(word_before(code, code + at, BLANKS), types))
            return at;
        if (strchr("([{", code[at]))
            at = syntax_closing(code, at);
    }
    return 0;
}

static size_t block_end(const char *code, size_t at)
{
    while (code[at += strcspn(code + at, "{}")] == '{') {
        at = syntax_closing(code, at);
        at += code[at] != '\0';
    }
    return at;
}

/* Reads "func name(", "func (r *T) name(" or "name := func(". */
static struct go_definition head_read(const char *code, const char *keyword, bool is_inner)
{
    const char *before = word_before(code, keyword, BLANKS ":=");
    if (memchr(before, '=', (size_t)(keyword - before)))
        return (struct go_definition){before, syntax_word_length(before), .is_closure = is_inner};

    const char *name = keyword + strlen("func");
    name += strspn(name, BLANKS);
    const bool is_method = *name == '(';
    if (is_method)
        name += syntax_closing(name, 0);
    name += strspn(name, ")" BLANKS);
    const size_t length = syntax_word_length(name);
    const bool is_named = !is_inner && strchr("([", name[length + strspn(name + length, BLANKS)]);
    return (struct go_definition){name, is_named ? length : 0, .is_method = is_method};
}

bool go_definition_next(const char *code, struct go_definition *d)
{
    for (const char *word = code + d->start; (word = strstr(word, "func")); word++) {
        if (syntax_word_length(syntax_word_before(code, word)) != strlen("func"))
            continue;
        const size_t at = (size_t)(word - code);
        const bool is_inner = at < d->outer_end;
        struct go_definition next = head_read(code, word, is_inner);
        next.start = next.length ? body_find(code, at) : 0;
        if (!next.start)
            continue;

        next.end = syntax_closing(code, next.start);
        next.outer_end = is_inner ? d->outer_end : next.end;
        next.scope_end = is_inner ? block_end(code, next.start) : 0;
        *d = next;
        return true;
    }
    return false;
}
