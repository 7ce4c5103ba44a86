/* The functions of a Rust program that were compiled with its project, and not with one of its libraries. */
#ifndef DRD_VALUES_RUST_FUNCTIONS_H
#define DRD_VALUES_RUST_FUNCTIONS_H

#include "values/resolve.h"

#define RUST_PARAMETERS 8

struct rust_function {
    const struct debug_object *object;
    Dwarf_Die die;
    const char *name;
    bool is_own; /* Otherwise it is an instance of a library's generic function. */
};

void rust_functions_each(struct program *p, void (*see)(void *context, const struct rust_function *f), void *context);

struct rust_parameter {
    const void *address; /* of its DIE */
    struct type *type;
    bool is_in_frame; /* Optimized code keeps few parameters there. */
};
/* Returns how many there are; further ones are left out. */
size_t rust_parameters(struct program *p, const struct rust_function *f, struct rust_parameter out[RUST_PARAMETERS]);

#endif
