/* Go's encoding/gob, as its package documentation describes it. A stream defines each type before its first value. The
 * definition is a value too, so one decoder reads both. */
#include "formats/tree.h"

#include <inttypes.h>

#include "util/json_read.h"

enum { BOOL = 1, INT, UINT, FLOAT, BYTES, STRING, COMPLEX, INTERFACE };
enum {
    WIRE_TYPE = 16,
    ARRAY_TYPE,
    COMMON_TYPE,
    SLICE_TYPE,
    STRUCT_TYPE,
    FIELD_TYPE,
    FIELD_LIST,
    MAP_TYPE,
    FIRST_ID = 64
};

#define BUILTIN_FIELDS 7

static const struct field {
    const char *name;
    int64_t type;
} builtin[MAP_TYPE + 1][BUILTIN_FIELDS] = {
    [WIRE_TYPE] = {{"list", ARRAY_TYPE},
                   {"list", SLICE_TYPE},
                   {"struct", STRUCT_TYPE},
                   {"map", MAP_TYPE},
                   {"opaque", SLICE_TYPE},
                   {"opaque", SLICE_TYPE},
                   {"opaque", SLICE_TYPE}},
    [ARRAY_TYPE] = {{"common", COMMON_TYPE}, {"item", INT}, {"length", INT}},
    [COMMON_TYPE] = {{"name", STRING}, {"id", INT}},
    [SLICE_TYPE] = {{"common", COMMON_TYPE}, {"item", INT}},
    [STRUCT_TYPE] = {{"common", COMMON_TYPE}, {"fields", FIELD_LIST}},
    [FIELD_TYPE] = {{"name", STRING}, {"id", INT}},
    [MAP_TYPE] = {{"common", COMMON_TYPE}, {"key", INT}, {"item", INT}},
};

struct reader {
    struct gob_stream *stream;
    const uint8_t *at, *end;
    unsigned depth;
    bool is_bad;
    bool is_continued; /* A definition inside a value ends the message, and the value continues in the next one. */
};

static json_t *value_read(struct reader *r, int64_t id);

static bool steps_take(struct reader *r, size_t count)
{
    r->is_bad |= count > r->stream->steps;
    r->stream->steps -= r->is_bad ? 0 : count;
    return !r->is_bad;
}

static uint64_t unsigned_read(struct reader *r)
{
    r->is_bad |= r->at == r->end;
    if (!steps_take(r, 1))
        return 0;
    const uint8_t first = *r->at++;
    if (first < 0x80)
        return first;
    uint64_t value = 0;
    const int size = 0x100 - first;
    r->is_bad = size > 8 || size > r->end - r->at;
    for (int i = 0; i < size && !r->is_bad; i++)
        value = value << 8 | *r->at++;
    return value;
}

static int64_t signed_read(struct reader *r)
{
    const uint64_t value = unsigned_read(r);
    return (int64_t)(value & 1 ? ~(value >> 1) : value >> 1);
}

static size_t count_read(struct reader *r)
{
    const uint64_t count = unsigned_read(r);
    r->is_bad |= count > (size_t)(r->end - r->at);
    return r->is_bad ? 0 : count;
}

static json_t *string_read(struct reader *r)
{
    const size_t length = count_read(r);
    r->at += length;
    return steps_take(r, length) ? json_stringn_nocheck((const char *)r->at - length, length) : NULL;
}

static json_t *type_find(const struct reader *r, int64_t id, const char *kind)
{
    char key[TEXT_MAX];
    text_number((uint64_t)id, key, sizeof key);
    return json_object_get(json_object_get(r->stream->types, key), kind);
}

static void type_define(struct reader *r, int64_t negated_id)
{
    char key[TEXT_MAX];
    json_t *type = value_read(r, WIRE_TYPE);
    r->is_bad |= json_object_size(type) != 1;
    text_number(-(uint64_t)negated_id, key, sizeof key);
    if (!r->is_bad) {
        r->stream->types = r->stream->types ?: json_object();
        json_object_set(r->stream->types, key, type);
    }
    json_decref(type);
}

static struct field field_of(int64_t id, const json_t *fields, size_t i)
{
    if (id >= WIRE_TYPE && id <= MAP_TYPE)
        return i < BUILTIN_FIELDS ? builtin[id][i] : (struct field){0};
    const json_t *field = json_array_get(fields, i);
    return (struct field){jr_text(field, "name"), (int64_t)jr_uint(field, "id")};
}

static json_t *struct_read(struct reader *r, int64_t id)
{
    /* An interface among the fields may define this type again. */
    json_t *fields = json_incref(json_object_get(type_find(r, id, "struct"), "fields"));
    json_t *tree = json_object();
    for (size_t i = 0; i < json_array_size(fields) && !r->stream->is_exact && steps_take(r, 1); i++) {
        const struct field f = field_of(id, fields, i);
        const bool is_number = f.type == INT || f.type == UINT;
        json_object_set_new(tree, f.name, f.type == BOOL ? json_false() : is_number ? json_integer(0) : json_null());
    }
    for (uint64_t number = 0, delta; (delta = unsigned_read(r)) != 0;) {
        number += delta;
        const struct field f = field_of(id, fields, number - 1);
        json_object_set_new(tree, f.name, value_read(r, f.type));
    }
    json_decref(fields);
    return tree;
}

static json_t *list_read(struct reader *r, int64_t item)
{
    json_t *tree = json_array();
    for (size_t count = count_read(r); count && !r->is_bad; count--)
        json_array_append_new(tree, value_read(r, item));
    return tree;
}

static json_t *map_read(struct reader *r, int64_t key_type, int64_t item)
{
    json_t *tree = json_object();
    for (size_t count = count_read(r); count && !r->is_bad; count--) {
        char number[TEXT_MAX];
        json_t *key = value_read(r, key_type);
        r->is_bad |= r->stream->is_exact && !json_is_string(key) && !json_is_integer(key);
        snprintf(number, sizeof number, r->stream->is_exact ? "%lld" : "%llu", json_integer_value(key));
        json_object_set_new(tree, json_string_value(key) ?: number, value_read(r, item));
        json_decref(key);
    }
    return tree;
}

/* A value that is no struct is sent as the only field of one. */
static json_t *whole_read(struct reader *r, int64_t id)
{
    if (!type_find(r, id, "struct") && unsigned_read(r))
        r->is_bad = true;
    json_t *tree = value_read(r, id);
    json_object_set(tree, TREE_TYPE, json_object_get(json_object_get(type_find(r, id, "struct"), "common"), "name"));
    return tree;
}

static json_t *interface_read(struct reader *r)
{
    const size_t name = count_read(r);
    if (!name)
        return json_null();
    r->at += name;
    int64_t id;
    while ((id = signed_read(r)) < 0) {
        type_define(r, id);
        count_read(r);
        r->is_continued = true;
    }
    count_read(r);
    return whole_read(r, id);
}

static json_t *compound_read(struct reader *r, int64_t id)
{
    const json_t *list = type_find(r, id, "list");
    const json_t *map = type_find(r, id, "map");
    if (id == INTERFACE)
        return interface_read(r);
    if (list || id == FIELD_LIST)
        return list_read(r, list ? (int64_t)jr_uint(list, "item") : FIELD_TYPE);
    if (map)
        return map_read(r, (int64_t)jr_uint(map, "key"), (int64_t)jr_uint(map, "item"));
    if ((id >= WIRE_TYPE && id <= MAP_TYPE) || type_find(r, id, "struct"))
        return struct_read(r, id);
    r->is_bad |= !type_find(r, id, "opaque");
    return string_read(r);
}

static json_t *number_read(struct reader *r, int64_t id)
{
    const uint64_t bits = unsigned_read(r), swapped = __builtin_bswap64(bits);
    double real;
    memcpy(&real, &swapped, sizeof real);
    if (r->stream->is_exact && id == FLOAT)
        return json_real(real) ?: json_sprintf("%g", real);
    return r->stream->is_exact && bits > INT64_MAX ? json_sprintf("%" PRIu64, bits) : json_integer((json_int_t)bits);
}

static json_t *value_read(struct reader *r, int64_t id)
{
    switch (id) {
    case BOOL: return json_boolean(unsigned_read(r));
    case INT: return json_integer(signed_read(r));
    case UINT:
    case FLOAT: return number_read(r, id);
    case BYTES:
    case STRING: return string_read(r);
    default: break;
    }
    r->is_bad |= ++r->depth > TREE_DEPTH_MOST;
    json_t *tree = r->is_bad ? NULL : compound_read(r, id);
    r->depth--;
    return tree;
}

size_t gob_read(struct gob_stream *s, const uint8_t *data, size_t length, json_t **tree)
{
    struct reader r = {s, data, .end = data + length};
    const size_t size = count_read(&r);
    const uint8_t *end = r.at + size;
    const int64_t id = signed_read(&r);
    json_t *value = NULL;
    if (id <= -FIRST_ID)
        type_define(&r, id);
    else if (id >= FIRST_ID && s->types)
        value = whole_read(&r, id);
    else
        return 0;
    if (r.is_bad || (r.at != end && !r.is_continued)) {
        json_decref(value);
        return 0;
    }
    *tree = value;
    return (size_t)(r.at - data);
}
