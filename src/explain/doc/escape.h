/* Writes the text of recorded programs so that it stays text in each format. */
#ifndef DRD_DOC_ESCAPE_H
#define DRD_DOC_ESCAPE_H

#include <stdio.h>

/* escape.c. Bytes that the format cannot hold are replaced, never passed on. */
void escape_xml(const char *text, FILE *out);        /* content and attributes */
void escape_markdown(const char *text, FILE *out);   /* running text: no mark-up, no HTML, no line break */
void escape_code(const char *text, FILE *out);       /* `text`, as a span of code that holds */
void escape_block(const char *text, FILE *out);      /* lines, as a block of code */
void escape_annotation(const char *text, FILE *out); /* the message */
void escape_property(const char *text, FILE *out);   /* title=... of an annotation */
void escape_terminal(const char *text, FILE *out);   /* no control characters */

/* escape_html.c. What could steer a reader's eye or terminal (control characters, bidirectional overrides, bytes that
 * are no UTF-8) becomes visible: \x1b, \u202e. */
void html_clean(const char *text, char *out, size_t size);
void html_put(FILE *out, const char *text); /* cleaned and escaped, for text and quoted attributes */
void html_printf(FILE *out, const char *format, ...)
    __attribute__((format(printf, 2, 3))); /* the same of what is printed */
/* `open` and `close` are markup, and are written as they are. */
void html_put_between(FILE *out, const char *open, const char *text, const char *close);

#endif
