/* Where a suspended Rust future waits. The compiler turns an async function into an enum with one variant for each
 * `.await`, and DWARF gives that variant's line and the future that it awaits. */
#ifndef DRD_WAITS_FUTURES_H
#define DRD_WAITS_FUTURES_H

#include <elfutils/libdwfl.h>

#include "waits/waits.h"

#define FUTURE_FRAMES 32

/* A typed place in the process's memory. */
struct rust_value {
    Dwarf_Die type;
    uint64_t address;
};

struct future_stack {
    struct replay_frame frame[FUTURE_FRAMES]; /* outermost first */
    size_t frames;
    enum wait_kind kind;
    bool is_timed;
};

struct futures;
/* `memory` is the process's /proc/PID/mem. Both arguments are borrowed. */
struct futures *futures_create(Dwfl *dwfl, int memory);
void futures_destroy(struct futures *f);

/* False unless the value is, contains or points to a suspended async function. */
bool future_read(struct futures *f, struct rust_value value, struct future_stack *out);

/* The function that begins at this address. */
bool futures_function(struct futures *f, uint64_t address, Dwarf_Die *function);
/* The type of a variable, a member or a pointer's target. */
bool rust_type_of(Dwarf_Die *die, Dwarf_Die *type);
/* Moves to a field of a struct. */
bool rust_field(struct rust_value *value, const char *name);

#endif
