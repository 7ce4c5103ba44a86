/* Expressions of probes, in the syntax that C, Go and Rust share. They can only read: there is no assignment, and no
 * call into the program. `A | B` is A, or B if the program lacks a name in A. */
#ifndef DRD_VALUES_EXPR_H
#define DRD_VALUES_EXPR_H

#include "util/error.h"
#include "values/value.h"

struct expr;

/* Where names come from. `find` returns false with the reader's problem set. */
struct expr_scope {
    bool (*find)(void *context, struct reader *r, const char *name, struct value *out);
    void *context;
    /* Takes the place of `find` for the names that expr_names_bind has bound. May be NULL. */
    bool (*find_bound)(void *context, struct reader *r, const void *symbol, struct value *out);
};

/* Parses one expression and moves *text past it and the blanks after it. */
struct expr *expr_parse(const char **text, struct drd_error *e);
void expr_free(struct expr *x); /* accepts NULL */
typedef const void *(*expr_symbol_fn)(void *context, const char *name);
/* Gives each name its symbol, so that no evaluation has to compare texts. Accepts NULL. */
void expr_names_bind(struct expr *x, expr_symbol_fn symbol_of, void *context);
/* If *text begins with this word, moves past it. */
bool expr_word(const char **text, const char *word);
size_t expr_name_length(const char *text);
char *expr_name_take(const char **text); /* moves past the name, and returns a copy to be freed */

bool expr_eval(const struct expr *x, struct reader *r, const struct expr_scope *scope, struct value *out);
/* The value of the program that an expression passes on: the X of `X + 1`, `!X`, `len(X)` or `X == 3 && ...`. */
bool expr_origin(const struct expr *x, struct reader *r, const struct expr_scope *scope, struct value *out);
bool expr_number(const struct expr *x, struct reader *r, const struct expr_scope *scope, uint64_t *number);
/* A pointer is true if it is not nil, but a pointer to a truth value is followed. */
bool expr_truth(const struct expr *x, struct reader *r, const struct expr_scope *scope, bool *holds);
/* Whether `left == x` holds. An enum also equals its number, and its name as a string. */
bool expr_equals(struct value left, const struct expr *x, struct reader *r, const struct expr_scope *scope,
                 bool *holds);

#endif
