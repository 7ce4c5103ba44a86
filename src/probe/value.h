/* Values in a stopped process. Nothing here writes to it. */
#ifndef DRD_PROBE_VALUE_H
#define DRD_PROBE_VALUE_H

#include "probe/type.h"
#include "util/buffer.h"

struct store;

enum problem {
    PROBLEM_NONE,
    PROBLEM_NAME,  /* no such variable */
    PROBLEM_FIELD, /* no such field in `problem_type` */
    PROBLEM_TYPE,  /* the operation does not fit `problem_type` */
    PROBLEM_OPTIMIZED,
    PROBLEM_NIL,
    PROBLEM_UNREADABLE,
    PROBLEM_RANGE,
    PROBLEM_DIVISION,
};

#define READER_LINE 512
#define READER_LINES 64

/* Reads one process. Values live until reader_reset, which is called at each hit. */
struct reader {
    struct types *types;
    /* NULL for a dry run, which checks names and types only: memory is all zeros, and no pointer is nil. */
    size_t (*read)(void *context, uint64_t address, void *to, size_t size);
    void *context;
    struct store *store; /* whose secrets are masked in text; may be NULL */

    enum problem problem;
    const char *problem_name;
    struct type *problem_type;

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
    bool is_local;             /* a string of ours: its pointer is not one of the process */
};

void reader_reset(struct reader *r);
void *reader_allocate(struct reader *r, size_t size); /* zeroed */
bool reader_read(struct reader *r, uint64_t address, void *to, size_t size);
bool reader_word(struct reader *r, uint64_t address, uint64_t *word);
bool reader_fails(struct reader *r, enum problem problem, struct type *type); /* returns false */

struct value value_at(struct type *type, uint64_t address);
struct value value_number(struct reader *r, struct type *type, uint64_t number);
struct value value_string(struct reader *r, const char *text, size_t length);
struct value value_part(struct value v, struct type *type, uint64_t offset);
bool value_copy(struct reader *r, struct value v, uint64_t offset, void *to, size_t size);

/* Follows one pointer or interface, or takes the active variant. */
bool value_deref(struct reader *r, struct value v, struct value *out);
/* Follows all of them. */
bool value_settle(struct reader *r, struct value v, struct value *out);
bool value_field(struct reader *r, struct value v, const char *name, struct value *out);
/* A struct with one field that has a size, such as an atomic, stands for that field. */
struct value value_unwrapped(struct value v);
/* Of a pointer, interface or map: its address. Looks into wrappers such as atomics. */
bool value_integer(struct reader *r, struct value v, uint64_t *number, bool *is_signed);
/* The address of the object that a value is, or points to. */
bool value_identity(struct reader *r, struct value v, uint64_t *address);
bool value_length(struct reader *r, struct value v, uint64_t *length);
bool value_element(struct reader *r, struct value v, int64_t index, struct value *out); /* -1 is the last */
bool value_is_text(struct value v);
/* Secrets are masked. The text ends with a zero that `length` does not count. */
bool value_bytes(struct reader *r, struct value v, const char **text, size_t *length);

struct value_pair {
    struct value key, element;
};
/* value_map.c: the entries of a Go map, in no order. */
bool value_map_read(struct reader *r, struct value map, struct value_pair **pairs, size_t *count);

/* value_text.c. Appends the value for people, with at most `most` elements per container. Addresses are left out, so
 * equal values have equal text on all nodes. */
void value_text(struct reader *r, struct value v, size_t most, struct buffer *out);
void problem_text(const struct reader *r, char *out, size_t size);
/* Adds the names of the fields, also those of embedded structs. `depth` is 0. */
void type_field_names(struct type *t, const char ***names, size_t *count, int depth);
/* Appends "; did you mean ...?" or the list of names to `out`. */
void names_suggest(const char *wanted, const char *const *names, size_t count, char *out, size_t size);

#endif
