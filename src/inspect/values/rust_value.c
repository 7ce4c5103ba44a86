#include "values/rust_value.h"

#include "util/text.h"

#define WRAPPERS_MOST 8

bool rust_is_option(const struct type *t)
{
    return t->kind == TYPE_VARIANT && text_starts(t->name, "Option<");
}

bool rust_is_lock(const struct type *t)
{
    static const char *const names[] = {"Mutex<", "RwLock<", "RefCell<", "Cell<", NULL};
    return t->kind == TYPE_STRUCT && text_starts_any(t->name, names);
}

const struct type_field *rust_lock_cell(struct type *t)
{
    for (size_t i = 0; rust_is_lock(t) && i < t->fields; i++) {
        if (text_starts(t->field[i].type->name, "UnsafeCell<") && type_ready(t->field[i].type)->fields == 1)
            return &t->field[i];
    }
    return NULL;
}

struct type *rust_lock_content(struct type *t)
{
    const struct type_field *cell = rust_lock_cell(t);
    return cell ? type_ready(cell->type->field->type) : NULL;
}

const struct type_field *rust_only_field(struct type *t)
{
    const struct type_field *only = NULL;
    for (size_t i = 0; t->kind == TYPE_STRUCT && i < t->fields; i++) {
        if (!type_ready(t->field[i].type)->size)
            continue;
        if (only)
            return NULL;
        only = &t->field[i];
    }
    return only;
}

struct value rust_name_of(struct reader *r, struct value v)
{
    for (int depth = 0; depth < WRAPPERS_MOST && v.type && v.type->is_rust; depth++) {
        const struct type_field *only = rust_only_field(v.type);
        struct value held;
        if (only)
            v = value_part(v, only->type, only->offset);
        else if (!rust_is_option(v.type) || !value_deref(r, v, &held) || !held.type)
            break;
        else
            v = held.type->fields ? held : value_string(r, "", 0);
    }
    return v;
}

const char *rust_short_name(const char *name, size_t *length)
{
    name = text_without(name, "PhantomData<");
    const char *end = name + strcspn(name, "<>");
    const char *colon = memrchr(name, ':', (size_t)(end - name));
    name = colon ? colon + 1 : name;
    *length = (size_t)(end - name);
    return name;
}

bool rust_type_name(struct reader *r, struct value v, struct value *out)
{
    uint64_t number;
    bool is_signed;
    if (!value_settle(r, v, &v))
        return false;

    const char *name = v.type ? v.type->name : "";
    if (v.type && (v.type->kind == TYPE_INT || v.type->kind == TYPE_UINT)) {
        if (!value_integer(r, v, &number, &is_signed))
            return false;
        for (size_t i = 0; i < v.type->fields; i++)
            name = v.type->field[i].offset == number ? v.type->field[i].name : name;
    }
    size_t length;
    name = rust_short_name(name, &length);
    *out = value_string(r, name, length);
    return true;
}

/* ---- VecDeque: alloc/src/collections/vec_deque/mod.rs ---- */

struct ring {
    uint64_t start, capacity, head, length;
};

static bool ring_read(struct reader *r, struct value v, struct ring *out)
{
    const struct value buffer = value_part(v, v.type->storage, v.type->data_at);
    uint64_t start_at, capacity_at, head_at;
    if (!type_inner_find(buffer.type, NULL, &start_at) || !type_inner_find(buffer.type, "cap", &capacity_at) ||
        !type_field_find(v.type, "head", &head_at))
        return reader_fails(r, PROBLEM_TYPE, v.type);
    return value_copy(r, buffer, start_at, &out->start, 8) && value_copy(r, buffer, capacity_at, &out->capacity, 8) &&
           value_copy(r, v, head_at, &out->head, 8) && value_length(r, v, &out->length);
}

bool rust_ring_element(struct reader *r, struct value ring, int64_t index, struct value *out)
{
    struct ring at;
    struct type *element = type_ready(ring.type->element);
    if (!ring_read(r, ring, &at))
        return false;

    const uint64_t position = (uint64_t)index + (index < 0 ? at.length : 0);
    if (r->read && (position >= at.length || !at.capacity))
        return reader_fails(r, PROBLEM_RANGE, NULL);
    *out = value_at(element, r->read ? at.start + (at.head + position) % at.capacity * element->size : 0);
    return true;
}

bool list_bytes_read(struct reader *r, struct value list, struct value first, size_t from, size_t count, uint8_t *out)
{
    struct ring at;
    if (!count || !value_settle(r, list, &list))
        return !count;
    const uint64_t size = first.type->size;
    if (list.type->kind != TYPE_MAP)
        return reader_read(r, first.address + from * size, out, (count - from) * size);
    if (!ring_read(r, list, &at) || at.head > at.capacity)
        return false;

    const uint64_t before_end = at.capacity - at.head < count ? at.capacity - at.head : count;
    if (from > before_end)
        return reader_read(r, at.start + (from - before_end) * size, out, (count - from) * size);
    return reader_read(r, first.address + from * size, out, (before_end - from) * size) &&
           reader_read(r, at.start, out + (before_end - from) * size, (count - before_end) * size);
}

struct value list_element(struct reader *r, struct value list, struct value first, size_t index)
{
    struct value element = value_at(first.type, first.address + index * first.type->size);
    if (list.type->is_rust && value_settle(r, list, &list) && list.type->kind == TYPE_MAP)
        rust_ring_element(r, list, (int64_t)index, &element);
    return element;
}
