/* The first screen of `drd diff`: the outcomes, how the runs were made, and then the first step of twins that differs,
 * or the stories of other runs. */
#ifndef DRD_VIEWS_DIFF_SCREEN_H
#define DRD_VIEWS_DIFF_SCREEN_H

#include "report/comparison.h"
#include "views/diff_bisect.h"
#include "views/step_view.h"

#define DIFF_SCREEN_COLUMNS 80
#define DIFF_SCREEN_GAP 2 /* between two columns */

struct diff_screen {
    const struct comparison *comparison;
    const struct diff_view *view;
    struct step_view steps[2];
    bool color;
};

void diff_screen_print(const struct diff_screen *s); /* and the sections after it */
void diff_screen_print_ends(const struct diff_screen *s, FILE *out);
struct bisection diff_screen_bisection(const struct diff_screen *s); /* empty unless a commit may explain the twins */

/* diff_json.c: the next value of `j`. */
void diff_screen_json(const struct diff_screen *s, struct json_writer *j);

/* ---- diff_story.c ---- */

/* Prints the leaders, faults and logs of both runs side by side, in about this many rows. */
void diff_story_print(const struct diff_screen *s, size_t rows, FILE *out);

/* ---- diff_terms.c ---- */

#define TERM_TABLE_ROWS 5
#define TERM_TABLE_TEXT 40

/* The terms in the logs of both runs. Row 0 has the indexes, and each other row has nodes whose logs are equal. */
struct term_table {
    struct term_row {
        char nodes[2][RAFT_NODE_NAME];
        char terms[2][TERM_TABLE_TEXT];
    } row[1 + TERM_TABLE_ROWS];
    size_t rows; /* 0: no log was seen */
    size_t omitted_nodes, name_columns;
    bool has_inferred; /* A cell begins with "~". */
    bool has_unknown;  /* A cell is "?". */
};

/* `is_shown` selects each run's nodes. `index` is the one to show, or 0 for the first at which the logs differ. Each
 * side gets `columns` at most. */
void term_table_make(struct term_table *t, const struct diff *d, bool *const is_shown[2], uint64_t index,
                     size_t columns);

#endif
