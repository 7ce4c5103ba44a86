#include "diff/hash_set.h"

uint64_t hash_of_text(const char *text, size_t length)
{
    return map_key(text, length);
}

void hash_set_fini(struct hash_set *s)
{
    map_fini(&s->members);
}

bool hash_set_add(struct hash_set *s, uint64_t value)
{
    static char present;
    if (!value || hash_set_has(s, value))
        return false;
    map_put(&s->members, value, &present);
    return true;
}

bool hash_set_has(const struct hash_set *s, uint64_t value)
{
    return map_get(&s->members, value);
}

size_t hash_set_common(const struct hash_set *a, const struct hash_set *b)
{
    size_t common = 0;
    for (size_t i = 0; i < a->members.capacity; i++)
        common += a->members.slot[i].value && hash_set_has(b, a->members.slot[i].key);
    return common;
}
