/* The lines at which a thread can be held: those of a program's own code, from Go's function table or from DWARF. */
#ifndef DRD_PROGRAM_HOLD_LINES_H
#define DRD_PROGRAM_HOLD_LINES_H

#include <stdbool.h>

/* Writes a struct schedule_lines (trace/schedule.h). False: `path` is no x86-64 ELF file, or the write failed. */
bool hold_lines_write(const char *path, int output);

#endif
