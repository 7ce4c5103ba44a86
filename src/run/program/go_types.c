/* The layouts are those of Go's src/internal/abi/type.go. */
#include "program/go_types.h"

#include <string.h>

enum { TYPE_FLAGS = 20, TYPE_KIND = 23, TYPE_NAME = 40, TYPE_ELEMENT = 48 };
enum { STRUCT_FIELDS = 56, TYPE_COUNT = 64, STRUCT_CAPACITY = 72, STRUCT_SIZE = 80 };
enum { CHANNEL_SIZE = 64, FUNCTION_ARGUMENTS = 48, FUNCTION_SIZE = 56, UNCOMMON_SIZE = 16 };
enum { FIELD_TYPE = 8, FIELD_OFFSET = 16, FIELD_SIZE = 24 };
enum { KIND_MASK = 31, FLAG_UNCOMMON = 1, FLAG_EXTRA_STAR = 2, FIELDS_MOST = 65536 };

static uint64_t number_of(const uint8_t *bytes, size_t width)
{
    uint64_t number = 0;
    memcpy(&number, bytes, width);
    return number;
}

static uint64_t number_at(const struct go_types *types, uint64_t address)
{
    const uint8_t *bytes = go_bytes(types->program, address, 8);
    return bytes ? number_of(bytes, 8) : 0;
}

/* A name is a byte of flags, a length and the letters. It is cut to fit; `skip` letters are left out. */
static bool name_read(const struct go_types *types, uint64_t address, size_t skip, char name[GO_NAME])
{
    const uint8_t *head = go_bytes(types->program, address, 3);
    if (!head)
        return false;

    size_t length = head[1], start = 3;
    if (types->has_long_lengths)
        length = length << 8 | head[2];
    else if (length & 128)
        length = (length & 127) | (size_t)head[2] << 7;
    else
        start = 2;
    if (length < skip)
        return false;

    length = length - skip < GO_NAME ? length - skip : GO_NAME - 1;
    const uint8_t *letters = go_bytes(types->program, address + start + skip, length);
    if (!letters)
        return false;
    memcpy(name, letters, length);
    name[length] = 0;
    return true;
}

static bool type_name_read(const struct go_types *types, const uint8_t *type, char name[GO_NAME])
{
    uint64_t address = types->range.start + number_of(type + TYPE_NAME, 4);
    return name_read(types, address, type[TYPE_FLAGS] & FLAG_EXTRA_STAR ? 1 : 0, name);
}

uint64_t go_struct_find(const struct go_types *types, const char *name, uint64_t after)
{
    const struct go_range range = types->range;
    const uint8_t *bytes = go_bytes(types->program, range.start, range.size);
    uint64_t at = after >= range.start ? after - range.start + 8 : -range.start % 8;
    for (; bytes && at + STRUCT_SIZE <= range.size; at += 8) {
        const uint8_t *type = bytes + at;
        if ((type[TYPE_KIND] & KIND_MASK) != GO_STRUCT || memcmp(type + TYPE_COUNT, type + STRUCT_CAPACITY, 8) != 0)
            continue;

        char found[GO_NAME];
        const bool is_struct = number_of(type + TYPE_COUNT, 8) < FIELDS_MOST && type_name_read(types, type, found);
        if (is_struct && (!name || !strcmp(found, name)))
            return range.start + at;
    }
    return 0;
}

/* A channel is one pointer, so its descriptor begins with two words of 8. */
uint64_t go_channel_find(const struct go_types *types, uint64_t after)
{
    const struct go_range range = types->range;
    const uint8_t *bytes = go_bytes(types->program, range.start, range.size);
    uint64_t at = after >= range.start ? after - range.start + 8 : -range.start % 8;
    for (; bytes && at + CHANNEL_SIZE <= range.size; at += 8) {
        const uint8_t *type = bytes + at;
        if ((type[TYPE_KIND] & KIND_MASK) == GO_CHAN && number_of(type, 8) == 8 && number_of(type + 8, 8) == 8)
            return range.start + at;
    }
    return 0;
}

uint64_t go_argument_at(const struct go_types *types, uint64_t type, uint64_t i)
{
    const uint8_t *bytes = go_bytes(types->program, type, FUNCTION_SIZE);
    if (!bytes || (bytes[TYPE_KIND] & KIND_MASK) != GO_FUNC || i >= number_of(bytes + FUNCTION_ARGUMENTS, 2))
        return 0;
    const uint64_t first = type + FUNCTION_SIZE + (bytes[TYPE_FLAGS] & FLAG_UNCOMMON ? UNCOMMON_SIZE : 0);
    return go_pointer(types->program, first + 8 * i);
}

bool go_type_read(const struct go_types *types, uint64_t type, struct go_type *out)
{
    const uint8_t *bytes = go_bytes(types->program, type, TYPE_ELEMENT);
    if (!bytes)
        return false;

    enum go_kind kind = bytes[TYPE_KIND] & KIND_MASK;
    *out = (struct go_type){.kind = kind, .size = number_of(bytes, 8)};
    if (kind == GO_ARRAY || kind == GO_CHAN || kind == GO_POINTER || kind == GO_SLICE)
        out->element = go_pointer(types->program, type + TYPE_ELEMENT);
    if (kind == GO_ARRAY || kind == GO_STRUCT)
        out->count = number_at(types, type + TYPE_COUNT);
    return kind != GO_INVALID && kind <= GO_UNSAFE_POINTER && type_name_read(types, bytes, out->name);
}

/* A named type goes on with an UncommonType, which begins with the offset of its package's path. */
bool go_struct_package(const struct go_types *types, uint64_t type, char out[GO_NAME])
{
    const uint8_t *bytes = go_bytes(types->program, type, STRUCT_SIZE + 4);
    if (!bytes || !(bytes[TYPE_FLAGS] & FLAG_UNCOMMON))
        return false;
    return name_read(types, types->range.start + number_of(bytes + STRUCT_SIZE, 4), 0, out);
}

bool go_field_at(const struct go_types *types, uint64_t type, uint64_t i, struct go_field *out)
{
    const struct go_program *g = types->program;
    const uint8_t *bytes = go_bytes(g, type, STRUCT_SIZE);
    if (!bytes || (bytes[TYPE_KIND] & KIND_MASK) != GO_STRUCT || i >= number_of(bytes + TYPE_COUNT, 8))
        return false;

    uint64_t field = go_pointer(g, type + STRUCT_FIELDS) + FIELD_SIZE * i;
    out->type = go_pointer(g, field + FIELD_TYPE);
    out->offset = number_at(types, field + FIELD_OFFSET) >> types->offset_shift;
    return i < FIELDS_MOST && name_read(types, go_pointer(g, field), 0, out->name);
}

bool go_field_find(const struct go_types *types, uint64_t type, const char *name, struct go_field *out)
{
    for (uint64_t i = 0; go_field_at(types, type, i, out); i++)
        if (!strcmp(out->name, name))
            return true;
    return false;
}

/* Every program has runtime.g, and compiled code relies on its field stackguard0 being at offset 16. */
static bool types_check(struct go_types *types)
{
    struct go_field guard;
    if (!go_field_find(types, go_struct_find(types, "runtime.g", 0), "stackguard0", &guard))
        return false;
    types->offset_shift = guard.offset == 32;
    return guard.offset == 16 || guard.offset == 32;
}

bool go_types_init(struct go_types *types, const struct go_program *g)
{
    /* The module first describes the function table and then the code. The types come after that. */
    bool is_after_code = false;
    for (uint64_t i = 0; i < GO_MODULE_WORDS; i++) {
        struct pclntab_function f;
        uint64_t candidate = go_pointer(g, g->module + 8 * i);
        is_after_code |= pclntab_find(&g->table, candidate, &f);
        struct go_range range = go_data_from(g, candidate);
        if (!is_after_code || !range.size)
            continue;

        *types = (struct go_types){.program = g, .range = range};
        if (g->table.version >= PCLNTAB_1_16 && types_check(types))
            return true;
        *types = (struct go_types){.program = g, .range = range, .has_long_lengths = true};
        if (g->table.version <= PCLNTAB_1_16 && types_check(types))
            return true;
    }
    return false;
}
