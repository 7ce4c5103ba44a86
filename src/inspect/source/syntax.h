/* What DRD reads from source text without a parser. It relies on what C, Go, Rust, Java and Python have in common, and
 * on indentation. */
#ifndef DRD_SOURCE_SYNTAX_H
#define DRD_SOURCE_SYNTAX_H

#include "source/excerpt.h"

#define LINE_OPERANDS 12

/* A variable with its fields and indices, as an expression of values/expr.h. */
struct line_operand {
    char text[sizeof((struct excerpt_value *)0)->name];
    bool is_set; /* a plain variable that the line assigns to or takes the address of; it may hold garbage before */
};

/* Returns how many there are, in their order. A method's call counts as its receiver. */
size_t syntax_operands(const char *line, struct line_operand out[LINE_OPERANDS]);
/* Drops the last field or index, or a len() around it. False for a plain variable. */
bool syntax_operand_shorten(struct line_operand *operand);

/* Two lines that access the same memory. */
struct line_pair {
    const char *writer, *other;
    bool is_direct; /* Neither does so in a call, so `other` may have another name for that memory. */
};

/* The variable that the writer changes and the other line uses, as the writer has it. False if the texts leave that
 * open. */
bool syntax_shared_variable(const struct line_pair *pair, struct line_operand *out);

/* Whether the line begins with `if`, after any "} else". Its start is then passed once before each run of its body. */
bool syntax_is_condition(const char *line);
bool syntax_is_loop(const char *line);
bool syntax_is_iteration(const char *line); /* a loop with a counter, or over a collection */

/* Chooses the lines of a file's text that explain the excerpt's place, and fills in `line` and `lines`. */
void syntax_lines_choose(struct excerpt *x, const char *text);
bool syntax_is_c_file(const char *path); /* or C++ */

#endif
