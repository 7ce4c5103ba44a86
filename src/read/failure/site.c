#include "failure/site.h"

#include <ctype.h>

#include "runner/words.h"
#include "syntax/scan.h"
#include "util/text.h"

void site_set(struct site *site, const char *path, unsigned line, const char *function)
{
    const char *name = text_base_name(path);
    const char *backslash = strrchr(name, '\\');
    *site = (struct site){.line = line};
    text_copy(backslash ? backslash + 1 : name, site->file, sizeof site->file);
    text_copy(function, site->function, sizeof site->function);
}

bool site_is(const struct site *a, const struct site *b)
{
    return a->line == b->line && text_is(a->file, b->file);
}

void site_function_shorten(const char *function, char out[SITE_NAME])
{
    *out = '\0';
    for (const char *at = text_base_name(function); (at = strchr(at, '.'));) {
        const size_t name = syntax_word_length(++at);
        const size_t letters = strspn(at, "abcdefghijklmnopqrstuvwxyz");
        const bool is_closure =
            isdigit((unsigned char)at[letters]) && (!letters || words_listed("func gowrap deferwrap", at, letters));
        if (name && !is_closure)
            snprintf(out, SITE_NAME, "%.*s", (int)name, at);
    }
}
