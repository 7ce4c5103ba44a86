/* The lines of a C, C++ or Rust program. */
#include "program/hold_listing.h"

#include <dwarf.h>
#include <elfutils/libdw.h>
#include <string.h>

#include "program/scopes.h"

#define DEPTH_MOST 64

/* A line that only calls inlined library code, as an atomic operation does, has no row of its own. */
static void inlined_list(struct listing *l, Dwarf_Die *parent, Dwarf_Files *files, uint64_t least, unsigned depth)
{
    Dwarf_Die die;
    if (depth > DEPTH_MOST || dwarf_child(parent, &die))
        return;
    do {
        Dwarf_Attribute attribute;
        Dwarf_Word file;
        Dwarf_Word line;
        Dwarf_Addr base;
        Dwarf_Addr start;
        Dwarf_Addr end;
        const bool is_call = dwarf_tag(&die) == DW_TAG_inlined_subroutine &&
                             !dwarf_formudata(dwarf_attr(&die, DW_AT_call_file, &attribute), &file) &&
                             !dwarf_formudata(dwarf_attr(&die, DW_AT_call_line, &attribute), &line);
        if (is_call && dwarf_ranges(&die, 0, &base, &start, &end) > 0 && start >= least)
            listing_add(l, start, dwarf_filesrc(files, file, NULL, NULL), (unsigned)line);
        inlined_list(l, &die, files, least, depth + 1);
    } while (!dwarf_siblingof(&die, &die));
}

/* The linker moves the rows of discarded functions to address 0. Those of a long function then reach into real code. */
static uint64_t discarded_end(Dwarf_Lines *rows, size_t count, Dwarf_Die *unit, uint64_t text)
{
    Dwarf_Addr base;
    Dwarf_Addr start;
    Dwarf_Addr end;
    Dwarf_Addr first = text;
    if (count)
        dwarf_lineaddr(dwarf_onesrcline(rows, 0), &first);
    if (first >= text)
        return 0;
    uint64_t lowest = UINT64_MAX;
    for (ptrdiff_t at = 0; (at = dwarf_ranges(unit, at, &base, &start, &end)) > 0;)
        if (start >= text && start < lowest)
            lowest = start;
    return lowest;
}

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

static void unit_list(struct listing *l, Dwarf_Die *unit)
{
    Dwarf_Lines *rows;
    Dwarf_Files *files;
    size_t count;
    if (dwarf_getsrclines(unit, &rows, &count))
        return;
    const uint64_t least = discarded_end(rows, count, unit, l->low);
    const char *name = dwarf_diename(unit);
    l->directory = scopes_directory(unit);
    const bool is_of_rust = name && strstr(name, "library/") && unit_owner(l->directory, name, NULL) != CODE_PROJECT;
    if (name && !is_of_rust && !dwarf_getsrcfiles(unit, &files, NULL))
        inlined_list(l, unit, files, least, 0);

    for (size_t i = 0; i < count; i++) {
        Dwarf_Line *row = dwarf_onesrcline(rows, i);
        Dwarf_Addr address = 0;
        bool is_statement = false;
        bool is_end = true;
        int line = 0;
        dwarf_linebeginstatement(row, &is_statement);
        dwarf_lineendsequence(row, &is_end);
        if (!is_statement || is_end || dwarf_lineaddr(row, &address) || dwarf_lineno(row, &line) || address < least)
            continue;

        const char *path = dwarf_linesrc(row, NULL, NULL);
        Dwarf_Addr next = 0;
        listing_add(l, address, path, (unsigned)line);
        if (i + 1 < count && !dwarf_lineaddr(dwarf_onesrcline(rows, i + 1), &next))
            store_list(l, address, next, path, (unsigned)line);
    }
}

void listing_read_dwarf(struct listing *l, Elf *elf)
{
    Dwarf *dwarf = dwarf_begin_elf(elf, DWARF_C_READ, NULL);
    Dwarf_Die unit;
    for (Dwarf_CU *at = NULL; dwarf && !dwarf_get_units(dwarf, at, &at, NULL, NULL, &unit, NULL);)
        unit_list(l, &unit);
    dwarf_end(dwarf);
}
