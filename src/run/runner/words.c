#include "runner/words.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

void words_take(struct words *w, char *word)
{
    ARRAY_GROW(w->word, w->count + 2, w->capacity);
    w->word[w->count++] = word;
    w->word[w->count] = NULL;
}

void words_add(struct words *w, const char *word)
{
    words_take(w, xstrdup(word));
}

void words_add_all(struct words *w, char *const *word)
{
    for (; word && *word; word++)
        words_add(w, *word);
}

void words_add_json(struct words *w, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_is_string(json_array_get(list, i)))
            words_add(w, json_string_value(json_array_get(list, i)));
}

void words_insert(struct words *w, size_t index, const char *word)
{
    words_add(w, word);
    char *added = w->word[w->count - 1];
    memmove(&w->word[index + 1], &w->word[index], (w->count - 1 - index) * sizeof *w->word);
    w->word[index] = added;
}

void words_remove(struct words *w, size_t index)
{
    if (index >= w->count)
        return;
    free(w->word[index]);
    memmove(&w->word[index], &w->word[index + 1], (w->count - index) * sizeof *w->word);
    w->count--;
}

void words_fini(struct words *w)
{
    for (size_t i = 0; i < w->count; i++)
        free(w->word[i]);
    free(w->word);
    *w = (struct words){0};
}

bool words_have(char *const *word, const char *wanted)
{
    while (word && *word && strcmp(*word, wanted) != 0)
        word++;
    return word && *word;
}

bool words_listed(const char *list, const char *word, size_t length)
{
    while (*list) {
        const size_t listed = strcspn(list, " ");
        if (listed == length && !strncmp(list, word, length))
            return true;
        list += listed + (list[listed] == ' ');
    }
    return false;
}

char *words_join(char *const *word, const char *separator)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; word && word[i]; i++)
        fprintf(out, "%s%s", i ? separator : "", word[i]);
    fclose(out);
    return text;
}

char *words_shell(char *const *word)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; word && word[i]; i++) {
        if (i)
            fputc(' ', out);
        text_shell(word[i], out);
    }
    fclose(out);
    return text;
}

/* The value that is part of the word, as in "--jobs=4" or "-j4". NULL: it has none. */
static const char *attached_value(const char *word, const char *valued)
{
    const size_t length = strcspn(word, "=");
    if (word[length] && words_listed(valued, word, length))
        return word + length + 1;
    return strlen(word) > 2 && words_listed(valued, word, 2) ? word + 2 : NULL;
}

size_t words_option(char *const *word, const char *flags, const char *valued)
{
    if (words_listed(flags, *word, strcspn(*word, "=")))
        return 1;
    if (words_listed(valued, *word, strlen(*word)))
        return word[1] ? 2 : 1;
    return attached_value(*word, valued) ? 1 : 0;
}

void words_add_except(struct words *w, char *const *word, const char *flags, const char *valued)
{
    while (word && *word && strcmp(*word, "--") != 0) {
        const size_t skipped = words_option(word, flags, valued);
        if (!skipped)
            words_add(w, *word);
        word += skipped ? skipped : 1;
    }
    words_add_all(w, word);
}

const char *words_value(char *const *word, const char *valued)
{
    const char *value = NULL;
    for (; word && *word && strcmp(*word, "--") != 0; word++) {
        const size_t length = words_option(word, "", valued);
        if (length)
            value = length == 2 ? *++word : attached_value(*word, valued);
    }
    return value;
}
