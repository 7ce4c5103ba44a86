/* Rows under headings, as wide as what stands in them: of `drd sql` and `drd ls`.
 *
 * The first TEXT_TABLE_LOOKED_AT rows say how wide a column is; those behind them are printed as they come, so that a
 * table of any length takes little memory. Text is shown, never sent to the terminal as it is (text_visible). */
#ifndef DRD_VIEWS_TEXT_TABLE_H
#define DRD_VIEWS_TEXT_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#define TEXT_TABLE_LOOKED_AT 1000

struct text_table;

/* `columns`: at least 1. `most`: characters of a cell that are printed, 0: all. */
struct text_table *text_table_create(size_t columns, size_t most, bool color, FILE *out);
/* Makes the table fit `width` columns; 0: any. A long cell wraps, and the rest of its row continues on the next line.
 */
void text_table_fit(struct text_table *t, size_t width);
/* The next cell, from left to right, the headings first. `is_number`: it stands to the right. */
void text_table_put(struct text_table *t, const char *text, bool is_number);
void text_table_put_bytes(struct text_table *t, const char *text, size_t length, bool is_number);
/* Print what is left, and let go of it. How many rows there were below the headings. */
size_t text_table_finish(struct text_table *t);

#endif
