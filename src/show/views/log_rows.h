/* The rows of `drd log`, and how repeats fold.
 *
 * Landmarks, such as elections and faults, divide a run into periods. In one period, equal rows become the first of
 * them, with a count. If many rows differ only in their numbers, the first and the last stay. */
#ifndef DRD_VIEWS_LOG_ROWS_H
#define DRD_VIEWS_LOG_ROWS_H

#include <stdio.h>

#include "util/map.h"

struct log_style {
    int width; /* of the column of names */
    bool color;
    bool is_narrow; /* Rows are wrapped, so the first columns take little room. */
};

/* Prints the name and the time, which is in ns since the run began. */
void log_row_begin(const struct log_style *style, const char *name, uint64_t time, FILE *out);

struct log_row {
    char *name; /* NULL: `text` is whole lines */
    char *text;
    uint64_t time;
    uint64_t shape; /* equal for rows that differ only in their numbers; 0: the row never folds */
    size_t preface; /* Rows are equal if their texts are equal after this many bytes, which describe a timer. */
    bool is_landmark;
    bool is_step;  /* It may join the row of another step in its event. */
    bool is_state; /* A repeat shows the same state again, so it is not counted. */

    uint64_t repeats, until; /* the rows that it stands for, and the time of the last */
    bool stands_for_others;  /* They had other numbers. */
};

struct log_rows {
    struct log_style style;
    struct log_row *row; /* of the present period */
    size_t count, capacity;
    struct map shapes;
    uint64_t printed;
};

void log_rows_add(struct log_rows *all, struct log_row row); /* takes its name and text */
void log_rows_finish(struct log_rows *all);

#endif
