/* The first screen of `drd diff`: where two runs diverge, what each run did next, and their logs at the end.
 *
 *     The runs diverge at 0.48 s, when n2 asks n0 for its vote in term 3.
 *
 *                 A: good.drd (passed)     B: bad.drd (failed)
 *     > 0.48 s    n0 refuses its vote      n0 votes for n2 in term 3
 *                                          ^ T04, raft.go:121
 *
 *       log index 1  2  3-4                1  2-5  6-7
 *       n0 n1 n2  1  2  6                  1  1    3
 */
#ifndef DRD_REPORT_DIFF_SCREEN_H
#define DRD_REPORT_DIFF_SCREEN_H

#include "diff/diff.h"
#include "explain/explain.h"

#define DIFF_SCREEN_COLUMNS 80
#define DIFF_SCREEN_GAP 2 /* between two columns */

/* The facts that the screen needs of a run with a verdict: indexes into diff_run.sought. */
enum { DIFF_SOUGHT_CAUSE, DIFF_SOUGHT_VIOLATION };

/* Fills in the facts to seek, for diff_run_read. */
void diff_screen_seek(const struct verdict *v, struct diff_sought sought[DIFF_SOUGHT]);
/* The runs must differ. A verdict is NULL if its run was not checked. Returns the number of lines. */
size_t diff_screen_print(const struct diff_view *view, const struct verdict *const verdict[2], FILE *out);

/* ---- diff_screen_logs.c ---- */

#define TERM_TABLE_ROWS 5
#define TERM_TABLE_TEXT 40

/* The terms in the logs of both runs. Row 0 has the indexes, and each other row has nodes whose logs are equal. */
struct term_table {
    struct term_row {
        char nodes[RAFT_NODE_NAME];
        char terms[2][TERM_TABLE_TEXT];
    } row[1 + TERM_TABLE_ROWS];
    size_t rows; /* 0: no log was seen */
    size_t omitted_nodes;
    bool has_unknown; /* A cell is "?". */
};

/* `index` is the one to show, or 0 for the first at which the logs differ. Each side gets `columns` at most. */
void term_table_make(struct term_table *t, const struct diff *d, uint64_t index, size_t columns);

#endif
