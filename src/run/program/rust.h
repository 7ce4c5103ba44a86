/* Names of Rust, and which functions are those of its library. */
#ifndef DRD_PROGRAM_RUST_H
#define DRD_PROGRAM_RUST_H

#include <stdbool.h>
#include <stddef.h>

/* "_ZN1r5inner17h11f0a004f3bf573bE" and "_RNvCs6GmmlP4bgsG_1r5inner" are "r::inner". False: no name of Rust. */
bool rust_name(const char *symbol, char *out, size_t size);

/* Is a function, by its name for people, of the library that hands a program's calls on to the system? */
bool rust_is_library(const char *function);
/* The same, or of the crates that run tests and tasks. */
bool rust_is_runtime(const char *function);
/* Is a source file one of a crate that cargo has downloaded? */
bool rust_is_dependency(const char *file);
/* Is it the one below which there is nothing but the start of the program or of a thread? */
bool rust_is_start(const char *function);

#endif
