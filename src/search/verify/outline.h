/* The outline of a source file in one build: its lines that have code, each with a short mark of that code. Marks do
 * not depend on line numbers or addresses, so two builds can be compared without their sources. */
#ifndef DRD_VERIFY_OUTLINE_H
#define DRD_VERIFY_OUTLINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OUTLINE_NAME 200

struct outline_line {
    char function[OUTLINE_NAME]; /* one word; a Go closure has the name of the function around it */
    unsigned line;
    uint16_t
        mark; /* high byte: a hash of the functions that it calls, 0 for none; low byte: bytes of code, at least 1 */
};

struct outline {
    struct outline_line *line; /* sorted by function, then by line */
    size_t count;
};

/* Reads Go's function table, or DWARF. `file` is a base name. The outline is empty if the program has no such file. */
void outline_read(struct outline *o, const char *program, const char *file);
struct java_classes;
void outline_read_java(struct outline *o, const struct java_classes *classes, const char *file);
void outline_fini(struct outline *o);

/* Finds the base name of the file that defines a function of a Go program. */
bool outline_file_of(const char *program, const char *function, char *file, size_t size);

#endif
