/* Breaks text into rows. */
#ifndef DRD_EXPLAIN_FOLD_H
#define DRD_EXPLAIN_FOLD_H

#include <stddef.h>
#include <stdio.h>

/* Returns how many bytes of `text` go on a row of `columns`, at least one character. The row ends between words, unless
 * one word is longer than the row. The text must be valid UTF-8 without control characters. */
size_t fold_row(const char *text, size_t columns);

/* The width for text on standard output: that of the terminal, or COLUMNS. 0: lines stay whole. */
size_t verdict_width(void);
/* The same for a summary, which people also read in a CI log. It is never 0. */
size_t fold_summary_width(void);
/* Opens a stream that writes complete lines to `out`. A long line continues under its last cell, unless that is a drd
 * command. Closing the stream leaves `out` open. */
FILE *fold_open(FILE *out, size_t width);
/* Prints text without a label, which may hold any character. `width` 0: as one line. */
void fold_sentence(const char *text, size_t width, FILE *out);

#endif
