/* Shows a type of Rust to layout_read as a plain struct of numbers, texts and lists. Private to this folder. */
#ifndef DRD_GUESS_RUST_FIELDS_H
#define DRD_GUESS_RUST_FIELDS_H

#include "probe/layout.h"

/* A field of the plain struct. */
struct rust_leaf {
    char plain[LAYOUT_PATH]; /* its path there */
    char real[LAYOUT_PATH];  /* the expression that reads it */
    char owner[LAYOUT_PATH]; /* the lock or atomic that it is in, as `owns` names it; else "" */
    struct type *type;       /* without its wrappers */
};

struct rust_fields {
    struct type *plain;
    struct rust_leaf *leaf;
    size_t leaves;
    const char *crate;
    struct map *units;
};

/* Whether the type or one inside it has names for a term, and for a vote or a commit index. */
bool rust_type_is_promising(struct type *t);
/* `units` keeps what was read of the program's units; free it with map_free. */
void rust_fields_read(struct rust_fields *f, struct type *t, struct map *units);
void rust_fields_fini(struct rust_fields *f);
/* Gives a layout of the plain struct the real expressions. */
void rust_layout_restore(const struct rust_fields *f, struct layout *l);
const struct rust_leaf *rust_leaf_find(const struct rust_fields *f, const struct layout_field *restored);

enum rust_role { RUST_NO_ROLE, RUST_FOLLOWER, RUST_CANDIDATE, RUST_LEADER };
/* The role that the name of a variant or of a type suggests. */
enum rust_role rust_role_of(const char *name);

#endif
