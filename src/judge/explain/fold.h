/* Breaks text into rows. */
#ifndef DRD_EXPLAIN_FOLD_H
#define DRD_EXPLAIN_FOLD_H

#include <stddef.h>
#include <stdio.h>

/* Returns how many bytes of `text` go on a row of `columns`, at least one character. The row ends between words, unless
 * one word is longer than the row. The text must be valid UTF-8 without control characters. */
size_t fold_row(const char *text, size_t columns);

/* The width for a verdict_style on standard output. */
size_t verdict_width(void);
/* Prints text without a label, which may hold any character. `width` 0: as one line. */
void fold_sentence(const char *text, size_t width, FILE *out);

#endif
