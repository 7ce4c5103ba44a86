/* Whether a name that a value had earlier still holds at a line. */
#ifndef DRD_GRAPH_NAMER_READING_H
#define DRD_GRAPH_NAMER_READING_H

#include "graph/namer_text.h"

/* One visit to a line. */
struct reading {
    struct namer *n;
    const struct graph *g;
    const struct code_line *line;
    char text[LINE_SIZE];
    uint32_t op;
    uint32_t frame; /* that ran the line */
    uint32_t now;   /* the operation, or the call of that frame in which it ran */
    bool has_text;
    bool is_lenient; /* Nothing that the line names was found, as in a `case`. So a field that was read earlier counts.
                      */
    bool has_result; /* The result of a call was named. */
    struct named_values found;
};

/* The operation's line in the function of the reading, or NULL. */
const struct code_line *reading_line_of(const struct reading *r, uint32_t op, bool *is_innermost);
bool op_is_on_line(const struct reading *r, uint32_t op);
bool op_is_under_line(const struct reading *r, uint32_t op); /* It ran for this visit, perhaps in a callee. */
bool slot_is_of_function(const struct reading *r, const struct slot *s); /* It was found from one of its variables. */
/* Whether the line sees the variable with which the path begins, and that variable still has the same value. */
bool slot_is_current(const struct reading *r, const struct slot *s);
/* Whether a line may have assigned to the variable since the operation. The line of a definition counts only if it ran
 * again. */
bool path_is_reassigned(const struct reading *r, const char *path, uint32_t since, bool is_definition);
/* Whether the compiler moved a load of the line above a store to the same address. */
bool op_is_premature(const struct reading *r, uint32_t load);
bool op_is_overwritten(const struct reading *r, uint32_t access);

#endif
