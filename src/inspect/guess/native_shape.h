/* A shape is one way in which a program in C or C++ may keep its node: a struct, or global variables. Types and names
 * suggest it. It consists of expressions, so it outlasts the open program. Private to this folder. */
#ifndef DRD_GUESS_NATIVE_SHAPE_H
#define DRD_GUESS_NATIVE_SHAPE_H

#include "meaning/learn.h"
#include "probe/layout.h"
#include "guess/native_catalog.h"
#include "probe/probe.h"

#define SHAPES_MOST 5
#define ENTRY_MEMBERS 12
#define UNNAMED_LOG_COST 25 /* more than any name costs */
#define ENTRY_NAME "e"

/* A member of an entry that may be a part of its command. */
struct entry_member {
    char text[2 * LAYOUT_PATH]; /* an expression */
    bool is_named;              /* Its name, or the name of its struct, suggests a command. */
    bool is_bytes;
    bool has_own_name; /* The first of those names does. */
};

struct entry_shape {
    char term[LAYOUT_PATH], index[LAYOUT_PATH]; /* paths inside the entry; `index` may be "" */
    struct entry_member member[ENTRY_MEMBERS];
    size_t members;
    char undescribed[LAYOUT_PATH]; /* the path of a member whose class is only declared; may be "" */
    const char *debug_option;      /* with which the compiler describes that class */
};

enum list_kind {
    LIST_NONE,
    LIST_ARRAY, /* or a pointer: another field says how much of it is used */
    LIST_SIZED, /* a vector or a deque */
    LIST_MAP,
    LIST_OTHER, /* Its entries have a known type, but no expression reads them. */
};

/* A constant of an enum. */
struct role_name {
    char text[LEARNED_VALUE]; /* "": there is none */
    int64_t value;
};

/* A value that the node reaches. */
struct leaf {
    char path[LAYOUT_PATH];
    char interface[LAYOUT_PATH], class[LAYOUT_PATH]; /* The path is valid if that pointer has this class; may be "". */
    struct role_name leader, candidate;
    bool is_outside; /* It is in a global variable beside the node's struct. */
    int depth;       /* of its struct in the node */
    enum list_kind list;
    uint64_t capacity;         /* of an array; 0: not known */
    struct entry_shape *entry; /* of a list */
};

/* A function that gets or returns the node. */
struct entrance {
    char function[LAYOUT_PATH];
    char node[LAYOUT_PATH]; /* an expression */
    bool is_after;
    bool is_end; /* Its name says that it destroys the node. */
};

struct shape {
    char name[LAYOUT_PATH]; /* of the struct or the global variable; "" for loose variables */
    char package[LAYOUT_PATH];
    bool is_global;
    unsigned score;
    struct layout layout;
    struct types plain;              /* The layout has these types, one for each leaf. */
    struct map leaves;               /* by plain type */
    struct entry_shape likely_entry; /* for a log that no type leads to; may be all zeros */
    struct entrance *entrance;
    size_t entrances;
};

struct shapes {
    struct shape *one[SHAPES_MOST]; /* the best first */
    size_t count;
};

/* native_shapes.c. Does not replay. `wanted`, which may be NULL, gets the processes whose programs have a shape. */
bool shapes_find(struct shapes *out, const struct probe_request *r, bool *wanted);
void shapes_fini(struct shapes *s);

/* native_fields.c. Fills the layout and the score. Without `root`, the fields are all global variables. */
void shape_fields_read(struct shape *s, struct catalog *c, struct type *root);
bool type_reaches_state(struct catalog *c, struct type *t);
const struct leaf *shape_leaf(const struct shape *s, const struct layout_field *f);

/* native_entry.c. False if the elements have no term. */
bool entry_shape_read(struct entry_shape *out, struct catalog *c, struct type *element);
/* The integer, enum or truth value that a type is, or that a library's type such as std::atomic wraps; else NULL. */
struct type *native_number(struct catalog *c, struct type *t);
/* The expression that reads a text: a char pointer may be NULL. To be freed. NULL if the type is no text. */
char *native_text(struct type *t, const char *path);

/* native_entrances.c. Also chooses the package. */
void shape_entrances_find(struct shape *s, struct catalog *c, const struct catalog_item *root);

#endif
