#include "util/map.h"

#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

#include "util/alloc.h"

static size_t slot_home(const struct map *m, uint64_t key)
{
    return (size_t)(key * 0x9e3779b97f4a7c15u >> 20) & (m->capacity - 1);
}

/* The slot that holds `key`, or the empty one where it belongs. The map is never full. */
static struct map_slot *slot_find(const struct map *m, uint64_t key)
{
    size_t i = slot_home(m, key);
    while (m->slot[i].value && m->slot[i].key != key)
        i = (i + 1) & (m->capacity - 1);
    return &m->slot[i];
}

static void map_grow(struct map *m)
{
    struct map bigger = { .capacity = m->capacity ? 2 * m->capacity : 16 };
    bigger.slot = xcalloc(bigger.capacity, sizeof *bigger.slot);
    for (size_t i = 0; i < m->capacity; i++)
        if (m->slot[i].value)
            *slot_find(&bigger, m->slot[i].key) = m->slot[i];
    bigger.count = m->count;
    free(m->slot);
    *m = bigger;
}

void map_fini(struct map *m)
{
    free(m->slot);
    *m = (struct map){ 0 };
}

void *map_get(const struct map *m, uint64_t key)
{
    return m->capacity ? slot_find(m, key)->value : NULL;
}

void map_put(struct map *m, uint64_t key, void *value)
{
    if (m->count * 4 >= m->capacity * 3)
        map_grow(m);
    struct map_slot *s = slot_find(m, key);
    m->count += !s->value;
    *s = (struct map_slot){ key, value };
}

void *map_remove(struct map *m, uint64_t key)
{
    struct map_slot *s = m->capacity ? slot_find(m, key) : NULL;
    if (!s || !s->value)
        return NULL;
    void *value = s->value;
    s->value = NULL;
    m->count--;
    /* Close the gap: whoever follows in the same run may have been pushed past this slot. */
    size_t gap = (size_t)(s - m->slot);
    for (size_t i = (gap + 1) & (m->capacity - 1); m->slot[i].value; i = (i + 1) & (m->capacity - 1)) {
        size_t home = slot_home(m, m->slot[i].key);
        if (((i - home) & (m->capacity - 1)) >= ((i - gap) & (m->capacity - 1))) {
            m->slot[gap] = m->slot[i];
            m->slot[i].value = NULL;
            gap = i;
        }
    }
    return value;
}

uint64_t map_key(const void *bytes, size_t length)
{
    return XXH3_64bits(bytes, length);
}

uint64_t map_text_key(const char *text)
{
    return map_key(text, strlen(text));
}

uint64_t map_pair_key(uint64_t a, uint64_t b)
{
    const uint64_t parts[] = {a, b};
    return map_key(parts, sizeof parts);
}

void map_free(struct map *m)
{
    for (size_t i = 0; i < m->capacity; i++)
        free(m->slot[i].value);
    map_fini(m);
    *m = (struct map){0};
}
