/* Test programs that their runner deletes, kept as built/DIGEST/NAME in the store directory. Runs of such a program can
 * be simulated again later. */
#ifndef DRD_STORE_BUILT_H
#define DRD_STORE_BUILT_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "util/error.h"

/* The absolute path of built/. Makes it, and the store, if they are missing. */
bool built_directory(char out[PATH_MAX], struct drd_error *e);
/* Copies the program there, unless it is there already. */
bool built_keep(const char *directory, const char *program, char out[PATH_MAX], struct drd_error *e);
/* When a build last gave this kept program, in ms since 1970. Its file is as old as the first such build. 0 for any
 * other program. */
int64_t built_renewed(const char *program);
/* Deletes the programs that no run of the store has started and that were not used in the last day. Returns
 * their size. */
uint64_t built_sweep(void);

#endif
