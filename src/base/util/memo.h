/* Answers that are the same for every run of a search, such as the digest of its program. Each run is made and checked
 * in forked processes, so the answers are kept in shared memory. Outside a search nothing is kept. */
#ifndef DRD_UTIL_MEMO_H
#define DRD_UTIL_MEMO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#define MEMO_SIZE 160 /* bytes of an answer, at most */

void memo_begin(void); /* forgets all answers */
void memo_end(void);

/* The key of a question about a file, which may continue an earlier key. 0: the file may still be changing. */
uint64_t memo_key(uint64_t question, const struct stat *file);
bool memo_get(uint64_t key, void *answer, size_t size);
void memo_put(uint64_t key, const void *answer, size_t size);

#endif
