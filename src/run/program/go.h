/* A Go program, read from its ELF file. Symbols and DWARF are not needed. Go 1.13 and later.
 *
 * Every address that goes in or comes out is an address of the running process: the address in the file plus `bias`. */
#ifndef DRD_PROGRAM_GO_H
#define DRD_PROGRAM_GO_H

#include "program/pclntab.h"

struct go_range {
    uint64_t start, size;
};

struct go_program {
    struct pclntab table;
    uint64_t bias;
    uint64_t trees;               /* for pclntab_call */
    uint64_t module;              /* runtime.firstmoduledata */
    struct go_range variables[2]; /* .data and .bss: the global variables that hold pointers */
    char root[256];               /* GOROOT/src/; "" with -trimpath */
    char main_module[256];        /* its path; "" if the program does not say */
    struct go_file *file;         /* private */
};

/* `bias` is what the loader added to the file's addresses; it is 0 unless the program is position-independent.
 * Returns NULL if the file cannot be read or is no Go program. */
struct go_program *go_open(const char *path, uint64_t bias);
void go_close(struct go_program *g); /* accepts NULL */

/* The file's content at an address, or NULL if it does not have `size` bytes there. Pointers in it lack the bias. */
const uint8_t *go_bytes(const struct go_program *g, uint64_t address, size_t size);
/* A pointer in the file's content, with the bias added; 0 if it is nil or not in the file. */
uint64_t go_pointer(const struct go_program *g, uint64_t address);
/* The data from an address to the end of its section; the size is 0 for code and for what is not in the file. */
struct go_range go_data_from(const struct go_program *g, uint64_t address);

/* The fields of runtime.moduledata move between versions of Go. A reader tries this many words and checks each. */
#define GO_MODULE_WORDS 64

/* ---- frames ---- */

/* The innermost function at an address, which may be inlined. Its caller is at `caller`, or is the next frame if that
 * is 0. */
struct go_scope {
    const char *function, *file; /* `file` is NULL if it is not known */
    unsigned line;
    uint64_t caller;
};
bool go_scope(const struct go_program *g, uint64_t pc, struct go_scope *scope); /* false outside Go's code */

/* An address in the code, with the stack pointer and the frame pointer there. */
struct go_place {
    uint64_t pc, stack, base;
    uint64_t link; /* arm64: the innermost function may have its return address only in x30 */
    bool here;     /* `pc` is the next instruction to run, not a return address */
};
/* Moves to the calling frame. False if no Go function called. `memory` is the process's /proc/PID/mem. */
bool go_caller(const struct go_program *g, int memory, struct go_place *at);
/* A word of the process's memory; 0 if it cannot be read. */
uint64_t go_word(int memory, uint64_t address);

#endif
