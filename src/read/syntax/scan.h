/* The one scanner of source text: only this file knows how each language writes comments and literals. Other code reads
 * a copy in which they are blank, so that a comment cannot change what DRD concludes. Any text is accepted. */
#ifndef DRD_SYNTAX_SCAN_H
#define DRD_SYNTAX_SCAN_H

#include <stdbool.h>
#include <stddef.h>

enum syntax_language {
    SYNTAX_COMMON, /* what C, Go, Rust and Java share, for a line whose file is not known */
    SYNTAX_C,      /* and C++ */
    SYNTAX_GO,
    SYNTAX_RUST,
    SYNTAX_JAVA,
    SYNTAX_JAVASCRIPT,
    SYNTAX_PYTHON, /* and other languages whose comments begin with '#' */
};

enum syntax_language syntax_language_of(const char *path);

enum syntax_kind { SYNTAX_BLANK, SYNTAX_COMMENT, SYNTAX_WORD, SYNTAX_NUMBER, SYNTAX_QUOTED, SYNTAX_SIGN };

struct syntax_token {
    enum syntax_kind kind;
    size_t length;   /* 0 only at the end of the text. A sign is one character. */
    size_t from, to; /* of SYNTAX_QUOTED: the offsets of its content */
};

struct syntax_token syntax_token_at(enum syntax_language language, const char *at);

/* These overwrite with blanks, so offsets and line numbers stay valid. They return `text`. */
char *syntax_blank_comments(enum syntax_language language, char *text);
char *syntax_blank_prose(enum syntax_language language, char *text); /* the content of literals too */

bool syntax_is_quoted(enum syntax_language language, const char *text, const char *at);

/* ---- for text whose prose is blank ---- */

/* The offset of the bracket that closes the one at `opening`, or of the text's end. */
size_t syntax_closing(const char *code, size_t opening);
size_t syntax_word_length(const char *code);
const char *syntax_word_before(const char *code, const char *end); /* the start of the word that ends at `end` */
/* Whether the text has the word, and not as a part of an identifier. */
bool syntax_has_word(const char *code, size_t size, const char *word, size_t length);

#endif
