/* The names of munit's tests. No single line tells them, so a row of the table cannot:
 *
 *     log/Append                           [ OK    ] [ 0.00001 / 0.00001 CPU ]
 *     log/Truncate
 *       n=3                                [ OK    ] [ 0.00001 / 0.00001 CPU ]
 *       n=5                                [ FAIL  ]
 *
 * The last test is called "log/Truncate n=5". A long name has no blank after it. What a test prints comes between its
 * name and its result, and a test that hangs leaves only its name. */
#ifndef DRD_RESULTS_MUNIT_LINES_H
#define DRD_RESULTS_MUNIT_LINES_H

#include "results/results.h"

struct munit_lines {
    bool is_open;    /* A munit program has begun, and has not printed its totals. */
    bool is_running; /* `test` has no result yet. */
    size_t column;   /* of the results; 0: not seen yet */
    char name[256];
    char test[256]; /* with its parameters */
};

/* The title is in `u`. LINE_ENDS may come without a LINE_BEGINS. A name above its parameters has a LINE_BEGINS, and
 * no LINE_ENDS. */
struct test_line munit_line_read(struct munit_lines *u, const char *line, const struct match_pairs *pairs,
                                 bool is_on_stdout);

#endif
