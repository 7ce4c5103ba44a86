/* The types of a probed program, whether they come from DWARF or from Go's type descriptors. A type is made with its
 * name only. type_ready reads the rest, so that a large program costs only what an expression touches. */
#ifndef DRD_VALUES_TYPE_H
#define DRD_VALUES_TYPE_H

#include <elfutils/libdw.h>

#include "util/map.h"
#include "program/go_types.h"

enum type_kind {
    TYPE_OPAQUE,
    TYPE_BOOL,
    TYPE_INT,
    TYPE_UINT,
    TYPE_FLOAT,
    TYPE_POINTER, /* smart pointers too */
    TYPE_STRUCT,
    TYPE_ARRAY,
    TYPE_SEQUENCE, /* a pointer and a length: string, slice, vector */
    TYPE_INTERFACE,
    TYPE_MAP,
    TYPE_VARIANT, /* an enum of Rust: its fields are the variants */
};

enum map_layout { MAP_OF_GO, MAP_HASHBROWN, MAP_BTREE, MAP_RED_BLACK, MAP_LINKED, MAP_RING };

struct type_field {
    char *name;
    uint64_t offset;   /* of a variant: its discriminant; of an enumerator: its value */
    struct type *type; /* NULL for an enumerator */
    unsigned bit, bits;
    unsigned virtual_at; /* of a virtual base class: its offset is this many bytes before the vtable; else 0 */
    bool is_embedded;    /* Its fields are the outer type's too. Of a variant: it has all other discriminants. */
};

struct type {
    enum type_kind kind;
    char *name;
    uint64_t size;
    struct type *element, *key;
    struct type *storage; /* of a map: the struct in which it keeps its entries, once that is known */
    struct type_field *field;
    size_t fields;
    uint64_t count;        /* of an array; of a variant: the size of the discriminant */
    uint64_t data_at;      /* offset of the pointer, or of the discriminant */
    uint64_t length_at;    /* of a sequence: offset of its length; of a pointer: what to add to it */
    bool has_end;          /* the sequence has an end pointer instead of a length */
    bool has_header;       /* the sequence is one pointer, and its length is in a header before the elements */
    bool is_char;          /* text made of it ends at a zero */
    bool is_declared;      /* a struct whose fields another compilation unit may have: see type_defined */
    bool lacks_definition; /* type_defined did not find its fields, or those of a base class */
    bool has_methods;      /* of an interface */
    bool is_closed;        /* an enum that has no other values than those with a name */
    bool is_set;           /* a map that has only keys */
    bool is_rust;
    enum map_layout layout;

    uint64_t serial; /* No later type has the same, even at the same address. 0: type_make did not make it. */
    struct found_field *recent; /* answers of type_field_find_cached; may be NULL */

    void (*complete)(struct type *t); /* NULL once it is ready */
    struct types *owner;
    uint64_t address; /* of its Go descriptor */
    Dwarf_Die die;
};

/* Owns the types of one program. */
struct types {
    struct type **all;
    size_t count;
    struct map known;
    struct program *program; /* whose libraries may define a type; may be NULL */
    struct go_types go;      /* go.program is NULL in other languages */
    bool has_swiss_maps;
    struct go_struct *go_struct; /* by address; listed at the first search by name */
    size_t go_structs;
};

extern struct type type_int, type_uint, type_float, type_bool, type_byte, type_text, type_opaque;

struct type *type_make(struct types *all, enum type_kind kind, const char *name, uint64_t size);
struct type *type_pointer_to(struct types *all, struct type *target);
struct type *type_slice_of(struct types *all, struct type *element);
void type_complete(struct type *t); /* for type_ready */
/* Accepts NULL, which is opaque. */
static inline struct type *type_ready(struct type *t)
{
    if (t && t->complete)
        type_complete(t);
    return t ? t : &type_opaque;
}

/* Whether the debug information at hand only declares the struct. */
static inline bool type_lacks_fields(const struct type *t)
{
    return t->kind == TYPE_STRUCT && !t->fields && (t->is_declared || t->lacks_definition);
}

uint64_t type_alignment(struct type *t);
/* Looks into embedded structs and base classes too. `offset` is from the start of `t`. */
const struct type_field *type_field_find(struct type *t, const char *name, uint64_t *offset);
/* The same, but not for code that completes a type: its fields may still move. */
const struct type_field *type_field_find_cached(struct type *t, const char *name, uint64_t *offset);
void types_fini(struct types *all);

struct type *type_of_go(struct types *all, uint64_t descriptor);
/* A type as Go source writes it in `package`, an import path. NULL if the program lacks it. */
struct type *type_of_go_name(struct types *all, const char *text, const char *package);
/* The same for a named type of any kind. The first search for a name reads megabytes. */
struct type *type_of_go_any(struct types *all, const char *text, const char *package);
void go_package_name(const char *path, char out[GO_NAME]);
/* Whether a struct was declared in the package with this import path. */
bool type_go_package(struct types *all, uint64_t descriptor, char out[GO_NAME]);
/* Whether a pointer to the struct has all methods of the interface. */
bool type_go_implements(struct type *t, struct type *interface);

#define GO_MAP_INLINE_MOST 128 /* bytes: a larger key or element is behind a pointer */

/* Where the eight keys and elements are in a group of a Go map, from Go 1.24 on. */
struct go_map_group {
    uint64_t size;
    uint64_t keys_at, key_stride;
    uint64_t elements_at, element_stride;
};
bool type_go_map_group(struct type *map, struct go_map_group *out);

/* The type that the DW_AT_type of `die` names. */
struct type *type_of_dwarf(struct types *all, Dwarf_Die *die);
struct type *type_of_die(struct types *all, Dwarf_Die die); /* that is itself a type, and no typedef */
/* type_named.c: a pointer to the struct, class, typedef or base type of this name. NULL if the program lacks it. */
struct type *type_pointer_named(struct types *all, const char *name);
/* type_collection.c: makes a map of a struct that is a collection of Rust or libstdc++. */
void type_collection_recognize(struct type *t);
/* Makes `t` the map or sequence that it holds at this offset. */
void type_container_adopt(struct type *t, const struct type *inner, uint64_t offset);
struct type *type_first_parameter(struct type *t); /* of a generic struct from DWARF */
/* The first field of this name in a struct or in the structs inside it. With NULL, the first pointer. */
struct type *type_inner_find(struct type *t, const char *name, uint64_t *offset);
/* Like type_ready, but searches the whole program once for the definition of a struct that is only declared. */
struct type *type_defined(struct type *t);

#endif
