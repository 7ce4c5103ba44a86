/* The memory that some expressions have read. While it stays the same, they have the same values. */
#ifndef DRD_VALUES_READ_WORDS_H
#define DRD_VALUES_READ_WORDS_H

#include <stddef.h>

#include "trace/hooks.h"

struct read_words {
    struct hook_word word[HOOK_WORDS]; /* in the order of their first reads */
    size_t count;
    bool is_incomplete;
    uint16_t recent[HOOK_WORDS]; /* by a hash of the address: where that word may be. It need not be cleared. */
};

void read_words_add(struct read_words *all, uint64_t address, const void *bytes, size_t size);
void read_words_merge(struct read_words *all, const struct hook_word *word, size_t count);

#endif
