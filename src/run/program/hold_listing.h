/* A table of lines while it is built. Private to the files hold_*.c. */
#ifndef DRD_PROGRAM_HOLD_LISTING_H
#define DRD_PROGRAM_HOLD_LISTING_H

#include <libelf.h>
#include <stddef.h>

#include "program/go.h"
#include "program/owner.h"
#include "trace/schedule.h"

#define LISTING_REACH 32 /* bytes before a system call instruction that the loader may rewrite */
#define LISTING_RECENT 1024
#define LISTING_TEXT_MOST (1u << 24)

struct listing {
    const struct go_program *go; /* NULL: it is no Go program */
    const char *directory;       /* of the DWARF unit that is being read */
    const uint8_t *code;         /* .text */
    uint64_t low, high;
    struct schedule_lines *head;
    struct schedule_point *point;
    size_t points;
    struct schedule_test *test;
    size_t tests;
    char *text;
    size_t text_size, text_capacity;
    struct listing_file {
        const char *path;
        uint32_t name; /* offset in `text` */
        enum code_owner owner;
        bool is_own, is_under_test;
    } recent[LISTING_RECENT];
    bool has_paths;
    struct listing_source { /* with `has_paths`: one for each name in `text` */
        char *path;
        uint32_t name;
        unsigned depth;
        bool is_project;
    } *source;
    size_t sources;
};

/* Returns the offset in `text`. */
uint32_t listing_name_add(struct listing *l, const char *name);
/* The file is part of Go itself. */
bool listing_is_of_go(struct listing *l, const char *path);
/* Returns the new point, or NULL if the place gets none. */
struct schedule_point *listing_add(struct listing *l, uint64_t address, const char *path, unsigned line);

/* An instruction with a ModRM byte, of the few kinds that make up `count++` or `total += x`. */
struct simple_instruction {
    size_t length;      /* 0: it is none of them */
    bool loads, stores; /* memory other than the stack frame */
    bool reloads;       /* a register from the stack frame */
    bool shuffles;      /* It only moves values among registers and the stack frame. */
};
struct simple_instruction simple_decode(const uint8_t *code);

void places_note(struct listing *l, const struct listing_file *f);
void places_rename(struct listing *l); /* after all points were added; frees the notes */

void listing_read_go(struct listing *l, const struct go_program *g);
void listing_read_dwarf(struct listing *l, Elf *elf);

#endif
