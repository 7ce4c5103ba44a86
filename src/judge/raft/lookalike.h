/* Entries of one index whose commands differ, although their texts are equal.
 *
 * A fact has only the start and the end of a long command. Such entries show their ends, or else their digests. */
#ifndef DRD_RAFT_LOOKALIKE_H
#define DRD_RAFT_LOOKALIKE_H

#include "raft/model.h"

#define LOOKALIKE_TEXT sizeof(((struct raft_variant *)0)->text)
#define LOOKALIKE_WORDS (4 * LOOKALIKE_TEXT + 16)

/* Sets `shows_end` and `shows_digest` in the entries of one index. */
void lookalikes_mark(struct raft_variant *first);
/* The entry's text; with `shows_end`, its start and its end. Returns `out`. */
char *lookalike_text(const struct raft_variant *v, char out[LOOKALIKE_TEXT]);
/* As entry_words, with that text. With `shows_digest`, it ends as in `"put a..." #5bb1a29c`. */
char *lookalike_words(const struct raft_variant *v, char *out, size_t size);

#endif
