/* The memory that some expressions have read. While it stays the same, they have the same values. */
#ifndef DRD_VALUES_READ_WORDS_H
#define DRD_VALUES_READ_WORDS_H

#include <stddef.h>

#include "trace/hooks.h"
#include "values/value.h"

struct read_words {
    struct hook_word word[HOOK_WORDS]; /* in the order of their first reads */
    size_t count;
    bool is_incomplete;
    uint16_t recent[HOOK_WORDS]; /* by a hash of the address: where that word may be. It need not be cleared. */
};

void read_words_add(struct read_words *all, uint64_t address, const void *bytes, size_t size);
void read_words_merge(struct read_words *all, const struct hook_word *word, size_t count);
/* Whether the process still has these values. The reader's `words` do not get them. */
bool read_words_hold(struct reader *r, const struct hook_word *word, size_t count);

/* What one evaluation has read. It begins as zeros. */
struct kept_words {
    struct hook_word *word; /* to be freed */
    size_t count;           /* 0: they are not known */
    size_t room;
};

/* From now on `own` gets the reads. Returns the reader's former `words`, which must not be NULL. */
struct read_words *read_words_begin(struct reader *r, struct read_words *own);
/* Gives the reads since then to `outer` too, and keeps them. */
void read_words_end(struct reader *r, struct read_words *outer, struct kept_words *kept);
/* Whether the evaluation can be skipped. The reader's `words` then get what it would have read. */
bool kept_words_reuse(const struct kept_words *kept, struct reader *r);

#endif
