/* The wrappers of Rust: what an Option, a newtype, a lock or a ring buffer stands for. */
#ifndef DRD_VALUES_RUST_VALUE_H
#define DRD_VALUES_RUST_VALUE_H

#include "values/value.h"

bool rust_is_option(const struct type *t);
bool rust_is_lock(const struct type *t); /* Cells count too. */
/* The UnsafeCell of a lock, and the type in it. NULL for other types. */
const struct type_field *rust_lock_cell(struct type *t);
struct type *rust_lock_content(struct type *t);
/* The only field that has a size; NULL if the type is no such struct. */
const struct type_field *rust_only_field(struct type *t);

/* An id or a vote without its Option and its newtypes. None is the empty text. Values of other languages stay. */
struct value rust_name_of(struct reader *r, struct value v);
/* The name of a type without its path and arguments. PhantomData<T> has the name of T. Sets the length. */
const char *rust_short_name(const char *name, size_t *length);
/* `type(X)`: the short name of an enum's variant, or else of the type. */
bool rust_type_name(struct reader *r, struct value v, struct value *out);

/* Element `index` of a VecDeque; -1 is the last. */
bool rust_ring_element(struct reader *r, struct value ring, int64_t index, struct value *out);
/* Copies the elements of a list from index `from` on. It has `count` elements, which begin with `first`. Only those of
 * a VecDeque may not be adjacent. */
bool list_bytes_read(struct reader *r, struct value list, struct value first, size_t from, size_t count, uint8_t *out);
struct value list_element(struct reader *r, struct value list, struct value first, size_t index);

#endif
