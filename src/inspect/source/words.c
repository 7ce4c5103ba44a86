#include "source/words.h"

#include "util/text.h"

const char *word_next(const char *text, const char *at, const char *word)
{
    for (; *word && (at = strstr(at, word)) != NULL; at++)
        if ((at == text || !text_is_in_word(at[-1])) && !text_is_in_word(at[strlen(word)]))
            return at;
    return NULL;
}

bool word_ends(const char *text, const char *word)
{
    return text_ends(text, word) && word_next(text, text + strlen(text) - strlen(word), word);
}
