/* A list of strings that grows: a command line, or an environment. All zeros is an empty list. */
#ifndef DRD_RUNNER_WORDS_H
#define DRD_RUNNER_WORDS_H

#include <stdbool.h>
#include <stddef.h>

struct json_t;

struct words {
    char **word; /* owned; ends with NULL unless the list is empty */
    size_t count, capacity;
};

void words_add(struct words *w, const char *word);
void words_take(struct words *w, char *word);                    /* the list frees `word` */
void words_add_all(struct words *w, char *const *word);          /* accepts NULL */
void words_add_json(struct words *w, const struct json_t *list); /* the strings of an array; accepts NULL */
void words_insert(struct words *w, size_t index, const char *word);
void words_remove(struct words *w, size_t index); /* does nothing if there is no such word */
void words_fini(struct words *w);

bool words_have(char *const *word, const char *wanted); /* accepts NULL */
/* Whether the first `length` bytes of `word` are one of the words of `list`, which has blanks between them. */
bool words_listed(const char *list, const char *word, size_t length);
/* The words with the separator between them, to be freed. Accepts NULL. */
char *words_join(char *const *word, const char *separator);
/* The words as a shell command, to be freed. */
char *words_shell(char *const *word);

/* How many words the option at `word` takes up if it is in `flags` or `valued`; otherwise 0. Options of `valued` have
 * a value: "--jobs 4", "--jobs=4" or "-j4". */
size_t words_option(char *const *word, const char *flags, const char *valued);
/* Adds the words except those options. Words after "--" are all added. This function and the next accept NULL. */
void words_add_except(struct words *w, char *const *word, const char *flags, const char *valued);
/* The value of the last of these options before "--", or NULL. */
const char *words_value(char *const *word, const char *valued);

#endif
