/* The package-level variables of a stopped Go process, from its DWARF, and copies of their values. */
#ifndef DRD_ORDER_GO_GLOBALS_H
#define DRD_ORDER_GO_GLOBALS_H

#include "program/owner.h"
#include "util/buffer.h"

struct go_global {
    const char *name; /* with its import path */
    uint64_t address;
    struct type *type;
    enum code_owner owner;
};

struct go_globals {
    struct go_global *global; /* all but those of Go's scheduler, allocator and test runner */
    size_t count;
    uint64_t bias;
    uint64_t environment; /* the address of the slice that os.Setenv changes, or 0 */

    struct program *program; /* private */
    struct tracer_object *file;
};

/* The list is empty if the program has no DWARF. `path` is borrowed. */
void go_globals_open(struct go_globals *all, const char *path, uint64_t bias);
void go_globals_close(struct go_globals *all); /* accepts all zeros */

/* A value is the memory that printing it reads, also through pointers, slices and maps. Writing that memory back
 * restores the value, provided that no garbage was collected meanwhile. */
struct go_copy {
    char *text;
    struct buffer pieces; /* each is an address, a size and so many bytes */
};

void go_copy_take(const struct go_globals *all, size_t index, int memory, struct go_copy *out);
bool go_copy_differs(const struct go_copy *c, int memory);
void go_copy_restore(const struct go_copy *c, int memory);
void go_copy_fini(struct go_copy *c);

#endif
