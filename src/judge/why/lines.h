/* Operations as lines of source. An inlined function counts as a call. */
#ifndef DRD_WHY_LINES_H
#define DRD_WHY_LINES_H

#include "why/why.h"

#define CALLS_DEPTH 96
#define LINE_OPS 96

/* The calls that are open at an operation, from the outermost on. */
struct calls {
    struct call_level {
        uint32_t op; /* the operation itself, or an OP_CALL */
        uint32_t frame;
        const struct code_line *line;
    } level[CALLS_DEPTH];
    size_t depth;
};

void calls_at(const struct graph *g, uint32_t op, struct calls *out);
size_t calls_shared(const struct calls *a, const struct calls *b); /* the number of calls that both are in */

uint64_t line_key(const struct code_line *line);
/* As code_lines_at, but a branch has the lines of its condition. */
size_t op_lines(const struct graph *g, uint32_t op, const struct code_line **lines);
/* The operation's line that is at this place, or NULL. `file` may lack directories. */
const struct code_line *op_line_at(const struct graph *g, uint32_t op, const char *file, unsigned number);
/* The same for its callers too. All is zero if none is there. */
struct call_level op_in_line(const struct graph *g, uint32_t op, const char *file, unsigned number);
/* The operations of one execution of a line, in order, up to `op`. */
size_t line_ops(const struct graph *g, uint32_t op, const struct code_line *line, uint32_t out[LINE_OPS]);
/* Whether the line has a statement, and not only a bracket or the head of the function. */
bool line_is_statement(const struct graph *g, uint32_t op, const struct code_line *line);
bool text_is_select(const char *text);       /* of Go, or one of its cases */
bool text_is_guarded_case(const char *text); /* "case a < b:", which Go has for a chain of conditions */
bool text_is_case(const char *text);         /* "case X:", without a statement or a comparison */

uint64_t op_task(const struct graph *g, uint32_t label); /* the thread or goroutine that ran it */
/* Whether one of the known operations is another execution of the same instruction. */
bool op_is_other_round(const struct graph *g, const struct op *o, const uint32_t *known, size_t count);
/* Whether it writes memory that outlives the call. */
bool op_changes_state(const struct graph *g, uint32_t op);
/* Whether the branch is the author's, and not a check that passed. */
bool op_decides(const struct why_graph *g, uint32_t op);
bool op_tests_flag(const struct op *o); /* It compares 0 or 1 with the constant 0. */
bool op_is_loop_condition(const struct graph *g, uint32_t op);
uint32_t op_last_before(const struct graph *g, uint64_t event); /* 0: there is none */

#endif
