#include "program/unit_lines.h"

#include <dwarf.h>

#define DEPTH_MOST 64

/* A line that only calls inlined library code, as an atomic operation does, has no row of its own. */
static void inlined_visit(const struct unit_lines *v, Dwarf_Die *parent, Dwarf_Files *files, uint64_t least,
                          unsigned depth)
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
            v->visit(v->context,
                     &(struct unit_line){start, 0, dwarf_filesrc(files, file, NULL, NULL), (unsigned)line, true});
        inlined_visit(v, &die, files, least, depth + 1);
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

void unit_lines_visit(Dwarf_Die *unit, const struct unit_lines *v)
{
    Dwarf_Lines *rows;
    Dwarf_Files *files;
    size_t count;
    if (dwarf_getsrclines(unit, &rows, &count))
        return;
    const uint64_t least = discarded_end(rows, count, unit, v->text);
    if (v->wants_inlined_calls && !dwarf_getsrcfiles(unit, &files, NULL))
        inlined_visit(v, unit, files, least, 0);

    for (size_t i = 0; i < count; i++) {
        Dwarf_Line *row = dwarf_onesrcline(rows, i);
        Dwarf_Addr address = 0;
        bool is_statement = false;
        bool is_end = true;
        int line = 0;
        dwarf_linebeginstatement(row, &is_statement);
        dwarf_lineendsequence(row, &is_end);
        if (is_end || dwarf_lineaddr(row, &address) || dwarf_lineno(row, &line) || address < least)
            continue;

        Dwarf_Addr next = 0;
        if (i + 1 < count)
            dwarf_lineaddr(dwarf_onesrcline(rows, i + 1), &next);
        v->visit(v->context,
                 &(struct unit_line){address, next, dwarf_linesrc(row, NULL, NULL), (unsigned)line, is_statement});
    }
}
