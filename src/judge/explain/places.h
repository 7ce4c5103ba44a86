/* The source lines and values of the places that a verdict names. */
#ifndef DRD_EXPLAIN_PLACES_H
#define DRD_EXPLAIN_PLACES_H

#include <stdio.h>

#include "source/excerpt.h"

struct conclusion_run;
struct verdict;
struct verdict_style;

/* Gives the cause and the waiters their excerpts; the account has asked for its own. With `may_read` it reads those
 * that the run lacks from the source files and from replays. */
void places_conclude(struct verdict *v, const struct conclusion_run *run, bool may_read);

/* Prints source lines with their values. `marked` is the line that gets an arrow, or 0. `gutter` is the column of the
 * code. */
void place_print_lines(const struct excerpt_line *lines, size_t count, unsigned marked, size_t gutter,
                       const struct verdict_style *style, FILE *out);
/* Prints no lines for NULL, if the source was not found, or if the first screen has them. */
void place_print_excerpt(const struct excerpt *x, const struct verdict_style *style, FILE *out);
/* A warning, if some lines come from a checkout that may be another version. */
void places_print_note(const struct verdict *v, const struct verdict_style *style, FILE *out);

#endif
