/* The lines and functions that one program or library has of the changed files. */
#ifndef DRD_CHANGES_LINE_TABLE_H
#define DRD_CHANGES_LINE_TABLE_H

#include "changes/run_files.h"
#include "tracer/tracer.h"

struct file_table {
    struct tracked_file *file;
    struct line_address {
        unsigned line;
        bool is_statement;
        uint64_t address; /* in the object's file */
    } *row;               /* by line */
    size_t rows;
    struct declaration {
        unsigned line;
        uint64_t size; /* of its code; 0: not known */
        char *name;
        bool is_template; /* of C++ */
    } *function;          /* by line. It has no closures, whose lines count for the function around them. */
    size_t functions;
};

struct line_table {
    struct file_table **file;
    size_t files;
    bool has_lines; /* The object has debug information, or is a Go program. */
};

struct line_table line_table_read(const struct run_files *run, const struct tracer_object *object);
void line_table_fini(struct line_table *t);
/* The index of the first row from this line on. */
size_t file_table_row(const struct file_table *t, unsigned line);
bool file_table_has(const struct file_table *t, unsigned line);

#endif
