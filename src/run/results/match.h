/* Patterns for lines that programs write, as data: a row of a grammar names the parts of a line by what they are.
 *
 *   %T test    %U the same without blanks    %f function    %F file without blanks    %P path, any text
 *   %L line number    %N digits    %C a count above 0    %D digits and dots    %W text without blanks
 *   %A any text, also none    %E further words, also none    %I a word that may end with "[any text]"
 *   {...} the message    a blank: one or more blanks    ~ any number of blanks, also none
 *
 * All else stands for itself, and so does a mark or blank after %. A pattern is for a whole line without blanks at its
 * end. Captures of text are as short as they can be; %T, %f and %P are never empty. Work is bounded: a line that takes
 * too many tries does not match. */
#ifndef DRD_RESULTS_MATCH_H
#define DRD_RESULTS_MATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct match_text {
    const char *at; /* NULL: the pattern has no such part */
    size_t length;
};

struct match {
    struct match_text test, function, file, message;
    unsigned line;
};

bool match_line(const char *pattern, const char *line, struct match *out);
/* Lines are many, and patterns too. What a pattern says literally must stand in the line: pairs of neighbouring bytes
 * tell in a few steps that it does not. */
struct match_pairs {
    uint64_t bits[16];
};
void match_pairs_of(const char *line, struct match_pairs *out);

struct match_literal {
    const char *at; /* the longest part that stands for itself; not ended by a zero */
    size_t length;
    bool begins;      /* it stands at the beginning of the line */
    uint16_t pair[4]; /* some of its pairs */
};
void match_literal_of(const char *pattern, struct match_literal *out);
/* Does it stand in the line? */
bool match_literal_in(const struct match_literal *l, const struct match_pairs *pairs, const char *line);

#endif
