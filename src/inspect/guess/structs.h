/* The structs of a Go program that may be the state of a Raft node. Private to this folder. */
#ifndef DRD_GUESS_STRUCTS_H
#define DRD_GUESS_STRUCTS_H

#include "probe/layout.h"
#include "values/resolve.h"

#define NODE_STRUCTS_MOST 6

struct node_struct {
    struct layout layout;
    unsigned score;
    const char *name; /* without its package */
    char package[GO_NAME];
    struct sites methods; /* The variable `n` is the receiver. */
    struct sites births;  /* The variable `n` is the new struct. */
};

/* The best first. They last while the program is open. */
struct node_structs {
    struct node_struct *one[NODE_STRUCTS_MOST];
    size_t count;
};

/* These do not replay. The structs of dependencies count only if the project has none, and not with `is_implicit`. */
bool node_struct_exists(struct program *p, bool is_implicit, char package[GO_NAME], char name[GO_NAME]);
void node_structs_find(struct program *p, bool is_implicit, struct node_structs *out);
void node_structs_fini(struct node_structs *s);

#endif
