#include "values/type.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

#define DEPTH_MOST 16 /* of structs in structs: a damaged file may describe a circle */

#define RECENT_FIELDS 128

struct found_field {
    const struct type_field *field;
    uint64_t offset;
};

struct type type_int = {.kind = TYPE_INT, .name = "int", .size = 8};
struct type type_uint = {.kind = TYPE_UINT, .name = "uint64", .size = 8};
struct type type_float = {.kind = TYPE_FLOAT, .name = "float", .size = 8};
struct type type_bool = {.kind = TYPE_BOOL, .name = "bool", .size = 1};
struct type type_byte = {.kind = TYPE_UINT, .name = "byte", .size = 1};
struct type type_text = {.kind = TYPE_SEQUENCE, .name = "string", .size = 16, .element = &type_byte, .length_at = 8};
struct type type_opaque = {.name = "void", .size = 1};

struct type *type_make(struct types *all, enum type_kind kind, const char *name, uint64_t size)
{
    static uint64_t made;
    struct type *t = xmalloc(sizeof *t);
    *t = (struct type){.kind = kind, .name = xstrdup(name ? name : ""), .size = size, .serial = ++made, .owner = all};
    *ARRAY_ADD(all->all, all->count) = t;
    return t;
}

struct type *type_pointer_to(struct types *all, struct type *target)
{
    struct type *t = type_make(all, TYPE_POINTER, "pointer", 8);
    t->element = target;
    return t;
}

struct type *type_slice_of(struct types *all, struct type *element)
{
    struct type *t = type_make(all, TYPE_SEQUENCE, "slice", 24);
    t->element = element;
    t->length_at = 8;
    return t;
}

void type_complete(struct type *t)
{
    void (*complete)(struct type *) = t->complete;
    t->complete = NULL;
    complete(t);
}

static uint64_t alignment(struct type *t, int depth)
{
    t = type_ready(t);
    if (depth == DEPTH_MOST)
        return 1;
    if (t->kind == TYPE_ARRAY)
        return alignment(t->element, depth + 1);
    if (t->kind != TYPE_STRUCT)
        return t->size && t->size < 8 ? t->size : 8;

    uint64_t most = 1;
    for (size_t i = 0; i < t->fields && most < 8; i++) {
        uint64_t own = alignment(t->field[i].type, depth + 1);
        most = own > most ? own : most;
    }
    return most;
}

uint64_t type_alignment(struct type *t)
{
    return alignment(t, 0);
}

static const struct type_field *field_find(struct type *t, const char *name, uint64_t *offset, int depth)
{
    t = type_defined(t);
    if ((t->kind != TYPE_STRUCT && t->kind != TYPE_MAP) || depth == DEPTH_MOST)
        return NULL;
    for (size_t i = 0; i < t->fields; i++) {
        if (!strcmp(t->field[i].name, name)) {
            *offset = t->field[i].offset;
            return &t->field[i];
        }
    }
    for (size_t i = 0; i < t->fields; i++) {
        const struct type_field *f = &t->field[i];
        const struct type_field *inner = f->is_embedded ? field_find(f->type, name, offset, depth + 1) : NULL;
        if (inner) {
            *offset += f->offset;
            return inner;
        }
        if (f->is_embedded && f->type && f->type->lacks_definition)
            t->lacks_definition = true;
    }
    return NULL;
}

const struct type_field *type_field_find(struct type *t, const char *name, uint64_t *offset)
{
    return field_find(t, name, offset, 0);
}

/* A node has a hundred fields, and each hit asks for the same few, by the same strings. */
const struct type_field *type_field_find_cached(struct type *t, const char *name, uint64_t *offset)
{
    t = type_ready(t);
    if (!t->owner || !t->fields)
        return field_find(t, name, offset, 0);
    if (!t->recent)
        t->recent = xcalloc(RECENT_FIELDS, sizeof *t->recent);

    struct found_field *found = &t->recent[((uintptr_t)name * UINT64_C(0x9e3779b97f4a7c15) >> 48) % RECENT_FIELDS];
    if (!found->field || strcmp(found->field->name, name) != 0)
        found->field = field_find(t, name, &found->offset, 0);
    if (found->field)
        *offset = found->offset;
    return found->field;
}

void types_fini(struct types *all)
{
    for (size_t i = 0; i < all->count; i++) {
        struct type *t = all->all[i];
        for (size_t k = 0; k < t->fields; k++)
            free(t->field[k].name);
        free(t->field);
        free(t->recent);
        free(t->name);
        free(t);
    }
    free(all->all);
    free(all->go_struct);
    map_fini(&all->known);
    *all = (struct types){0};
}
