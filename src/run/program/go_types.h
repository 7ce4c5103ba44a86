/* The types of a Go program, from the descriptors that its garbage collector and package reflect use. A stripped
 * program has them too, with the names and offsets of fields. A type is the address of its descriptor. */
#ifndef DRD_PROGRAM_GO_TYPES_H
#define DRD_PROGRAM_GO_TYPES_H

#include "program/go.h"

/* reflect.Kind */
enum go_kind {
    GO_INVALID,
    GO_BOOL,
    GO_INT,
    GO_INT8,
    GO_INT16,
    GO_INT32,
    GO_INT64,
    GO_UINT,
    GO_UINT8,
    GO_UINT16,
    GO_UINT32,
    GO_UINT64,
    GO_UINTPTR,
    GO_FLOAT32,
    GO_FLOAT64,
    GO_COMPLEX64,
    GO_COMPLEX128,
    GO_ARRAY,
    GO_CHAN,
    GO_FUNC,
    GO_INTERFACE,
    GO_MAP,
    GO_POINTER,
    GO_SLICE,
    GO_STRING,
    GO_STRUCT,
    GO_UNSAFE_POINTER,
};

struct go_types {
    const struct go_program *program;
    struct go_range range; /* from moduledata.types on */
    bool has_long_lengths; /* Before Go 1.17 the length of a name has two bytes. */
    unsigned offset_shift; /* Before Go 1.19 the offset of a field is doubled. */
};

#define GO_NAME 256

struct go_type {
    char name[GO_NAME]; /* as %T prints it: "raft.Raft", "*raft.Log", "[]uint8" */
    enum go_kind kind;
    uint64_t size;
    uint64_t element; /* of an array, channel, pointer or slice */
    uint64_t count;   /* the fields of a struct, or the length of an array */
};

struct go_field {
    char name[GO_NAME];
    uint64_t type, offset;
};

/* False if the descriptors are not found. There is nothing to release. */
bool go_types_init(struct go_types *types, const struct go_program *g);

/* The first struct type of this name, such as "runtime.g", at an address above `after`; 0 if there is none. Packages
 * with the same last name have types of the same name. NULL is any name. Takes some milliseconds in a large program. */
uint64_t go_struct_find(const struct go_types *types, const char *name, uint64_t after);
/* The same for channel types. */
uint64_t go_channel_find(const struct go_types *types, uint64_t after);
/* The type of a function type's argument; 0 after the last. */
uint64_t go_argument_at(const struct go_types *types, uint64_t type, uint64_t i);
bool go_type_read(const struct go_types *types, uint64_t type, struct go_type *out);
/* The import path of the package that declares a struct. False if the struct has no name. */
bool go_struct_package(const struct go_types *types, uint64_t type, char out[GO_NAME]);
bool go_field_at(const struct go_types *types, uint64_t type, uint64_t i, struct go_field *out);
/* A direct field. An embedded struct is a field with the name of its type. */
bool go_field_find(const struct go_types *types, uint64_t type, const char *name, struct go_field *out);

#endif
