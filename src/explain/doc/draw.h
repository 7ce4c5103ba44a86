/* Draws a document as text, as Markdown or as HTML. */
#ifndef DRD_DOC_DRAW_H
#define DRD_DOC_DRAW_H

#include <stdio.h>

#include "doc/doc.h"
#include "doc/fold.h"

/* A drawing beside the steps of CHAIN. */
struct doc_lanes {
    void *context;
    size_t heads; /* lines above the first step */
    size_t width; /* columns for the steps; their text is broken into lines */
    void (*head)(void *context, size_t line, FILE *out);
    void (*step)(void *context, size_t step, bool goes_on, FILE *out); /* goes_on: another line of the same step */
};

struct verdict_style {
    const char *strong, *bad, *good, *warn, *faint, *plain; /* escape sequences, or "" */
    size_t width;                                           /* of the terminal; 0: lines stay whole */
    const struct doc_lanes *lanes;                          /* may be NULL */
};

void doc_text(const struct doc *d, const struct verdict_style *style, FILE *out);
void doc_markdown(const struct doc *d, FILE *out);
/* Draws the section that begins at row `first` as a card. The page decides where it stands. */
void doc_html(const struct doc *d, size_t first, FILE *out);

/* draw_source.c: prints source lines with their values. `marked` is the line that gets an arrow, or 0. `gutter` is the
 * column of the code. */
void place_print_lines(const struct excerpt_line *lines, size_t count, unsigned marked, size_t gutter,
                       const struct verdict_style *style, FILE *out);
void place_print_excerpt(const struct doc_row *row, const struct verdict_style *style, FILE *out);

/* For the parts of an export or a page that are no sections. */
void markdown_prose(const char *text, FILE *out);
void html_prose(const char *text, FILE *out); /* as html_put; text in backticks becomes code */
void html_source_lines(const struct excerpt_line *lines, size_t count, unsigned marked, FILE *out);

#endif
