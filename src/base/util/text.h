/* Numbers and bytes as people read them. All of them write into the caller's buffer, cut to fit, and return it. */
#ifndef DRD_UTIL_TEXT_H
#define DRD_UTIL_TEXT_H

#include <ctype.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define TEXT_MAX 40 /* enough for any of the number functions */

/* "58 bytes", "1.2 KiB", "3.4 GiB" */
char *text_size(uint64_t bytes, char *out, size_t size);
/* "0 s", "890 ns", "12.3 us", "4.50 ms", "12.345 s", "3 min 04 s", "2 h 05 min" */
char *text_duration(uint64_t ns, char *out, size_t size);
/* "12345678", and a copy cut to fit: as snprintf would, at a fraction of its time, for what is done with every message. */
void text_number(uint64_t n, char *out, size_t size);
void text_copy(const char *text, char *out, size_t size);
/* Whether two names are the same: most differ in their first character, as ids of nodes do. */
static inline bool text_is(const char *one, const char *other)
{
    return *one == *other && strcmp(one, other) == 0;
}
/* A letter, a digit or '_' */
static inline bool text_is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}
bool text_starts(const char *text, const char *start);
bool text_ends(const char *text, const char *end);
bool text_ends_path(const char *path, const char *end); /* with whole components: "raft/node.go", but not "ode.go" */
bool text_is_below(const char *path, const char *parent); /* "a/b" is below "a", but "a" and "ab" are not */

/* ---- text_parts.c ---- */

const char *text_below(const char *path, const char *parent); /* "b" in that example; NULL if it is not below */
const char *text_after(const char *text, const char *start);  /* NULL if the text starts differently */
const char *text_without(const char *text, const char *start); /* the whole text in that case */
const char *text_unindented(const char *text);                 /* without blanks and tabs at its start */
const char *text_next_line(const char *text);                  /* after the next '\n', or else at the end */
bool text_ends_caseless(const char *text, const char *end);
bool text_has_word(const char *text, const char *word); /* with no text_is_in_word on either side; false for "" */
bool text_has_token(const char *text, const char *token); /* the same, but '_' may stand beside it */
/* Whether bytes without a zero at their end are, start with or end with a text. */
bool text_bytes_are(const void *bytes, size_t length, const char *text);
bool text_bytes_start(const void *bytes, size_t length, const char *start);
bool text_bytes_end(const void *bytes, size_t length, const char *end);
/* False unless the whole text is decimal digits, and their number fits. */
bool text_decimal(const char *text, uint64_t *out);
void text_trim_end(char *text, const char *characters);
/* Prints after the text that `out` has already, and cuts to fit. False: it was cut. */
bool text_appendf(char *out, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));

static inline const char *text_plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* ---- text.c ---- */

/* These try each word of a list that ends with NULL. */
bool text_is_any(const char *text, const char *const *word);
bool text_starts_any(const char *text, const char *const *start);
bool text_ends_any(const char *text, const char *const *end);
bool text_has_any(const char *text, const char *const *word);
bool text_mentions_any(const char *text, const char *const *word); /* ignores case */
bool text_bytes_have_any(const void *bytes, size_t length, const char *const *word);

/* How many characters must be added, removed or changed, apart from their case. Only the first 127 of `b` count. */
size_t text_distance(const char *a, const char *b);

/* These sort pointers to strings with qsort. The second puts "n9" before "n10". */
int text_order(const void *a, const void *b);
int text_version_order(const void *a, const void *b);
void words_free(char **word); /* a list that ends with NULL, and its strings; accepts NULL */

/* "1.2 ms", "340 us": two or three digits */
const char *text_short_duration(uint64_t ns, char out[TEXT_MAX]);
/* "12,345,678" */
char *text_count(uint64_t n, char *out, size_t size);
/* Who took part in a run: "3 nodes and 40 helpers", "1 node"; "43 processes" where nobody has a name */
char *text_members(size_t nodes, size_t helpers, char *out, size_t size);

/* Removes "//", "/./" and "/../" from an absolute path. Symbolic links are not followed. */
void text_path_normalize(char *path);
/* The last part of a path; "" for NULL. */
const char *text_base_name(const char *path);

/* Bytes on one line, quoted, with C escapes; "..." behind the quote if they did not all fit into `size`. */
char *text_quote(const void *data, size_t length, char *out, size_t size);

/* A word of a shell command that is to be pasted, quoted if it has to be: names of nodes and files are anything. Control
 * characters become '?': who has such a name sees in the line what it is. */
void text_shell(const char *word, FILE *out);
char *text_shell_word(const char *word, char *out, size_t size); /* the same into `out`, cut to fit */

/* Names and words that come from programs, people or a run, as they are but for what steers a terminal or turns the direction of
 * a line: that is shown, as "\x1b" or "\u202e". */
void text_plain(const char *text, FILE *out);
/* The same in memory, to free(3), cut with "..." to `most` columns (0: not). */
char *text_visible(const char *text, size_t length, size_t most);
/* How many columns of a terminal well-formed UTF-8 takes: two for the wide characters of East Asia, none for those that combine. */
size_t text_columns(const char *text);

/* "SIGKILL", or "signal 34" of one that has no name */
char *text_signal(int signal, char *out, size_t size);
/* How a process ended, of a wait status: "ends with status 1", "is killed by signal 9", "ends, it is not known how" below 0. */
void text_end(int status, char *out, size_t size);

/* Offset, sixteen bytes in hex, the same as text; one line for each sixteen, each after `indent`. */
void text_hexdump(const void *data, size_t length, const char *indent, FILE *out);

/* Length of the well-formed UTF-8 sequence at p, 0 if there is none (RFC 3629: shortest form, no surrogates). */
size_t text_utf8(const unsigned char *p, size_t length);
/* The character that it stands for. */
uint32_t text_code(const unsigned char *p, size_t width);
/* Writes one character as up to four bytes, and returns their number. */
size_t text_code_put(void *out, uint32_t code);
/* Reads \uXXXX, a surrogate pair of those, or \UXXXXXXXX. Returns its length; 0 if it is no character, or U+0000. */
size_t text_code_unescape(const char *escape, uint32_t *code);

#endif
