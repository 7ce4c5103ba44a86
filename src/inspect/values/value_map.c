/* The entries of a Go map. Sources: runtime/map.go up to Go 1.23, internal/runtime/maps from 1.24 on. */

#include "values/value.h"

#define SLOTS 8
#define GROUPS_MOST (1 << 20) /* that are visited: the memory may hold anything */
#define TOP_HASH_LEAST 5      /* lower values mark slots that are empty or moved */

struct map_scan {
    struct reader *reader;
    struct type *key, *element;
    uint64_t key_size, element_size; /* in a slot */
    struct go_map_group group;
    struct value_pair *pair;
    size_t count, room, groups;
};

static bool pair_add(struct map_scan *s, uint64_t key, uint64_t element)
{
    if (s->key->size > GO_MAP_INLINE_MOST && !reader_word(s->reader, key, &key))
        return false;
    if (s->element->size > GO_MAP_INLINE_MOST && !reader_word(s->reader, element, &element))
        return false;
    if (s->count < s->room)
        s->pair[s->count++] = (struct value_pair){value_at(s->key, key), value_at(s->element, element)};
    return true;
}

static bool buckets_read(struct map_scan *s, uint64_t buckets, uint64_t count)
{
    const uint64_t elements = SLOTS + SLOTS * s->key_size;
    const uint64_t overflow = elements + SLOTS * s->element_size;
    for (uint64_t i = 0; buckets && i < count; i++) {
        for (uint64_t at = buckets + i * (overflow + 8); at;) {
            uint8_t top[SLOTS];
            if (++s->groups > GROUPS_MOST || !reader_read(s->reader, at, top, SLOTS))
                return false;
            for (uint64_t k = 0; k < SLOTS; k++) {
                if (top[k] >= TOP_HASH_LEAST &&
                    !pair_add(s, at + SLOTS + k * s->key_size, at + elements + k * s->element_size))
                    return false;
            }
            if (!reader_word(s->reader, at + overflow, &at))
                return false;
        }
    }
    return true;
}

static bool classic_read(struct map_scan *s, const uint64_t head[4])
{
    const bool grows_in_place = head[1] & 8;
    const uint64_t count = UINT64_C(1) << (head[1] >> 8 & 31);
    return buckets_read(s, head[2], count) && buckets_read(s, head[3], grows_in_place ? count : count / 2);
}

static bool groups_read(struct map_scan *s, uint64_t at, uint64_t count)
{
    const struct go_map_group *g = &s->group;
    for (uint64_t i = 0; i < count; i++, at += g->size) {
        uint8_t control[SLOTS];
        if (++s->groups > GROUPS_MOST || !reader_read(s->reader, at, control, SLOTS))
            return false;
        for (uint64_t k = 0; k < SLOTS; k++) {
            const uint64_t key = at + g->keys_at + k * g->key_stride;
            if (control[k] < 0x80 && !pair_add(s, key, at + g->elements_at + k * g->element_stride))
                return false;
        }
    }
    return true;
}

static bool swiss_read(struct map_scan *s, struct type *map, const uint64_t head[4])
{
    if (!type_go_map_group(map, &s->group))
        return false;
    if (!head[3])
        return !head[2] || groups_read(s, head[2], 1);
    for (uint64_t i = 0, previous = 0, table; i < head[3] && i < GROUPS_MOST; i++, previous = table) {
        uint64_t groups[2];
        if (!reader_word(s->reader, head[2] + 8 * i, &table))
            return false;
        if (table == previous)
            continue;
        if (!reader_read(s->reader, table + 16, groups, sizeof groups) || !groups_read(s, groups[0], groups[1] + 1))
            return false;
    }
    return true;
}

bool value_map_read(struct reader *r, struct value map, struct value_pair **pairs, size_t *count)
{
    if (map.type->layout != MAP_OF_GO)
        return value_collection_read(r, map, pairs, count);

    struct map_scan s = {r, type_ready(map.type->key), .element = type_ready(map.type->element)};
    uint64_t address, head[4] = {0};
    if (!value_copy(r, map, 0, &address, 8) || (address && !reader_read(r, address, head, sizeof head)))
        return false;

    s.key_size = s.key->size > GO_MAP_INLINE_MOST ? 8 : s.key->size;
    s.element_size = s.element->size > GO_MAP_INLINE_MOST ? 8 : s.element->size;
    s.room = head[0] < GROUPS_MOST ? head[0] : GROUPS_MOST;
    s.pair = reader_allocate(r, s.room * sizeof *s.pair);
    bool is_read = !head[0] || (r->types->has_swiss_maps ? swiss_read(&s, map.type, head) : classic_read(&s, head));
    *pairs = s.pair;
    *count = s.count;
    return is_read || reader_fails(r, PROBLEM_UNREADABLE, NULL);
}
