/* Values in a stopped process. Nothing here writes to it. */
#ifndef DRD_VALUES_VALUE_H
#define DRD_VALUES_VALUE_H

#include <string.h>

#include "util/buffer.h"
#include "values/type.h"

struct store;

enum problem {
    PROBLEM_NONE,
    PROBLEM_NAME,      /* no such variable */
    PROBLEM_FIELD,     /* no such field in `problem_type` */
    PROBLEM_TYPE,      /* the operation does not fit `problem_type` */
    PROBLEM_TYPE_NAME, /* no such type */
    PROBLEM_OPTIMIZED,
    PROBLEM_NIL,
    PROBLEM_UNREADABLE,
    PROBLEM_RANGE,
    PROBLEM_DIVISION,
    PROBLEM_NEVER, /* a constant is no value of `problem_type` */
};

#define READER_NIL 4096 /* A lower address comes from a nil pointer. */
#define READER_LINE 512
#define READER_LINES 128
#define READER_SCRATCH 16384

/* Reads one process. Values live until reader_reset, which is called at each hit. */
struct reader {
    struct types *types;
    /* NULL for a dry run, which checks names and types only: memory is all zeros, and no pointer is nil. */
    size_t (*read)(void *context, uint64_t address, void *to, size_t size);
    void *context;
    struct store *store; /* whose secrets are masked in text; may be NULL */
    bool is_in_process;  /* The resident engine reads its own memory, and needs no copies of it. */
    bool is_uncached;    /* for tests: every read goes to the process, and no field is bound */

    struct read_words *words; /* gets each read; may be NULL */

    enum problem problem;
    const char *problem_name;
    struct type *problem_type;

    _Alignas(16) uint8_t scratch[READER_SCRATCH]; /* Most hits need no more. */
    size_t scratch_used;
    void **block;
    size_t blocks;
    uint64_t line_at[READER_LINES]; /* 0: empty */
    uint8_t line[READER_LINES][READER_LINE];
};

struct value {
    struct type *type; /* ready; NULL in a dry run for what an interface holds */
    uint64_t address;  /* if `bytes` is NULL */
    const uint8_t *bytes;
    const uint8_t *is_missing; /* for each of `bytes`; may be NULL */
    uint64_t is_local; /* a string of ours: its pointer is not one of the process. A bool would slow copies down. */
};

void reader_reset(struct reader *r);
void *reader_allocate_block(struct reader *r, size_t size);                   /* for reader_allocate */
bool reader_fetch(struct reader *r, uint64_t address, void *to, size_t size); /* for reader_read */
bool reader_fails(struct reader *r, enum problem problem, struct type *type); /* returns false */

/* ---- Each hit calls these hundreds of times. ---- */

/* The memory is zeroed. */
static inline void *reader_allocate(struct reader *r, size_t size)
{
    const size_t unit = 16;
    if (size >= sizeof r->scratch - r->scratch_used)
        return reader_allocate_block(r, size);
    const size_t rounded = size - size % unit + unit;
    r->scratch_used += rounded;
    return memset(r->scratch + r->scratch_used - rounded, 0, rounded);
}

/* Go's allocator puts objects at equal offsets in its spans, so the lowest bits alone would often collide. */
static inline size_t reader_line_of(uint64_t start)
{
    return (start * UINT64_C(0x9e3779b97f4a7c15) >> 48) % READER_LINES;
}

static inline bool reader_read(struct reader *r, uint64_t address, void *to, size_t size)
{
    if (address < READER_NIL)
        return reader_fetch(r, address, to, size);
    if (r->is_in_process) {
        memcpy(to, (const void *)(uintptr_t)address, size);
        return true;
    }

    const size_t offset = address % READER_LINE, i = reader_line_of(address - offset);
    if (r->line_at[i] != address - offset || size > READER_LINE - offset || r->words)
        return reader_fetch(r, address, to, size);
    memcpy(to, r->line[i] + offset, size);
    return true;
}

static inline bool reader_word(struct reader *r, uint64_t address, uint64_t *word)
{
    return reader_read(r, address, word, sizeof *word);
}

static inline struct value value_at(struct type *type, uint64_t address)
{
    return (struct value){.type = type_ready(type), .address = address};
}

static inline struct value value_number(struct reader *r, struct type *type, uint64_t number)
{
    return (struct value){type, .bytes = memcpy(reader_allocate(r, 8), &number, 8)};
}

static inline struct value value_part(struct value v, struct type *type, uint64_t offset)
{
    type = type_ready(type);
    if (!v.bytes)
        return value_at(type, v.address + offset);
    if (offset > v.type->size || type->size > v.type->size - offset)
        return value_at(&type_opaque, 0);
    return (struct value){type, 0, v.bytes + offset, v.is_missing ? v.is_missing + offset : NULL, false};
}

static inline bool value_copy(struct reader *r, struct value v, uint64_t offset, void *to, size_t size)
{
    if (!v.bytes)
        return reader_read(r, v.address + offset, to, size);
    if (offset > v.type->size || size > v.type->size - offset)
        return reader_fails(r, PROBLEM_UNREADABLE, NULL);
    if (v.is_missing && memchr(v.is_missing + offset, 1, size))
        return reader_fails(r, PROBLEM_OPTIMIZED, NULL);
    memcpy(to, v.bytes + offset, size);
    return true;
}

/* An integer or a truth value of at most 64 bits. */
static inline bool value_is_plain(struct value v)
{
    return v.type && v.type->kind >= TYPE_BOOL && v.type->kind <= TYPE_UINT && v.type->size <= sizeof(uint64_t);
}

bool value_wrapped_integer(struct reader *r, struct value v, uint64_t *number, bool *is_signed); /* for value_integer */

/* Of a pointer, interface or map: its address. Looks into wrappers such as atomics. */
static inline bool value_integer(struct reader *r, struct value v, uint64_t *number, bool *is_signed)
{
    if (!value_is_plain(v) || v.type->size != sizeof *number)
        return value_wrapped_integer(r, v, number, is_signed);
    *number = 0;
    *is_signed = v.type->kind == TYPE_INT;
    return value_copy(r, v, 0, number, sizeof *number);
}

/* Where one name is in the values of one type: an offset, perhaps after a load. It begins as zeros. */
struct bound_field {
    uint64_t serial; /* of that type */
    enum { FIELD_UNBOUND, FIELD_AT_OFFSET, FIELD_BEHIND_POINTER, FIELD_LACKING } place;
    uint64_t offset;
    struct type *type; /* of the field; if it is lacking, of the struct */
};

/* For value_bound_field. */
bool value_field_bind(struct reader *r, struct value v, const char *name, struct bound_field *b, struct value *out);

/* Like value_field, but it searches for the name only when it meets another type. */
static inline bool value_bound_field(struct reader *r, const struct value *v, const char *name, struct bound_field *b,
                                     struct value *out)
{
    uint64_t address = v->address;
    const bool is_bound = v->type && v->type->serial == b->serial && r->read && !r->is_uncached;
    if (is_bound && b->place == FIELD_BEHIND_POINTER) {
        if (!value_copy(r, *v, v->type->data_at, &address, sizeof address))
            return false;
        if (!address)
            return reader_fails(r, PROBLEM_NIL, NULL);
    } else if (!is_bound || b->place != FIELD_AT_OFFSET || v->bytes) {
        return value_field_bind(r, *v, name, b, out);
    }
    *out = (struct value){b->type, .address = address + b->offset};
    return true;
}

/* ---- values ---- */

struct value value_string(struct reader *r, const char *text, size_t length);

/* Follows one pointer or interface, or takes the active variant. */
bool value_deref(struct reader *r, struct value v, struct value *out);
/* Follows all of them. */
bool value_settle(struct reader *r, struct value v, struct value *out);
bool value_field(struct reader *r, struct value v, const char *name, struct value *out);
bool value_field_number(struct reader *r, struct value v, const char *name, uint64_t *number);
/* A struct with one field that has a size, such as an atomic, stands for that field. */
struct value value_struct_unwrapped(struct value v);
static inline struct value value_unwrapped(struct value v)
{
    return v.type->kind == TYPE_STRUCT ? value_struct_unwrapped(v) : v;
}
/* What a pointer to a number or truth value points to; zero if it is nil, as protobuf's getters have it. Other values
 * stay as they are. */
bool value_followed(struct reader *r, struct value v, struct value *out);
/* The address of the object that a value is, or points to. */
bool value_identity(struct reader *r, struct value v, uint64_t *address);
bool value_length(struct reader *r, struct value v, uint64_t *length);
bool value_element(struct reader *r, struct value v, int64_t index, struct value *out); /* -1 is the last */
/* The name, without its package, of the type that an interface holds, of a variant, or of the function that a Go func
 * value calls, or of the class that a pointer of C++ points to. It is "" for nil. */
bool value_type_name(struct reader *r, struct value v, struct value *out);
bool value_is_locked(struct reader *r, struct value mutex, struct value *out); /* of Go; readers do not count */
bool value_is_text(struct value v);
/* Secrets are masked. The text ends with a zero that `length` does not count. */
bool value_bytes(struct reader *r, struct value v, const char **text, size_t *length);

struct value_pair {
    struct value key, element;
};
/* value_map.c: the entries of a map or set, in no order. The element of a set is its key. */
bool value_map_read(struct reader *r, struct value map, struct value_pair **pairs, size_t *count);

/* value_collection.c: the same for Rust and C++. */
bool value_collection_read(struct reader *r, struct value map, struct value_pair **pairs, size_t *count);

/* Finds an integer key of a std::map or std::unordered_map without reading the other entries. False: the map lacks the
 * key, or has its own order or hash function. */
bool value_collection_find(struct reader *r, struct value map, struct value key, struct value *element);

static inline bool type_is_deque(const struct type *t)
{
    return t->kind == TYPE_MAP && t->layout == MAP_RING && !t->is_rust;
}
bool value_deque_length(struct reader *r, struct value deque, uint64_t *length);
bool value_deque_element(struct reader *r, struct value deque, uint64_t position, struct value *out);

/* value_text.c: a UUID of Go as its usual text, which is empty if all bytes are 0. Other values stay as they are. */
struct value value_uuid_as_text(struct reader *r, struct value v);
/* value_text.c. Appends the value for people, with at most `most` elements per container. Addresses are left out, so
 * equal values have equal text on all nodes. False: the text says nothing about the value, whose type or memory is
 * unknown. */
bool value_text(struct reader *r, struct value v, size_t most, struct buffer *out);
struct value value_content(struct value v); /* what an atomic, or a cell or lock of Rust, holds; else the value */
void problem_text(const struct reader *r, char *out, size_t size);
/* Adds the names of the fields, also those of embedded structs. `depth` is 0. */
void type_field_names(struct type *t, const char ***names, size_t *count, int depth);
/* Appends "; did you mean ...?" or the list of names to `out`. */
void names_suggest(const char *wanted, const char *const *names, size_t count, char *out, size_t size);

#endif
