/* A set of numbers, or of texts by their hashes. All zeros is the empty set. */
#ifndef DRD_DIFF_HASH_SET_H
#define DRD_DIFF_HASH_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/map.h"

struct hash_set {
    struct map members;
};

void hash_set_fini(struct hash_set *s);
/* False: the set had the value already. The value 0 is never stored. */
bool hash_set_add(struct hash_set *s, uint64_t value);
bool hash_set_has(const struct hash_set *s, uint64_t value);
size_t hash_set_common(const struct hash_set *a, const struct hash_set *b);

uint64_t hash_of_text(const char *text, size_t length);

#endif
