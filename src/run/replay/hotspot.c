#include "replay/hotspot.h"

#include <assert.h>
#include <unistd.h>

#include "util/file.h"
#include "util/text.h"

#define ENTRIES_MOST 4096
#define NAME_SIZE 64

struct field_entry {
    uint64_t type, field, field_type;
    int32_t is_static;
    uint64_t offset, address;
};

struct type_entry {
    uint64_t type, superclass;
    int32_t is_oop, is_integer, is_unsigned;
    uint64_t size;
};

struct wanted {
    const struct hotspot_row *row;
    size_t rows;
    uint64_t *slot;
};

uint64_t hotspot_number(const struct hotspot *vm, uint64_t address, size_t size)
{
    uint64_t number = 0;
    assert(size <= sizeof number);
    return file_read_at(vm->memory, &number, size, address) ? number : 0;
}

void hotspot_text(const struct hotspot *vm, uint64_t address, char *out, size_t size)
{
    const ssize_t length = pread(vm->memory, out, size - 1, (off_t)address);
    out[length > 0 ? length : 0] = '\0';
}

static void slots_set(const struct wanted *w, const char *type, const char *field, uint64_t value)
{
    for (const struct hotspot_row *r = w->row; r < w->row + w->rows; r++) {
        if (text_is(r->type, type) && text_is(r->field ?: "", field))
            w->slot[r->slot] = value;
    }
}

/* A table ends with an entry without a type. */
static bool entry_read(const struct hotspot *vm, uint64_t symbol, size_t index, void *entry, size_t size)
{
    const uint64_t table = symbol && index < ENTRIES_MOST ? hotspot_number(vm, symbol, sizeof table) : 0;
    return table && file_read_at(vm->memory, entry, size, table + index * size) && *(const uint64_t *)entry;
}

void hotspot_layout_read(const struct hotspot *vm, const struct hotspot_row *row, size_t rows, uint64_t *slot)
{
    const struct wanted wanted = {row, rows, slot};
    char type[NAME_SIZE], field[NAME_SIZE];
    for (size_t i = 0; i < rows; i++)
        slot[row[i].slot] = HOTSPOT_ABSENT;

    struct field_entry f;
    for (size_t i = 0; entry_read(vm, vm->fields, i, &f, sizeof f); i++) {
        hotspot_text(vm, f.type, type, sizeof type);
        hotspot_text(vm, f.field, field, sizeof field);
        slots_set(&wanted, type, field, f.is_static ? f.address : f.offset);
    }

    struct type_entry t;
    for (size_t i = 0; entry_read(vm, vm->types, i, &t, sizeof t); i++) {
        hotspot_text(vm, t.type, type, sizeof type);
        slots_set(&wanted, type, "", t.size);
    }
}
