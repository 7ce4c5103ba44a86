/* What image.c shares with the readers of containers. */
#ifndef DRD_STATES_WALK_H
#define DRD_STATES_WALK_H

#include "states/image.h"

struct walk {
    struct reader *reader;
    const struct image_files *files; /* may be NULL */
    struct image *image;
    struct map seen;       /* items that pointers lead to, by address and type */
    struct map readers;    /* by type: its struct container, or the walk itself if it has none */
    struct map tree_nodes; /* that are elements of a tree that was read */
    struct pending_item *pending;
    size_t pendings;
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
void item_list_add(struct item_list *list, struct label label, struct item item);
/* Moves the list into the image. A table is sorted. */
struct item item_list_finish(struct walk *w, struct item_list *list, enum item_shape shape, uint64_t address);

/* containers.c: types whose content counts, and not their layout. */
struct container {
    const char *name;
    bool (*read)(struct walk *w, struct value v, struct item *out); /* false: another type of the same name */
};
const struct container *container_find(const struct type *t); /* NULL: an ordinary type */

/* bolt.c */
bool bolt_walk(struct walk *w, struct value db, struct item *out);

/* trees.c */
bool tree_is_node(const struct type *t);
bool tree_walk(struct walk *w, struct value node, struct item *out);

/* sqlite.c */
bool sqlite_walk(struct walk *w, struct value db, struct item *out);

#endif
