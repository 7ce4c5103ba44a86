/* The structs and global variables that a project in C or C++ declares itself. Private to this folder. */
#ifndef DRD_GUESS_NATIVE_CATALOG_H
#define DRD_GUESS_NATIVE_CATALOG_H

#include "probe/layout.h"
#include "values/resolve.h"

struct catalog_item {
    const char *name; /* An anonymous struct has the name of its typedef. */
    struct type *type;
    Dwarf_CU *unit;
};

/* It lasts while the program is open. */
struct catalog {
    struct program *program;
    struct catalog_item *structure, *global;
    size_t structures, globals;
    struct map seen;        /* Each unit describes a struct again. */
    struct map definitions; /* by name */
    struct map owners;      /* by the name of a source file */
    struct map reaches;     /* for native_fields.c */
};

/* False: no names in the program suggest a Raft, and the catalog needs no catalog_fini. */
bool catalog_read(struct catalog *c, struct program *p);
void catalog_fini(struct catalog *c);
/* The name of a file of -gsplit-dwarf that the program needs, and that cannot be read; NULL if there is none. */
const char *catalog_unread_dwo(struct program *p);
bool catalog_is_own(struct catalog *c, Dwarf_Die *die);
/* The definition of one of the project's structs; NULL for any other type. */
struct type *catalog_struct(struct catalog *c, struct type *t);
/* The same for a struct, or a pointer to one. */
struct type *catalog_target(struct catalog *c, struct type *t);
/* The pointer in a smart pointer that is not the standard library's: a template's pointer to its argument. NULL
 * for any other type. */
const struct type_field *smart_pointer_member(struct type *t);
/* A pointer to void, or to a struct that is defined nowhere. */
bool catalog_is_handle(struct catalog *c, struct type *t);
bool catalog_derives(struct catalog *c, struct type *derived, const struct type *base);
uint64_t catalog_key(struct type *t); /* equal for the copies of a struct in all units */

#endif
