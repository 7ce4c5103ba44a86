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
    char crate[LAYOUT_NAME];
};

/* Whether the type or one inside it has a field whose name suggests a term. This is much quicker than the rest. */
bool rust_type_is_promising(struct type *t);
void rust_fields_read(struct rust_fields *f, struct type *t);
void rust_fields_fini(struct rust_fields *f);
/* Gives a layout of the plain struct the real expressions. */
void rust_layout_restore(const struct rust_fields *f, struct layout *l);
const struct rust_leaf *rust_leaf_find(const struct rust_fields *f, const struct layout_field *restored);

enum rust_role { RUST_NO_ROLE, RUST_FOLLOWER, RUST_CANDIDATE, RUST_LEADER };
/* The role that the name of a variant or of a type suggests. */
enum rust_role rust_role_of(const char *name);

#endif
