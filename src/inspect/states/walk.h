/* What image.c shares with the readers of containers. */
#ifndef DRD_STATES_WALK_H
#define DRD_STATES_WALK_H

#include "states/image.h"

/* What trees.c notes during a walk. */
struct forest {
    struct map elements; /* by address: the nodes of the trees that were read */
    struct map sentinels;
    struct tree_node *node;
    size_t nodes;
};

struct walk {
    struct reader *reader;
    const struct image_files *files; /* may be NULL */
    struct image *image;
    struct map seen;    /* items that pointers lead to, by address and type */
    struct map readers; /* by type: its struct container, or the walk itself if it has none */
    struct forest forest;
    struct map *plain_nodes; /* by address: nodes that only look like those of a tree; NULL: all nodes */
    struct pending_item *pending;
    size_t pendings;
    unsigned depth, depth_most; /* in pointers; without a limit, the second is 0 */
    bool is_too_large;
};

/* The children of a table or a sequence, while they are collected. */
struct item_list {
    struct item *item;
    size_t count;
};

/* Pointers are followed later, so the depth of the recursion is bounded by the types. */
struct item walk_value(struct walk *w, struct value v);
struct item walk_pointer(struct walk *w, struct value target, uint64_t address);
struct item walk_bytes(struct walk *w, uint64_t address, uint64_t length);
struct label walk_key(struct walk *w, struct value key);
/* False once the image is too large. The memory may hold anything, so every loop must end then. */
bool walk_goes_on(struct walk *w);
bool walk_has_room(struct walk *w, uint64_t count, uint64_t size);
/* Counts values that a guess leaves out of the image. */
void walk_skip_count(struct walk *w, const struct type *t, enum image_part part, uint64_t count);
/* A struct, with the fields that `is_kept` accepts. */
struct item walk_fields(struct walk *w, struct value v,
                        bool (*is_kept)(const struct type *t, const struct type_field *f));
void item_list_add(struct item_list *list, struct label label, struct item item);
/* Moves the list into the image. A table is sorted. */
struct item item_list_finish(struct walk *w, struct item_list *list, enum item_shape shape, uint64_t address);

/* type_names.c */
struct type_name {
    char package[GO_NAME]; /* Go's import path, or Rust's crate; "" in other languages */
    const char *name;      /* without the package */
    bool is_go;
};
void type_name_read(const struct type *t, struct type_name *out);

/* containers.c: types whose content counts and whose layout does not, and types that are skipped. */
struct container {
    const char *packages;                                           /* separated by spaces */
    const char *names;                                              /* the same; NULL: all types of these packages */
    bool (*read)(struct walk *w, struct value v, struct item *out); /* NULL: it is skipped; false: another layout */
    bool is_guess; /* It is skipped, although a program could keep data in it. */
};
const struct container *container_find(const struct type *t); /* NULL: an ordinary type */

/* bolt.c */
bool bolt_walk(struct walk *w, struct value db, struct item *out);

/* trees.c */
bool tree_is_node(const struct type *t);
bool tree_walk(struct walk *w, struct value node, struct item *out);
/* After a walk: whether the trees had every node that their links reach. Adds those that did not to `plain_nodes`. */
bool forest_settle(struct walk *w);
void forest_fini(struct forest *f);

/* sqlite.c */
bool sqlite_walk(struct walk *w, struct value db, struct item *out);

#endif
