/* The names of Rust's functions.
 *
 * Rust has two manglings. The legacy one names a function as its source does: "kv::Node<T>::step::{{closure}}". The
 * newer one, v0, names each instance: "<kv::Node<kv::Disk>>::step::<u8>::{closure#0}". DRD spells a v0 name like a
 * legacy name without type arguments, so the rest of DRD knows one spelling: "kv::Node::step::{{closure}}". */
#ifndef DRD_PROGRAM_RUST_H
#define DRD_PROGRAM_RUST_H

#include <stdbool.h>
#include <stddef.h>

/* "_ZN1r5inner17h11f0a004f3bf573bE" and "_RNvCs6GmmlP4bgsG_1r5inner" are "r::inner". False: no name of Rust. */
bool rust_name(const char *symbol, char *out, size_t size);

/* Gives a demangled name of either mangling that spelling, without type arguments. `out` may be `name`. */
void rust_name_plain(const char *name, char *out, size_t size);

/* Is it the one below which there is nothing but the start of the program or of a thread? */
bool rust_is_start(const char *function);

#endif
