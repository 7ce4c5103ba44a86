/* Breaks text into rows. */
#ifndef DRD_DOC_FOLD_H
#define DRD_DOC_FOLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#define DOC_HEADING 11    /* columns before the text of a section */
#define FOLD_LOG_WIDTH 80 /* if no terminal gives a width */

/* Returns how many bytes of `text` go on a row of `columns`, at least one character. The row ends between words, unless
 * one word is longer than the row. The text must be valid UTF-8 without control characters. */
size_t fold_row(const char *text, size_t columns);

/* The width for text on standard output: that of the terminal, or COLUMNS. 0: lines stay whole. */
size_t verdict_width(void);
/* The same for a summary, which people also read in a CI log. It is never 0. */
size_t fold_summary_width(void);
/* The same for a table, which even the narrowest terminal must not break. */
size_t fold_table_width(void);
/* Opens a stream that writes complete lines to `out`. A long line continues under its last cell, unless that is a drd
 * command. Closing the stream leaves `out` open. */
FILE *fold_open(FILE *out, size_t width);
/* Prints text without a label, which may hold any character. `width` 0: as one line. */
void fold_sentence(const char *text, size_t width, FILE *out);
__attribute__((format(printf, 3, 4))) void fold_printf(FILE *out, size_t width, const char *format, ...);

/* Wraps lines that begin with a label, or with as many blanks. A long line continues after the label, or with
 * `has_cells` under its last cell. */
void fold_lines(const char *text, size_t width, bool has_cells, FILE *out);
/* The same for the screens of drd catch and drd diff, whose labels decide how a line wraps. */
void verdict_fold(const char *text, size_t width, FILE *out);

#endif
