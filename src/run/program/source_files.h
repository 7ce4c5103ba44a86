/* The project's source files that a program's line table names. */
#ifndef DRD_PROGRAM_SOURCE_FILES_H
#define DRD_PROGRAM_SOURCE_FILES_H

/* Reads Go's own table (from Go 1.16 on), or else DWARF. A file may be visited several times. Its path is relative only
 * if the build has trimmed it. */
void source_files_visit(const char *program, void (*visit)(void *context, const char *file), void *context);

#endif
