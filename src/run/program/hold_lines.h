/* The lines at which a thread can be held: those of a program's own code, from Go's function table or from DWARF. */
#ifndef DRD_PROGRAM_HOLD_LINES_H
#define DRD_PROGRAM_HOLD_LINES_H

#include <stdbool.h>

/* Writes a struct schedule_lines (trace/schedule.h). False: `path` is no x86-64 ELF file, or the write failed.
 * A place has the base name of its file. With `has_paths`, files that share that name get folders too. */
bool hold_lines_write(const char *path, bool has_paths, int output);

#endif
