#include "order/go_globals.h"

#include <dwarf.h>
#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"
#include "values/resolve.h"

#define ELEMENTS_MOST 256
#define PROJECT_READS 20000 /* for one variable; a read takes about 1 us */
#define LIBRARY_READS 500
#define PIECE_MOST 65536

/* ---- variables ---- */

static bool is_wanted(const char *name)
{
    static const char *const skipped[] = {"runtime.", "runtime/", "internal/", "testing.", "testing/", "sync.",
                                          "syscall.", "reflect.", "unicode.",  "vendor/",  "main.",    NULL};
    return !text_starts_any(name, skipped) && !strstr(name, "..") && !strchr(name, ':');
}

/* Go writes a location as a block even in DWARF 5, where dwarf_getlocation refuses that form. */
static uint64_t address_of(Dwarf_Die *die)
{
    Dwarf_Attribute attribute;
    Dwarf_Block block;
    uint64_t address = 0;
    const bool has_location = !dwarf_formblock(dwarf_attr(die, DW_AT_location, &attribute), &block);
    if (has_location && block.length == 1 + sizeof address && *block.data == DW_OP_addr)
        memcpy(&address, block.data + 1, sizeof address);
    return address;
}

static void unit_read(struct go_globals *all, Dwarf_Die *unit)
{
    struct program *p = all->program;
    Dwarf_Die die;
    for (int end = dwarf_child(unit, &die); !end; end = dwarf_siblingof(&die, &die)) {
        const char *name = dwarf_tag(&die) == DW_TAG_variable ? dwarf_diename(&die) : NULL;
        const uint64_t address = name ? address_of(&die) : 0;
        if (address && !strcmp(name, "syscall.envs"))
            all->environment = address + all->bias;
        if (address && is_wanted(name))
            *ARRAY_ADD(all->global, all->count) = (struct go_global){
                name, address + all->bias, type_of_dwarf(&p->types, &die), go_function_owner(p->go, name)};
    }
}

void go_globals_open(struct go_globals *all, const char *path, uint64_t bias)
{
    const struct tracer_object file = {.path = path, .file = path, .base = bias};
    *all = (struct go_globals){.bias = bias, .file = xmemdup(&file, sizeof file)};
    struct program *p = all->program = program_open(all->file, 1);
    program_read_dwarf(p);
    Dwarf_Die unit;
    for (Dwarf_CU *cu = NULL; p->objects && !dwarf_get_units(p->object->dwarf, cu, &cu, NULL, NULL, &unit, NULL);)
        if (dwarf_srclang(&unit) == DW_LANG_Go)
            unit_read(all, &unit);
}

void go_globals_close(struct go_globals *all)
{
    program_close(all->program);
    free(all->file);
    free(all->global);
    *all = (struct go_globals){0};
}

/* ---- copies ---- */

struct piece {
    uint64_t address, size;
};

struct copying {
    int memory;
    unsigned reads_left;
    struct buffer *pieces;
};

static size_t piece_read(void *context, uint64_t address, void *to, size_t size)
{
    struct copying *c = context;
    if (!c->reads_left || size > PIECE_MOST || pread(c->memory, to, size, (off_t)address) != (ssize_t)size)
        return 0;
    c->reads_left--;
    buffer_add(c->pieces, &(struct piece){address, size}, sizeof(struct piece));
    buffer_add(c->pieces, to, size);
    return size;
}

void go_copy_take(const struct go_globals *all, size_t index, int memory, struct go_copy *out)
{
    static struct reader reader; /* It is too large for the stack. */
    static uint8_t bytes[PIECE_MOST];
    const struct go_global *g = &all->global[index];
    struct buffer text = {0};
    struct copying copying = {memory, owner_is_library(g->owner) ? LIBRARY_READS : PROJECT_READS, &out->pieces};
    const struct value value = value_at(g->type, g->address);
    *out = (struct go_copy){0};
    reader.types = &all->program->types;
    reader.read = piece_read;
    reader.context = &copying;
    reader.is_uncached = true;
    piece_read(&copying, g->address, bytes, value.type->size); /* Printing skips channels and capacities. */
    value_text(&reader, value, ELEMENTS_MOST, &text);
    reader_reset(&reader);
    buffer_add(&text, "", 1);
    out->text = (char *)text.data;
}

static bool pieces_compare(const struct go_copy *c, int memory, bool restores)
{
    static uint8_t now[PIECE_MOST];
    bool differs = false;
    struct piece piece;
    for (size_t at = 0; at < c->pieces.length; at += sizeof piece + piece.size) {
        const uint8_t *old = c->pieces.data + at + sizeof piece;
        memcpy(&piece, c->pieces.data + at, sizeof piece);
        if (pread(memory, now, piece.size, (off_t)piece.address) < 0 || !memcmp(now, old, piece.size))
            continue;
        differs = true;
        if (!restores || pwrite(memory, old, piece.size, (off_t)piece.address) < 0)
            break;
    }
    return differs;
}

bool go_copy_differs(const struct go_copy *c, int memory)
{
    return pieces_compare(c, memory, false);
}

void go_copy_restore(const struct go_copy *c, int memory)
{
    pieces_compare(c, memory, true);
}

void go_copy_fini(struct go_copy *c)
{
    free(c->text);
    free(c->pieces.data);
    *c = (struct go_copy){0};
}
