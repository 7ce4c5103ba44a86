/* Identifiers in a line of source. */
#ifndef DRD_SOURCE_WORDS_H
#define DRD_SOURCE_WORDS_H

#include <stdbool.h>

/* Where `word` stands in the text as a whole identifier, from `at` on. May be NULL. */
const char *word_next(const char *text, const char *at, const char *word);
bool word_ends(const char *text, const char *word);

#endif
