/* A struct map whose values are indexes into an array. Unlike pointers, they stay valid when the array grows. */
#ifndef DRD_UTIL_MAP_INDEX_H
#define DRD_UTIL_MAP_INDEX_H

#include "util/map.h"

#define MAP_NO_INDEX SIZE_MAX

static inline void map_put_index(struct map *m, uint64_t key, size_t index)
{
    map_put(m, key, (void *)(uintptr_t)(index + 1));
}

/* Keeps the index that the key already has. */
static inline void map_add_index(struct map *m, uint64_t key, size_t index)
{
    if (!map_get(m, key))
        map_put_index(m, key, index);
}

/* MAP_NO_INDEX if the key is absent. */
static inline size_t map_get_index(const struct map *m, uint64_t key)
{
    return (uintptr_t)map_get(m, key) - 1;
}

#endif
