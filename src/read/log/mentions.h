/* The names, numbers and words of an error message, and the log lines that mention them. */
#ifndef DRD_LOG_MENTIONS_H
#define DRD_LOG_MENTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LOG_TERMS 64

/* All zeros is the empty set. A set of terms is a mask, in which term N has bit N. */
struct log_terms {
    uint64_t key[LOG_TERMS];
    size_t count;
    uint64_t names; /* such as "order4", an id or a long number; the others are plain words */
};

/* Adds the terms of a message while there is room. Returns the set of its terms. */
uint64_t log_terms_add(struct log_terms *terms, const char *message, bool with_words);
/* The set of terms that the line has. Case does not matter, and a number may be decimal or begin with 0x. */
uint64_t log_terms_in(const struct log_terms *terms, const char *line);

#endif
