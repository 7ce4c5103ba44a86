#include "diff/hash_set.h"

#include <stdlib.h>

#include <xxhash.h>

#include "util/alloc.h"

uint64_t hash_of_text(const char *text, size_t length)
{
    return XXH3_64bits(text, length);
}

void hash_set_fini(struct hash_set *s)
{
    free(s->slot);
}

static uint64_t *find_slot(const struct hash_set *s, uint64_t value)
{
    size_t at = XXH3_64bits(&value, sizeof value) & (s->slots - 1);
    while (s->slot[at] && s->slot[at] != value)
        at = (at + 1) & (s->slots - 1);
    return &s->slot[at];
}

static void grow(struct hash_set *s)
{
    struct hash_set old = *s;
    s->slots = old.slots ? 2 * old.slots : 64;
    s->slot = xcalloc(s->slots, sizeof *s->slot);
    for (size_t i = 0; i < old.slots; i++) {
        if (old.slot[i])
            *find_slot(s, old.slot[i]) = old.slot[i];
    }
    hash_set_fini(&old);
}

bool hash_set_add(struct hash_set *s, uint64_t value)
{
    if (!value || hash_set_has(s, value))
        return false;
    if (2 * s->count >= s->slots)
        grow(s);
    *find_slot(s, value) = value;
    s->count++;
    return true;
}

bool hash_set_has(const struct hash_set *s, uint64_t value)
{
    return s->slots && *find_slot(s, value);
}

size_t hash_set_common(const struct hash_set *a, const struct hash_set *b)
{
    size_t common = 0;
    for (size_t i = 0; i < a->slots; i++)
        common += hash_set_has(b, a->slot[i]);
    return common;
}
