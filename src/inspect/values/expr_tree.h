/* A parsed expression. Only expr_parse.c and expr.c include this. */
#ifndef DRD_VALUES_EXPR_TREE_H
#define DRD_VALUES_EXPR_TREE_H

#include "values/expr.h"

enum op {
    OP_NUMBER,
    OP_NIL,
    OP_FLOAT,
    OP_STRING,
    OP_NAME,
    OP_FIELD,
    OP_INDEX,
    OP_SLICE,
    OP_NEGATE,
    OP_NOT,
    OP_DEREF,
    OP_ADDRESS,
    OP_LEN,
    OP_TYPE,
    OP_LOCKED,
    OP_AS,
    OP_JOIN,
    OP_CHOOSE,
    OP_EITHER,
    OP_OR,
    OP_AND,
    OP_EQUAL,
    OP_UNEQUAL,
    OP_AT_MOST,
    OP_AT_LEAST,
    OP_LESS,
    OP_MORE,
    OP_ADD,
    OP_SUBTRACT,
    OP_MULTIPLY,
    OP_DIVIDE,
    OP_REMAINDER,
    OP_MASK,
    OP_LEFT,
    OP_RIGHT,
    OP_MIN,
    OP_MAX,
};

struct expr {
    enum op op;
    uint64_t number;
    char *text;
    struct expr *operand[3];
    const void *symbol;       /* of OP_NAME, from expr_names_bind; else NULL */
    struct bound_field field; /* of OP_FIELD. Evaluation changes it, even in a constant expression. */
};

#endif
