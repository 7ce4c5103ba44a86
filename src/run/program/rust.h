/* The names of Rust's functions. */
#ifndef DRD_PROGRAM_RUST_H
#define DRD_PROGRAM_RUST_H

#include <stdbool.h>
#include <stddef.h>

/* "_ZN1r5inner17h11f0a004f3bf573bE" and "_RNvCs6GmmlP4bgsG_1r5inner" are "r::inner". False: no name of Rust. */
bool rust_name(const char *symbol, char *out, size_t size);

/* Is it the one below which there is nothing but the start of the program or of a thread? */
bool rust_is_start(const char *function);

#endif
