/* The lines at which a thread can be held: those of a program's own code, from Go's function table or from DWARF. */
#ifndef DRD_PROGRAM_HOLD_LINES_H
#define DRD_PROGRAM_HOLD_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Writes a struct schedule_lines (trace/schedule.h). False: `path` is no x86-64 ELF file, or the write failed.
 * A place has the base name of its file. With `has_paths`, files that share that name get folders too. */
bool hold_lines_write(const char *path, bool has_paths, int output);

/* Adjacent x86-64 instructions of one line of Go. */
struct go_stretch {
    /* After the slow path of an inlined call, such as Unlock, the next line begins by reloading registers. The fast
     * path jumps over these instructions, so a point there would be missed. This offset comes after them. */
    size_t begin;
    /* It only prepares registers. The compiler gives such code the line that needs the values, and may put it before
     * other lines. */
    bool is_shuffle;
};
/* It may read INSTRUCTION_MOST bytes after the code. */
struct go_stretch go_stretch_read(const uint8_t *code, size_t size);

#endif
