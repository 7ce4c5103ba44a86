#include "source/words.h"

#include <ctype.h>

#include "util/text.h"

static bool is_of_word(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

const char *word_next(const char *text, const char *at, const char *word)
{
    for (; *word && (at = strstr(at, word)) != NULL; at++)
        if ((at == text || !is_of_word(at[-1])) && !is_of_word(at[strlen(word)]))
            return at;
    return NULL;
}

bool word_ends(const char *text, const char *word)
{
    return text_ends(text, word) && word_next(text, text + strlen(text) - strlen(word), word);
}
