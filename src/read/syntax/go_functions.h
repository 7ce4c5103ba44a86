/* The functions of a Go file, and the closures that have a name. */
#ifndef DRD_SYNTAX_GO_FUNCTIONS_H
#define DRD_SYNTAX_GO_FUNCTIONS_H

#include <stdbool.h>
#include <stddef.h>

struct go_definition {
    const char *name; /* in the code; not terminated */
    size_t length;
    size_t start, end; /* offsets of the braces of its body */
    size_t outer_end;  /* where the outermost function around it ends */
    size_t scope_end;  /* of a closure: where the block around it ends */
    bool is_closure, is_method;
};

/* Moves to the function that begins next. Start with all zeros. `code` is from syntax_blank_prose. */
bool go_definition_next(const char *code, struct go_definition *d);

#endif
