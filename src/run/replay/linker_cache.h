/* /etc/ld.so.cache as long as it was when the program was recorded: while ld.so works it is mapped above the libraries,
 * and moves them. */
#ifndef DRD_REPLAY_LINKER_CACHE_H
#define DRD_REPLAY_LINKER_CACHE_H

#include <stdbool.h>
#include <stdint.h>

/* In a child that is about to become a recorded program. Nothing happens where the file has as many pages as then
 * (`bytes`, 0: unknown), or where the machine refuses a mount namespace. */
void linker_cache_fit(int64_t bytes, const char *directory);

/* Such a file at `path`, unless one of that many pages is there. False: nothing was made. */
bool linker_cache_make(const char *path, int64_t bytes);

#endif
