/* Types from Go's descriptors, which stripped programs have too. Source: Go's src/internal/abi/type.go. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "probe/type.h"
#include "util/alloc.h"
#include "util/bytes.h"

enum { TYPE_FLAGS = 20, MAP_KEY = 48, MAP_ELEMENT = 56, METHOD_COUNT = 64, STRUCT_END = 80, FLAG_UNCOMMON = 1 };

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
    const uint8_t *type = go_bytes(all->go.program, descriptor, STRUCT_END + 4);
    if (!type || !(type[TYPE_FLAGS] & FLAG_UNCOMMON))
        return false;
    const uint64_t name = all->go.range.start + le32(type + STRUCT_END);
    const uint8_t *head = go_bytes(all->go.program, name, 2);
    const uint8_t *letters = head && head[1] < 128 ? go_bytes(all->go.program, name + 2, head[1]) : NULL;
    if (letters)
        snprintf(out, GO_NAME, "%.*s", head[1], (const char *)letters);
    return letters != NULL;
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
static void package_name(const char *path, char out[GO_NAME])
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

/* Several packages may have a type of this name: the one from `package`, or from below it, is meant. */
static struct type *struct_named(struct types *all, const char *text, const char *package)
{
    char own[GO_NAME], name[2 * GO_NAME], path[GO_NAME];
    package_name(package, own);
    if (strchr(text, '.'))
        snprintf(name, sizeof name, "%s", text);
    else
        snprintf(name, sizeof name, "%s.%s", own, text);

    const uint64_t key = map_key(name, strlen(name)) ^ map_key(package, strlen(package));
    struct type *known = map_get(&all->known, key);
    if (known)
        return known;
    uint64_t chosen = 0;
    for (uint64_t at = 0; (at = go_struct_find(&all->go, name, at)) != 0;) {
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

struct type *type_of_go_name(struct types *all, const char *text, const char *package)
{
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
