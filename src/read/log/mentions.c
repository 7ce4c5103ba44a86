#include "log/mentions.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "util/map.h"

#define TERM_LONGEST 64
#define NAME_SHORTEST 4
#define WORD_SHORTEST 5
#define NUMBER_LEAST 100000 /* Smaller numbers are ports, pids and counts, which recur by chance. */

enum term_kind { TERM_NONE, TERM_WORD, TERM_NAME };

struct term {
    enum term_kind kind;
    uint64_t key;
};

static bool is_among(const char *word, const char *const *list)
{
    while (*list && strcmp(word, *list) != 0)
        list++;
    return *list;
}

/* Any test may say these, whatever failed. */
static bool is_common(const char *word)
{
    static const char *const words[] = {"about",  "after",    "again",   "although", "answer", "answered", "before",
                                        "cannot", "could",    "error",   "every",    "failed", "failure",  "other",
                                        "second", "seconds",  "server",  "servers",  "should", "status",   "still",
                                        "their",  "there",    "three",   "which",    "while",  "within",   "without",
                                        "would",  "expected", "accept4", "http2",    "int32",  "int64",    "ipv4",
                                        "ipv6",   "sha256",   "uint32",  "uint64",   "x509",   NULL};
    return is_among(word, words);
}

static struct term term_of(const char *word, size_t length)
{
    static const char *const units[] = {"ns", "us", "ms", "s", "m", "h", "b", "kb", "mb", "gb", "z", NULL};
    char *rest;
    const uint64_t number = strtoull(word, &rest, strncmp(word, "0x", 2) ? 10 : 16);
    if (!*rest)
        return (struct term){number >= NUMBER_LEAST ? TERM_NAME : TERM_NONE, number};
    if (rest > word && is_among(rest, units))
        return (struct term){TERM_NONE, 0};
    if (strpbrk(word, "0123456789"))
        return (struct term){length >= NAME_SHORTEST ? TERM_NAME : TERM_NONE, map_key(word, length)};
    return (struct term){length >= WORD_SHORTEST ? TERM_WORD : TERM_NONE, map_key(word, length)};
}

/* Reads the next run of letters and digits. False: there is none. */
static bool term_next(const char **text, char word[TERM_LONGEST + 1], struct term *out)
{
    const char *p = *text;
    size_t length = 0;
    while (*p && !isalnum((unsigned char)*p))
        p++;
    for (; isalnum((unsigned char)*p); p++) {
        if (length < TERM_LONGEST)
            word[length++] = (char)tolower((unsigned char)*p);
    }
    word[length] = '\0';
    *text = p;
    *out = term_of(word, length);
    return length;
}

static uint64_t bit_of(const struct log_terms *terms, struct term term)
{
    for (size_t i = 0; term.kind && i < terms->count; i++) {
        if (terms->key[i] == term.key)
            return UINT64_C(1) << i;
    }
    return 0;
}

uint64_t log_terms_add(struct log_terms *terms, const char *message, bool with_words)
{
    char word[TERM_LONGEST + 1];
    uint64_t set = 0;
    for (struct term term; term_next(&message, word, &term);) {
        if (term.kind < (with_words ? TERM_WORD : TERM_NAME) || is_common(word))
            continue;
        if (!bit_of(terms, term) && terms->count < LOG_TERMS)
            terms->key[terms->count++] = term.key;
        set |= bit_of(terms, term);
        terms->names |= term.kind == TERM_NAME ? bit_of(terms, term) : 0;
    }
    return set;
}

uint64_t log_terms_in(const struct log_terms *terms, const char *line)
{
    char word[TERM_LONGEST + 1];
    uint64_t set = 0;
    for (struct term term; terms->count && term_next(&line, word, &term);)
        set |= bit_of(terms, term);
    return set;
}
