/* Which statement shows that a changed line ran. A line with code shows that itself. A line without code counts with
 * the statement that it continues. A deleted line counts with the next statement of its block, or else with the
 * previous one. */
#ifndef DRD_CHANGES_STATEMENTS_H
#define DRD_CHANGES_STATEMENTS_H

#include "changes/line_table.h"

struct changed_statement {
    const struct declaration *function;
    unsigned line;         /* at the bad commit; for a deleted line, the line after the gap */
    unsigned deleted_line; /* at the good commit; 0: the line was not deleted */
    unsigned code_line;    /* has rows in the table */
};

/* Visits the changed lines that are in a function, and sets `has_code` of their hunks. */
void changed_statements_visit(const struct file_table *t,
                              void (*visit)(void *context, const struct changed_statement *s), void *context);

#endif
