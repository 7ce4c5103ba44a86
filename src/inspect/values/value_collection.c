/* The entries of the collections of Rust and libstdc++. Sources: hashbrown's src/raw/mod.rs, Rust's
 * alloc/src/collections/btree/node.rs and vec_deque/mod.rs, and libstdc++'s bits/stl_tree.h, stl_deque.h and
 * hashtable_policy.h. */
#include "values/value.h"

#define ENTRIES_MOST (1u << 20) /* The memory may hold anything. */
#define DEPTH_MOST 64
#define RED_BLACK_LINKS 16 /* offset of a tree node's children, which its value follows */
#define RED_BLACK_VALUE 32

struct scan {
    struct reader *reader;
    struct value map;
    struct type *key, *element;
    struct value_pair *pair;
    size_t count, room;
};

static bool pair_add(struct scan *s, uint64_t key, uint64_t element)
{
    if (s->count == s->room)
        return false;
    s->pair[s->count++] =
        (struct value_pair){value_at(s->key, key), value_at(s->element, s->map.type->is_set ? key : element)};
    return true;
}

bool value_field_number(struct reader *r, struct value v, const char *name, uint64_t *number)
{
    bool is_signed;
    return value_field(r, v, name, &v) && value_integer(r, v, number, &is_signed);
}

/* The buckets lie below the control bytes, the first one highest. */
static bool hashbrown_read(struct scan *s, struct value table)
{
    struct type *tuple = type_first_parameter(table.type);
    uint64_t control, mask;
    if (tuple->fields != 2 || !value_field(s->reader, table, "table", &table) ||
        !value_field_number(s->reader, table, "ctrl", &control) ||
        !value_field_number(s->reader, table, "bucket_mask", &mask))
        return false;

    for (uint64_t i = 0; i <= mask && i < 16 * ENTRIES_MOST && s->count < s->room; i++) {
        uint8_t byte;
        const uint64_t at = control - (i + 1) * tuple->size;
        if (!reader_read(s->reader, control + i, &byte, 1))
            return false;
        if (byte < 0x80)
            pair_add(s, at + tuple->field[0].offset, at + tuple->field[1].offset);
    }
    return true;
}

/* An inner node is a leaf followed by its edges. */
static bool btree_node_read(struct scan *s, struct value node, uint64_t height)
{
    struct value keys, elements;
    uint64_t length;
    if (!value_field_number(s->reader, node, "len", &length) || !value_field(s->reader, node, "keys", &keys) ||
        !value_field(s->reader, node, "vals", &elements) || !length || length > keys.type->count)
        return false;

    for (uint64_t i = 0; i <= length; i++) {
        uint64_t edge;
        if (height && (!reader_word(s->reader, node.address + node.type->size + 8 * i, &edge) ||
                       !btree_node_read(s, value_at(node.type, edge), height - 1)))
            return false;
        if (i < length && !pair_add(s, keys.address + i * s->key->size, elements.address + i * s->element->size))
            return false;
    }
    return true;
}

static bool btree_read(struct scan *s, struct value root)
{
    struct value node;
    uint64_t height;
    return value_field_number(s->reader, root, "height", &height) && height < DEPTH_MOST &&
           value_field(s->reader, root, "node", &node) && value_deref(s->reader, value_unwrapped(node), &node) &&
           btree_node_read(s, node, height);
}

/* A std::pair, or the key alone. */
static bool std_pair_add(struct scan *s, uint64_t at)
{
    const uint64_t alignment = type_alignment(s->element);
    return pair_add(s, at, at + (s->key->size + alignment - 1) / alignment * alignment);
}

static bool red_black_read(struct scan *s, uint64_t node, int depth)
{
    uint64_t child[2];
    if (!node)
        return true;
    return depth < DEPTH_MOST && reader_read(s->reader, node + RED_BLACK_LINKS, child, sizeof child) &&
           red_black_read(s, child[0], depth + 1) && std_pair_add(s, node + RED_BLACK_VALUE) &&
           red_black_read(s, child[1], depth + 1);
}

static bool linked_read(struct scan *s, uint64_t node)
{
    while (node) {
        if (!std_pair_add(s, node + 8) || !reader_word(s->reader, node, &node))
            return false;
    }
    return true;
}

/* The keys are the positions. */
static bool ring_read(struct scan *s, struct value buffer)
{
    uint64_t head, start, capacity, start_at, capacity_at;
    if (!type_inner_find(buffer.type, NULL, &start_at) || !type_inner_find(buffer.type, "cap", &capacity_at) ||
        !value_copy(s->reader, buffer, start_at, &start, 8) ||
        !value_copy(s->reader, buffer, capacity_at, &capacity, 8) ||
        !value_field_number(s->reader, s->map, "head", &head) || !capacity)
        return false;

    for (; s->count < s->room; s->count++) {
        const uint64_t at = start + (head + s->count) % capacity * s->element->size;
        s->pair[s->count] =
            (struct value_pair){value_number(s->reader, &type_uint, s->count), value_at(s->element, at)};
    }
    return true;
}

/* A std::deque is a table of equal blocks, with such an iterator for each end. */
struct deque_end {
    uint64_t element, block, block_end, table_slot;
};

bool value_deque_length(struct reader *r, struct value deque, uint64_t *length)
{
    struct deque_end start, finish;
    const uint64_t size = type_defined(deque.type->element)->size;
    if (!value_copy(r, deque, deque.type->data_at, &start, sizeof start) ||
        !value_copy(r, deque, deque.type->length_at, &finish, sizeof finish))
        return false;

    const uint64_t blocks = (finish.table_slot - start.table_slot) / sizeof(uint64_t);
    const uint64_t end = blocks * (start.block_end - start.block) + finish.element - finish.block;
    *length = size ? (end - (start.element - start.block)) / size : 0;
    return true;
}

bool value_deque_element(struct reader *r, struct value deque, uint64_t position, struct value *out)
{
    struct deque_end start;
    uint64_t block;
    *out = value_at(type_defined(deque.type->element), 0);
    if (!value_copy(r, deque, deque.type->data_at, &start, sizeof start))
        return false;

    const uint64_t block_size = start.block_end - start.block;
    const uint64_t offset = start.element - start.block + position * out->type->size;
    if (!block_size)
        return !r->read || reader_fails(r, PROBLEM_UNREADABLE, NULL);
    if (!reader_word(r, start.table_slot + offset / block_size * sizeof block, &block))
        return false;
    out->address = block + offset % block_size;
    return true;
}

static bool deque_read(struct scan *s)
{
    for (; s->count < s->room; s->count++) {
        s->pair[s->count].key = value_number(s->reader, &type_uint, s->count);
        if (!value_deque_element(s->reader, s->map, s->count, &s->pair[s->count].element))
            return false;
    }
    return true;
}

static bool entries_read(struct scan *s)
{
    const struct type *t = s->map.type;
    const struct value storage = value_part(s->map, t->storage, t->data_at);
    uint64_t first;
    switch (t->layout) {
    case MAP_HASHBROWN: return hashbrown_read(s, storage);
    case MAP_BTREE: return btree_read(s, storage);
    case MAP_RING: return type_is_deque(t) ? deque_read(s) : ring_read(s, storage);
    case MAP_RED_BLACK: return value_copy(s->reader, storage, 0, &first, 8) && red_black_read(s, first, 0);
    default: return value_copy(s->reader, storage, 0, &first, 8) && linked_read(s, first);
    }
}

bool value_collection_read(struct reader *r, struct value map, struct value_pair **pairs, size_t *count)
{
    struct scan s = {r, map, type_ready(map.type->key), .element = type_ready(map.type->element)};
    uint64_t length;
    *count = 0;
    if (!value_length(r, map, &length))
        return false;
    if (length > ENTRIES_MOST)
        return reader_fails(r, PROBLEM_UNREADABLE, NULL);

    s.room = length;
    *pairs = s.pair = reader_allocate(r, length * sizeof *s.pair);
    const bool is_read = !length || (entries_read(&s) && s.count == length);
    *count = s.count;
    return is_read || reader_fails(r, PROBLEM_UNREADABLE, NULL);
}

/* ---- one key ---- */

static bool red_black_find(struct scan *s, uint64_t wanted)
{
    uint64_t node, key;
    bool is_signed;
    if (!value_copy(s->reader, s->map, s->map.type->data_at, &node, sizeof node))
        return false;
    for (int depth = 0; node && depth < DEPTH_MOST; depth++) {
        struct {
            uint64_t left, right;
        } child;
        if (!value_integer(s->reader, value_at(s->key, node + RED_BLACK_VALUE), &key, &is_signed))
            return false;
        if (key == wanted)
            return std_pair_add(s, node + RED_BLACK_VALUE);
        if (!reader_read(s->reader, node + RED_BLACK_LINKS, &child, sizeof child))
            return false;
        const bool is_left = is_signed ? (int64_t)wanted < (int64_t)key : wanted < key;
        node = is_left ? child.left : child.right;
    }
    return false;
}

/* An integer is its own hash. A bucket points to the node before its first one. */
static bool linked_find(struct scan *s, uint64_t wanted)
{
    struct {
        uint64_t address, count;
    } buckets;
    uint64_t node, key;
    bool is_signed;
    if (!value_copy(s->reader, s->map, s->map.type->data_at - sizeof buckets, &buckets, sizeof buckets))
        return false;
    if (!buckets.count || !reader_word(s->reader, buckets.address + wanted % buckets.count * sizeof node, &node))
        return false;
    for (int i = 0; i < DEPTH_MOST && reader_word(s->reader, node, &node); i++) {
        if (value_integer(s->reader, value_at(s->key, node + sizeof node), &key, &is_signed) && key == wanted)
            return std_pair_add(s, node + sizeof node);
    }
    return false;
}

bool value_collection_find(struct reader *r, struct value map, struct value key, struct value *element)
{
    struct value_pair pair;
    struct scan s = {r, map, type_ready(map.type->key), type_ready(map.type->element), &pair, .room = 1};
    const bool is_of_std = map.type->layout == MAP_RED_BLACK || map.type->layout == MAP_LINKED;
    const bool has_integers = s.key->kind == TYPE_INT || s.key->kind == TYPE_UINT;
    uint64_t wanted;
    bool is_signed;
    if (!is_of_std || !has_integers || !value_integer(r, key, &wanted, &is_signed))
        return false;

    const bool is_found = map.type->layout == MAP_LINKED ? linked_find(&s, wanted) : red_black_find(&s, wanted);
    if (is_found)
        *element = pair.element;
    return is_found;
}
