/* The lines of a C, C++ or Rust program. */
#include "program/hold_listing.h"

#include <elfutils/libdw.h>
#include <string.h>

#include "program/scopes.h"
#include "program/unit_lines.h"

/* A statement that loads and then stores can lose another thread's update. It gets a point before its store. */
static void store_list(struct listing *l, uint64_t address, uint64_t end, const char *path, unsigned line)
{
    bool has_loaded = false;
    while (address >= l->low && address < end && address < l->high - LISTING_REACH) {
        const struct simple_instruction in = simple_decode(l->code + (address - l->low));
        if (in.stores && has_loaded)
            listing_add(l, address, path, line);
        if (!in.length || in.stores)
            return;
        has_loaded |= in.loads;
        address += in.length;
    }
}

static void line_list(void *listing, const struct unit_line *at)
{
    if (!at->is_statement)
        return;
    listing_add(listing, at->address, at->path, at->line);
    store_list(listing, at->address, at->end, at->path, at->line);
}

static void unit_list(struct listing *l, Dwarf_Die *unit)
{
    const char *name = dwarf_diename(unit);
    l->directory = scopes_directory(unit);
    const bool is_of_rust = name && strstr(name, "library/") && unit_owner(l->directory, name, NULL) != CODE_PROJECT;
    unit_lines_visit(unit, &(struct unit_lines){l->low, name && !is_of_rust, line_list, l});
}

void listing_read_dwarf(struct listing *l, Elf *elf)
{
    Dwarf *dwarf = dwarf_begin_elf(elf, DWARF_C_READ, NULL);
    Dwarf_Die unit;
    for (Dwarf_CU *at = NULL; dwarf && !dwarf_get_units(dwarf, at, &at, NULL, NULL, &unit, NULL);)
        unit_list(l, &unit);
    dwarf_end(dwarf);
}
