/* The lines of a process at which a plan can delay a thread, by the addresses at which the shim counts visits. */
#ifndef DRD_DIAGNOSE_LINES_H
#define DRD_DIAGNOSE_LINES_H

#include "tracer/tracer.h"
#include "trace/schedule.h"

#define LINES_OBJECTS 8

struct line {
    uint64_t address;
    const char *file; /* as a place names it */
    uint32_t key;     /* schedule_key of its place */
    uint32_t number : 24;
    uint32_t is_first : 1; /* Each arrival is a new visit. */
};

struct lines {
    uint32_t process;
    bool has_paths;
    struct line *line; /* by address */
    size_t count;
    void *table[LINES_OBJECTS]; /* they hold the files' names */
    size_t tables;
};

void lines_init(struct lines *l, struct tracer *t, uint32_t process, bool has_paths);
void lines_fini(struct lines *l);

/* The last line that begins at or before an address; NULL if there is none. */
const struct line *lines_at(const struct lines *l, uint64_t address);
/* The name that places give a file: its base name, with as many folders as tell it from its namesakes. */
const char *lines_file_name(const struct lines *l, const char *path);
/* Writes "FILE:LINE". */
void line_place(const struct line *line, char place[SCHEDULE_PLACE]);
/* The same for a line that is known by the path of its file. */
void lines_place(const struct lines *l, const char *path, unsigned number, char place[SCHEDULE_PLACE]);

#endif
