/* Types from Go's descriptors, which stripped programs have too. Source: Go's src/internal/abi/type.go. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/bytes.h"
#include "values/type.h"

enum { MAP_KEY = 48, MAP_ELEMENT = 56, MAP_GROUP = 64, METHOD_COUNT = 64 };
enum { TYPE_FLAGS = 20, FLAG_UNCOMMON = 1, POINTER_TO_THIS = 44, POINTER_SIZE = 56 };
enum { UNCOMMON_COUNT = 4, UNCOMMON_METHODS = 8, METHOD_SIZE = 16, INTERFACE_METHODS = 56, INTERFACE_METHOD_SIZE = 8 };

/* An embedded field has the name of its type. */
static bool is_embedded(const struct type_field *f)
{
    const char *dot = strrchr(f->type->name, '.');
    return dot && !strcmp(dot + 1, f->name);
}

static void complete(struct type *t)
{
    struct types *all = t->owner;
    struct go_type read;
    struct go_field field;
    if (!go_type_read(&all->go, t->address, &read))
        return;

    t->count = read.count;
    if (t->kind == TYPE_MAP) {
        t->key = type_of_go(all, go_pointer(all->go.program, t->address + MAP_KEY));
        t->element = type_of_go(all, go_pointer(all->go.program, t->address + MAP_ELEMENT));
    } else if (t->kind == TYPE_INTERFACE) {
        const uint8_t *count = go_bytes(all->go.program, t->address + METHOD_COUNT, 8);
        t->has_methods = count && le64(count);
    } else if (read.kind == GO_STRING) {
        t->element = &type_byte;
    } else if (read.element && read.kind != GO_CHAN) {
        t->element = type_of_go(all, read.element);
    }
    for (uint64_t i = 0; t->kind == TYPE_STRUCT && go_field_at(&all->go, t->address, i, &field); i++) {
        struct type_field f = {xstrdup(field.name), field.offset, .type = type_of_go(all, field.type)};
        f.is_embedded = is_embedded(&f);
        *ARRAY_ADD(t->field, t->fields) = f;
    }
    /* atomic.Pointer[T] keeps an unsafe.Pointer. Its first field, an empty array of *T, has the type. */
    if (t->fields > 1 && !strncmp(t->name, "atomic.Pointer[", strlen("atomic.Pointer["))) {
        struct type *pointers = type_ready(t->field[0].type);
        if (pointers->kind == TYPE_ARRAY)
            t->field[t->fields - 1].type = pointers->element;
    }
}

static enum type_kind kind_of(enum go_kind kind)
{
    switch (kind) {
    case GO_BOOL: return TYPE_BOOL;
    case GO_INT ... GO_INT64: return TYPE_INT;
    case GO_UINT ... GO_UINTPTR: return TYPE_UINT;
    case GO_FLOAT32 ... GO_FLOAT64: return TYPE_FLOAT;
    case GO_ARRAY: return TYPE_ARRAY;
    case GO_CHAN:
    case GO_FUNC:
    case GO_POINTER:
    case GO_UNSAFE_POINTER: return TYPE_POINTER;
    case GO_INTERFACE: return TYPE_INTERFACE;
    case GO_MAP: return TYPE_MAP;
    case GO_SLICE:
    case GO_STRING: return TYPE_SEQUENCE;
    case GO_STRUCT: return TYPE_STRUCT;
    default: return TYPE_OPAQUE;
    }
}

struct type *type_of_go(struct types *all, uint64_t descriptor)
{
    struct type *t = map_get(&all->known, descriptor);
    struct go_type read;
    if (t)
        return t;
    if (!all->go.program || !go_type_read(&all->go, descriptor, &read))
        return &type_opaque;

    t = type_make(all, kind_of(read.kind), read.name, read.size);
    t->length_at = t->kind == TYPE_SEQUENCE ? 8 : 0;
    t->address = descriptor;
    t->complete = complete;
    map_put(&all->known, descriptor, t);
    return t;
}

bool type_go_package(struct types *all, uint64_t descriptor, char out[GO_NAME])
{
    return go_struct_package(&all->go, descriptor, out);
}

static uint32_t word_at(const struct types *all, uint64_t address)
{
    const uint8_t *bytes = go_bytes(all->go.program, address, 4);
    return bytes ? le32(bytes) : 0;
}

/* A method begins with the offsets of its name and its type. The linker keeps one copy of each, and drops the type of a
 * method that no interface calls. */
static bool has_method(const struct types *all, uint64_t uncommon, uint64_t wanted)
{
    const uint32_t name = word_at(all, wanted), type = word_at(all, wanted + 4);
    const uint64_t methods = uncommon + word_at(all, uncommon + UNCOMMON_METHODS);
    const uint32_t count = word_at(all, uncommon + UNCOMMON_COUNT) & UINT16_MAX;
    for (uint64_t i = 0; i < count; i++) {
        const uint32_t own_type = word_at(all, methods + METHOD_SIZE * i + 4);
        if (word_at(all, methods + METHOD_SIZE * i) == name)
            return own_type == type || own_type == UINT32_MAX;
    }
    return false;
}

bool type_go_implements(struct type *t, struct type *interface)
{
    const struct types *all = t->owner;
    const uint32_t offset = word_at(all, t->address + POINTER_TO_THIS);
    const uint64_t pointer = all->go.range.start + offset;
    if (!offset || !(word_at(all, pointer + TYPE_FLAGS) & FLAG_UNCOMMON))
        return false;

    const uint64_t wanted = go_pointer(all->go.program, interface->address + INTERFACE_METHODS);
    const uint32_t count = word_at(all, interface->address + METHOD_COUNT);
    for (uint64_t i = 0; i < count; i++) {
        if (!has_method(all, pointer + POINTER_SIZE, wanted + INTERFACE_METHOD_SIZE * i))
            return false;
    }
    return count != 0;
}

/* A group has an array `slots` of keys with their elements. With GOEXPERIMENT=mapsplitgroup it has the two arrays
 * `keys` and `elems`. `slot` gets the types of a key and of an element as they are stored. */
static bool group_read(struct type *group, struct go_map_group *out, struct type *slot[2])
{
    uint64_t at[2], slots_at;
    const struct type_field *slots = type_field_find(group, "slots", &slots_at);
    struct type *pair = slots ? type_ready(type_ready(slots->type)->element) : NULL;
    const struct type_field *key = type_field_find(pair ? pair : group, pair ? "key" : "keys", &at[0]);
    const struct type_field *element = type_field_find(pair ? pair : group, pair ? "elem" : "elems", &at[1]);
    if (!key || !element)
        return false;

    slot[0] = type_ready(pair ? key->type : type_ready(key->type)->element);
    slot[1] = type_ready(pair ? element->type : type_ready(element->type)->element);
    if (pair)
        *out = (struct go_map_group){group->size, slots_at + at[0], pair->size, slots_at + at[1], pair->size};
    else
        *out = (struct go_map_group){group->size, at[0], slot[0]->size, at[1], slot[1]->size};
    return true;
}

static bool is_stored_as(struct type *t, struct type *slot)
{
    if (type_ready(t)->size > GO_MAP_INLINE_MOST)
        return slot->kind == TYPE_POINTER;
    return type_ready(t)->size == slot->size && type_alignment(t) == type_alignment(slot);
}

/* A map from DWARF or from a signature has no descriptor. Any group with such keys and elements has its layout. */
static struct type *group_find(struct type *map)
{
    struct types *all = map->owner;
    struct go_field first;
    struct go_map_group layout;
    struct type *slot[2];
    if (map->address)
        return type_of_go(all, go_pointer(all->go.program, map->address + MAP_GROUP));

    for (uint64_t at = 0; (at = go_struct_find(&all->go, NULL, at)) != 0;) {
        if (!go_field_at(&all->go, at, 0, &first) || strcmp(first.name, "ctrl") != 0)
            continue;
        struct type *group = type_of_go(all, at);
        if (group_read(group, &layout, slot) && is_stored_as(map->key, slot[0]) && is_stored_as(map->element, slot[1]))
            return group;
    }
    return &type_opaque;
}

bool type_go_map_group(struct type *map, struct go_map_group *out)
{
    struct type *slot[2];
    if (!map->storage && map->owner->go.program)
        map->storage = group_find(map);
    return group_read(map->storage, out, slot);
}

static struct type *builtin(struct types *all, const char *text)
{
    static const struct {
        const char *name;
        enum type_kind kind;
        uint64_t size;
    } rows[] = {
        {"bool", TYPE_BOOL, 1},      {"byte", TYPE_UINT, 1},        {"uint8", TYPE_UINT, 1},
        {"uint16", TYPE_UINT, 2},    {"uint32", TYPE_UINT, 4},      {"uint64", TYPE_UINT, 8},
        {"uint", TYPE_UINT, 8},      {"uintptr", TYPE_UINT, 8},     {"int8", TYPE_INT, 1},
        {"int16", TYPE_INT, 2},      {"int32", TYPE_INT, 4},        {"rune", TYPE_INT, 4},
        {"int64", TYPE_INT, 8},      {"int", TYPE_INT, 8},          {"time.Duration", TYPE_INT, 8},
        {"float32", TYPE_FLOAT, 4},  {"float64", TYPE_FLOAT, 8},    {"pointer", TYPE_POINTER, 8},
        {"any", TYPE_INTERFACE, 16}, {"error", TYPE_INTERFACE, 16}, {"interface{}", TYPE_INTERFACE, 16},
    };
    if (!strcmp(text, "string"))
        return &type_text;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if (strcmp(rows[i].name, text) != 0)
            continue;
        struct type *t = type_make(all, rows[i].kind, text, rows[i].size);
        t->has_methods = !strcmp(text, "error");
        return t;
    }
    return NULL;
}

/* "go.etcd.io/raft/v3" is called "raft" in the names of its types. */
void go_package_name(const char *path, char out[GO_NAME])
{
    snprintf(out, GO_NAME, "%s", path);
    char *last = strrchr(out, '/');
    if (last && last[1] == 'v' && last[2] && !last[2 + strspn(last + 2, "0123456789")]) {
        *last = 0;
        last = strrchr(out, '/');
    }
    if (last)
        memmove(out, last + 1, strlen(last + 1) + 1);
}

/* A package may have another name than its directory, as `raft` in "6.5840/raft1". */
static uint64_t struct_in_package(struct types *all, const char *text, const char *package)
{
    struct go_type read;
    char path[GO_NAME];
    for (uint64_t at = 0; (at = go_struct_find(&all->go, NULL, at)) != 0;) {
        const char *dot = go_type_read(&all->go, at, &read) ? strchr(read.name, '.') : NULL;
        if (dot && !strcmp(dot + 1, text) && type_go_package(all, at, path) && !strcmp(path, package))
            return at;
    }
    return 0;
}

struct go_struct {
    uint64_t address;
    uint64_t key; /* of its name */
};

/* Finding a struct means reading megabytes, and a probe file names dozens. */
static void structs_list(struct types *all)
{
    struct go_type read;
    for (uint64_t at = 0; (at = go_struct_find(&all->go, NULL, at)) != 0;) {
        if (go_type_read(&all->go, at, &read))
            *ARRAY_ADD(all->go_struct, all->go_structs) = (struct go_struct){at, map_text_key(read.name)};
    }
}

/* Several packages may have a type of this name: the one from `package`, or from below it, is meant. */
static struct type *struct_named(struct types *all, const char *text, const char *package)
{
    char own[GO_NAME], name[2 * GO_NAME], path[GO_NAME];
    go_package_name(package, own);
    if (strchr(text, '.'))
        snprintf(name, sizeof name, "%s", text);
    else
        snprintf(name, sizeof name, "%s.%s", own, text);

    const uint64_t name_key = map_text_key(name);
    const uint64_t key = name_key ^ map_text_key(package);
    struct type *known = map_get(&all->known, key);
    if (known)
        return known;
    if (!all->go_structs)
        structs_list(all);

    uint64_t chosen = 0;
    for (size_t i = 0; i < all->go_structs; i++) {
        const uint64_t at = all->go_struct[i].address;
        if (all->go_struct[i].key != name_key)
            continue;
        bool is_own = type_go_package(all, at, path) && !strncmp(path, package, strlen(package));
        chosen = is_own || !chosen ? at : chosen;
        if (is_own)
            break;
    }
    if (!chosen && !strchr(text, '.'))
        chosen = struct_in_package(all, text, package);
    if (chosen)
        map_put(&all->known, key, type_of_go(all, chosen));
    return map_get(&all->known, key);
}

struct type *type_of_go_any(struct types *all, const char *text, const char *package)
{
    enum { ALIGNMENT_AT = 21, DESCRIPTOR_SIZE = 48 };
    char own[GO_NAME], name[2 * GO_NAME];
    go_package_name(package, own);
    snprintf(name, sizeof name, "%s.%s", own, text);
    text = strchr(text, '.') ? text : name;

    const struct go_range range = all->go.range;
    const uint8_t *bytes = all->go.program ? go_bytes(all->go.program, range.start, range.size) : NULL;
    struct type *t = map_get(&all->known, map_text_key(text));
    for (uint64_t at = -range.start % 8; !t && bytes && at + DESCRIPTOR_SIZE <= range.size; at += 8) {
        struct go_type read;
        const uint8_t *alignment = bytes + at + ALIGNMENT_AT;
        const bool may_be_type = *alignment && *alignment <= 8 && alignment[0] == alignment[1];
        if (may_be_type && go_type_read(&all->go, range.start + at, &read) && !strcmp(read.name, text))
            t = type_of_go(all, range.start + at);
    }
    map_put(&all->known, map_text_key(text), t ? t : &type_opaque);
    return t == &type_opaque ? NULL : t;
}

/* "typeof(unstable.entries)" is the type of that field, which may differ between versions. */
static struct type *type_of_field(struct types *all, const char *text, const char *package)
{
    char *name = xstrndup(text, strcspn(text, ")"));
    char *dot = strrchr(name, '.');
    const struct type_field *field = NULL;
    uint64_t offset;
    if (dot) {
        *dot = 0;
        field = type_field_find(type_of_go_name(all, name, package), dot + 1, &offset);
    }
    free(name);
    return field ? type_ready(field->type) : NULL;
}

struct type *type_of_go_name(struct types *all, const char *text, const char *package)
{
    if (!strncmp(text, "typeof(", 7))
        return type_of_field(all, text + 7, package);
    if (*text == '*')
        return type_pointer_to(all, type_of_go_name(all, text + 1, package));
    if (!strncmp(text, "[]", 2))
        return type_slice_of(all, type_of_go_name(all, text + 2, package));
    if (!strncmp(text, "...", 3))
        return type_slice_of(all, type_of_go_name(all, text + 3, package));
    if (!strncmp(text, "map[", 4) && strchr(text, ']')) {
        struct type *t = type_make(all, TYPE_MAP, text, 8);
        char *key = xstrndup(text + 4, strcspn(text + 4, "]"));
        t->key = type_of_go_name(all, key, package);
        t->element = type_of_go_name(all, strchr(text, ']') + 1, package);
        t->kind = t->key && t->element ? TYPE_MAP : TYPE_POINTER;
        t->element = t->kind == TYPE_MAP ? t->element : NULL;
        free(key);
        return t;
    }
    if (!strncmp(text, "chan ", 5) || !strncmp(text, "chan<-", 6) || !strncmp(text, "<-", 2) ||
        !strncmp(text, "func(", 5))
        return type_pointer_to(all, NULL);
    struct type *t = builtin(all, text);
    return t || !all->go.program ? t : struct_named(all, text, package);
}
