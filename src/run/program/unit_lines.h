/* The addresses of the lines of a DWARF unit. */
#ifndef DRD_PROGRAM_UNIT_LINES_H
#define DRD_PROGRAM_UNIT_LINES_H

#include <elfutils/libdw.h>
#include <stdbool.h>

struct unit_line {
    uint64_t address, end; /* `end` is 0 if it is not known. */
    const char *path;      /* may be NULL */
    unsigned line;
    bool is_statement; /* Otherwise it is a part of one, which the compiler may have moved. */
};

struct unit_lines {
    uint64_t text; /* the lowest address of the file's code */
    bool wants_inlined_calls;
    void (*visit)(void *context, const struct unit_line *line);
    void *context;
};

void unit_lines_visit(Dwarf_Die *unit, const struct unit_lines *v);

#endif
