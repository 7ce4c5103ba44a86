#include <stdlib.h>
#include <string.h>

#include "states/states.h"
#include "states/walk.h"
#include "util/alloc.h"
#include "util/text.h"

#define BLOCK_LEAST 4096
#define BLOCK_MOST (1u << 20)
#define BYTES_MOST ((size_t)STATES_MEBIBYTES_MOST << 20)
#define KEY_ELEMENTS 64 /* that are printed of a key that is no text */
#define WALKS_MOST 8    /* for one image: each finds the false trees that are inside those of the walk before */

struct pending_item {
    struct item *item;
    struct value value;
    unsigned depth;
};

void *arena_allocate(struct arena *a, size_t size)
{
    size = (size + 8) & ~(size_t)7; /* Text gets a zero at its end. */
    if (size > a->left) {
        a->left = size + (a->total < BLOCK_MOST ? a->total + BLOCK_LEAST : BLOCK_MOST);
        a->at = xcalloc(a->left, 1);
        a->total += a->left;
        *ARRAY_ADD(a->block, a->blocks) = a->at;
    }
    a->left -= size;
    a->at += size;
    return a->at - size;
}

void *arena_copy(struct arena *a, const void *from, size_t size)
{
    void *to = arena_allocate(a, size);
    return size ? memcpy(to, from, size) : to;
}

void arena_fini(struct arena *a)
{
    for (size_t i = 0; i < a->blocks; i++)
        free(a->block[i]);
    free(a->block);
    *a = (struct arena){0};
}

bool walk_has_room(struct walk *w, uint64_t count, uint64_t size)
{
    const size_t used = w->image->arena.total;
    w->is_too_large |= used > BYTES_MOST || count > (BYTES_MOST - used) / size;
    return !w->is_too_large;
}

bool walk_goes_on(struct walk *w)
{
    w->is_too_large |= ++w->image->items > STATES_VALUES_MOST;
    return !w->is_too_large;
}

void walk_skip_count(struct walk *w, const struct type *t, enum image_part part, uint64_t count)
{
    struct image *image = w->image;
    size_t i = 0;
    while (i < image->skips && image->skip[i].type != t)
        i++;
    if (i == image->skips)
        *ARRAY_ADD(image->skip, image->skips) = (struct image_skip){t, part, 0};
    image->skip[i].count += count;
}

/* ---- lists ---- */

void item_list_add(struct item_list *list, struct label label, struct item item)
{
    item.label = label;
    *ARRAY_ADD(list->item, list->count) = item;
}

static int by_label(const void *a, const void *b)
{
    return label_compare(&((const struct item *)a)->label, &((const struct item *)b)->label);
}

struct item item_list_finish(struct walk *w, struct item_list *list, enum item_shape shape, uint64_t address)
{
    struct item out = {.shape = shape, .address = address, .count = (uint32_t)list->count};
    if (shape == ITEM_TABLE && list->count)
        qsort(list->item, list->count, sizeof *list->item, by_label);
    for (size_t i = 0; i < list->count; i++) {
        if (shape == ITEM_SEQUENCE)
            list->item[i].label = (struct label){.length = (uint32_t)i};
        else if (i && !by_label(&list->item[i - 1], &list->item[i])) /* Keys such as channels cannot be matched. */
            out.shape = ITEM_OPAQUE;
    }
    out.child = arena_copy(&w->image->arena, list->item, list->count * sizeof *list->item);
    free(list->item);
    *list = (struct item_list){0};
    return out;
}

/* ---- values ---- */

static const struct container *container_of(struct walk *w, const struct type *t)
{
    const void *known = map_get(&w->readers, (uintptr_t)t);
    if (!known) {
        known = container_find(t);
        known = known ? known : w;
        map_put(&w->readers, (uintptr_t)t, (void *)(uintptr_t)known);
    }
    return known == w ? NULL : known;
}

static bool is_bytes(struct value v)
{
    const bool is_list = v.type->kind == TYPE_SEQUENCE || v.type->kind == TYPE_ARRAY;
    const struct type *element = is_list ? type_ready(v.type->element) : NULL;
    return element && element->size == 1 && (element->kind == TYPE_UINT || element->is_char);
}

struct item walk_bytes(struct walk *w, uint64_t address, uint64_t length)
{
    if (!walk_has_room(w, length, 1))
        return (struct item){.shape = ITEM_OPAQUE};
    char *text = arena_allocate(&w->image->arena, length);
    const bool is_read = reader_read(w->reader, address, text, length);
    return (struct item){.shape = is_read ? ITEM_TEXT : ITEM_OPAQUE, .text = text, .count = (uint32_t)length};
}

/* Where the elements of a slice or an array are. */
static bool elements_find(struct walk *w, struct value v, uint64_t *start, uint64_t *count)
{
    *start = v.address;
    if (!value_length(w->reader, v, count))
        return false;
    return v.type->kind == TYPE_ARRAY ? !v.bytes : value_copy(w->reader, v, v.type->data_at, start, 8);
}

static struct item list_walk(struct walk *w, struct value v)
{
    uint64_t start, count;
    struct item out = {.shape = ITEM_OPAQUE};
    const bool is_array = v.type->kind == TYPE_ARRAY;
    if (!elements_find(w, v, &start, &count))
        return out;

    if (is_bytes(v)) {
        out = walk_bytes(w, start, count);
    } else if (walk_has_room(w, count, sizeof out)) {
        struct type *element = type_ready(v.type->element);
        out = (struct item){.shape = is_array ? ITEM_RECORD : ITEM_SEQUENCE, .count = (uint32_t)count};
        out.child = arena_allocate(&w->image->arena, count * sizeof out);
        for (uint32_t i = 0; i < count && !w->is_too_large; i++) {
            out.child[i] = walk_value(w, value_at(element, start + i * element->size));
            out.child[i].label.length = i;
        }
    }
    out.address = v.bytes ? 0 : v.address + (is_array ? 0 : v.type->length_at);
    return out;
}

/* Protobuf writes a message's size cache when it encodes the message. */
static bool is_size_cache(const struct type *t, const struct type_field *f)
{
    if (!strcmp(f->name, "sizeCache"))
        return text_ends(t->field[0].type->name, "impl.MessageState");
    return !strcmp(f->name, "XXX_sizecache");
}

static bool is_content(const struct type *t, const struct type_field *f)
{
    return f->type && !f->bits && !is_size_cache(t, f);
}

struct item walk_fields(struct walk *w, struct value v,
                        bool (*is_kept)(const struct type *t, const struct type_field *f))
{
    struct item out = {.shape = ITEM_RECORD, .address = v.address};
    out.child = arena_allocate(&w->image->arena, v.type->fields * sizeof out);
    for (const struct type_field *f = v.type->field; f < v.type->field + v.type->fields; f++) {
        if (!is_kept(v.type, f))
            continue;
        out.child[out.count] = walk_value(w, value_part(v, f->type, f->offset));
        out.child[out.count++].label = (struct label){f->name, (uint32_t)strlen(f->name), LABEL_FIELD};
    }
    return out;
}

struct label walk_key(struct walk *w, struct value key)
{
    if (key.type->kind == TYPE_INTERFACE && !value_deref(w->reader, key, &key))
        return (struct label){"nil", 3, LABEL_KEY};
    if (is_bytes(key)) {
        const struct item text = list_walk(w, key);
        return (struct label){text.text ? text.text : "", text.count, LABEL_STRING};
    }

    struct buffer text = {0};
    const struct item plain = key.type->kind == TYPE_STRUCT ? walk_value(w, key) : (struct item){0};
    if (plain.shape == ITEM_TIME) {
        char time[64];
        item_text(&plain, NULL, NULL, time, sizeof time);
        buffer_add(&text, time, strlen(time));
    } else {
        value_text(w->reader, key, KEY_ELEMENTS, &text);
    }
    const struct label label = {arena_copy(&w->image->arena, text.data, text.length), (uint32_t)text.length, LABEL_KEY};
    free(text.data);
    return label;
}

static struct item map_walk(struct walk *w, struct value v)
{
    struct item_list list = {0};
    struct value_pair *pair;
    size_t count;
    uint64_t length;
    if (!value_length(w->reader, v, &length))
        return (struct item){.shape = ITEM_OPAQUE};
    w->is_too_large |= length > STATES_MAP_MOST;
    /* If entries are missing, another goroutine is changing the map. */
    if (w->is_too_large || !value_map_read(w->reader, v, &pair, &count) || count != length)
        return (struct item){.shape = ITEM_OPAQUE};

    for (size_t i = 0; i < count && walk_goes_on(w); i++) {
        const struct label key = walk_key(w, pair[i].key);
        item_list_add(&list, key, walk_value(w, pair[i].element));
    }
    return item_list_finish(w, &list, v.type->layout == MAP_RING ? ITEM_SEQUENCE : ITEM_TABLE, v.address);
}

struct item walk_pointer(struct walk *w, struct value target, uint64_t address)
{
    const struct container *container = container_of(w, target.type);
    const uint64_t identity[2] = {target.address, (uintptr_t)target.type};
    const uint64_t key = map_key(identity, sizeof identity);
    if (container && container->is_guess && target.address)
        walk_skip_count(w, target.type, IMAGE_VALUES, 1);
    if (target.type->kind == TYPE_OPAQUE || (container && !container->read))
        return (struct item){.shape = ITEM_OPAQUE};
    if (!target.address)
        return (struct item){.shape = ITEM_NIL, .address = address};

    struct item *child = map_get(&w->seen, key);
    if (!child) {
        child = arena_allocate(&w->image->arena, sizeof *child);
        map_put(&w->seen, key, child);
        *ARRAY_ADD(w->pending, w->pendings) = (struct pending_item){child, target, w->depth + 1};
    }
    return (struct item){.shape = ITEM_POINTER, .address = address, .child = child};
}

static struct item pointer_walk(struct walk *w, struct value v)
{
    uint64_t address;
    if (!v.type->element || !value_copy(w->reader, v, v.type->data_at, &address, 8))
        return (struct item){.shape = ITEM_OPAQUE};
    return walk_pointer(w, value_at(type_defined(v.type->element), address ? address + v.type->length_at : 0),
                        v.bytes ? 0 : v.address + v.type->data_at);
}

/* The value in an interface never changes. It is replaced by writing the interface's second word. */
static struct item interface_walk(struct walk *w, struct value v)
{
    struct value held;
    const uint64_t address = v.bytes ? 0 : v.address + 8;
    if (!value_deref(w->reader, v, &held))
        return (struct item){.shape = ITEM_NIL, .address = address};

    const enum type_kind kind = held.type->kind;
    const bool may_nest = kind == TYPE_STRUCT || kind == TYPE_ARRAY || (kind == TYPE_SEQUENCE && !is_bytes(held));
    if (may_nest && !held.bytes)
        return walk_pointer(w, held, address);
    if (kind == TYPE_MAP) { /* It may contain itself. */
        const uint64_t key = value_identity(w->reader, held, &held.address) ? held.address : 0;
        return key ? walk_pointer(w, held, address) : (struct item){.shape = ITEM_NIL, .address = address};
    }
    struct item out = walk_value(w, held);
    out.address = address;
    out.is_indirect = true;
    return out;
}

static struct item number_walk(struct walk *w, struct value v)
{
    struct item out = {.shape = ITEM_NUMBER, .address = v.address};
    bool is_signed;
    const bool is_read = v.type->kind == TYPE_FLOAT
                             ? v.type->size <= 8 && value_copy(w->reader, v, 0, &out.number, v.type->size)
                             : value_integer(w->reader, v, &out.number, &is_signed);
    if (!is_read && !v.bytes)
        return walk_bytes(w, v.address, v.type->size);
    return strcmp(v.type->name, "uintptr") != 0 && is_read ? out : (struct item){.shape = ITEM_OPAQUE};
}

static struct item kind_walk(struct walk *w, struct value v)
{
    struct item out = {.shape = ITEM_OPAQUE};
    const struct container *container;
    switch (v.type->kind) {
    case TYPE_BOOL:
    case TYPE_INT:
    case TYPE_UINT:
    case TYPE_FLOAT: return number_walk(w, v);
    case TYPE_POINTER: return pointer_walk(w, v);
    case TYPE_INTERFACE: return interface_walk(w, v);
    case TYPE_ARRAY:
    case TYPE_SEQUENCE: return list_walk(w, v);
    case TYPE_MAP: return map_walk(w, v);
    case TYPE_VARIANT:
        out = value_deref(w->reader, v, &v) ? walk_value(w, v) : out;
        out.is_variant = true;
        return out;
    case TYPE_STRUCT:
        container = container_of(w, v.type);
        if (container && container->is_guess)
            walk_skip_count(w, v.type, IMAGE_VALUES, 1);
        if (container && (!container->read || container->read(w, v, &out)))
            return out;
        return walk_fields(w, v, is_content);
    case TYPE_OPAQUE: break;
    }
    return out;
}

static struct item c_string_walk(struct walk *w, struct value v)
{
    const char *text;
    size_t length;
    if (!value_bytes(w->reader, v, &text, &length))
        return (struct item){.shape = w->reader->problem == PROBLEM_NIL ? ITEM_NIL : ITEM_OPAQUE};
    return (struct item){
        .shape = ITEM_TEXT, .text = arena_copy(&w->image->arena, text, length), .count = (uint32_t)length};
}

struct item walk_value(struct walk *w, struct value v)
{
    if (!v.type || !walk_goes_on(w))
        return (struct item){.shape = ITEM_OPAQUE};
    const bool is_c_string = w->depth_most && v.type->kind != TYPE_SEQUENCE && value_is_text(v);
    struct item out = is_c_string ? c_string_walk(w, v) : kind_walk(w, v);
    out.type = out.type ? out.type : v.type;
    out.address = v.bytes ? 0 : out.address;
    return out;
}

static void roots_walk(struct walk *w, const struct image_root *root, size_t roots)
{
    struct image *image = w->image;
    if (root->name) {
        image->root = (struct item){.shape = ITEM_RECORD, .count = (uint32_t)roots};
        image->root.child = arena_allocate(&image->arena, roots * sizeof image->root);
        for (size_t i = 0; i < roots; i++) {
            image->root.child[i] = walk_value(w, root[i].value);
            image->root.child[i].label = (struct label){root[i].name, (uint32_t)strlen(root[i].name), LABEL_FIELD};
        }
    } else if (w->depth_most && root->value.type->kind == TYPE_STRUCT) { /* A node is skipped if it is only reached. */
        image->root = walk_fields(w, root->value, is_content);
        image->root.type = root->value.type;
    } else {
        image->root = walk_value(w, root->value);
    }
    for (size_t i = 0; i < w->pendings && walk_has_room(w, 1, 1); i++) {
        const struct pending_item next = w->pending[i];
        w->depth = next.depth;
        if (w->depth_most && w->depth > w->depth_most)
            *next.item = (struct item){.type = next.value.type, .address = next.value.address, .shape = ITEM_OPAQUE};
        else
            *next.item = walk_value(w, next.value);
    }
    image->cost = image->arena.total / sizeof image->root;
}

static void walk_fini(struct walk *w)
{
    map_fini(&w->seen);
    map_fini(&w->readers);
    forest_fini(&w->forest);
    free(w->pending);
}

/* Only a whole walk shows which structs are no trees. The walk is then repeated. */
struct image *image_take(struct reader *r, const struct image_files *files, const struct image_root *root, size_t roots)
{
    struct store *store = r->store;
    struct map plain_nodes = {0};
    struct image *image = NULL;
    bool is_too_large = false;
    r->store = NULL; /* Masking would make different secrets equal. */
    for (int walks = 1; !image && !is_too_large; walks++) {
        struct walk w = {.reader = r, .files = files, .image = xcalloc(1, sizeof *image)};
        w.plain_nodes = walks < WALKS_MOST ? &plain_nodes : NULL;
        roots_walk(&w, root, roots);
        const bool is_settled = forest_settle(&w);
        is_too_large = w.is_too_large;
        if (is_settled && !is_too_large)
            image = w.image;
        else
            image_free(w.image);
        walk_fini(&w);
    }

    r->store = store;
    map_fini(&plain_nodes);
    return image;
}

struct image *image_take_near(struct reader *r, struct value root, unsigned pointers)
{
    struct walk w = {.reader = r, .image = xcalloc(1, sizeof *w.image), .depth_most = pointers};
    roots_walk(&w, &(struct image_root){.value = root}, 1);
    walk_fini(&w);
    if (!w.is_too_large)
        return w.image;
    image_free(w.image);
    return NULL;
}

void image_free(struct image *image)
{
    if (!image)
        return;
    arena_fini(&image->arena);
    free(image->skip);
    free(image);
}
