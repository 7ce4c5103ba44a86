/* The function table that every Go program carries, stripped or not (.gopclntab). For an address it gives the function,
 * file, line, inlined calls and frame size. The formats are those of Go 1.13, 1.16, 1.18 and 1.20, which later versions
 * keep; see src/runtime/{symtab,runtime2,symtabinl}.go. x86-64 and arm64.
 *
 * The table may be truncated or hold anything: nothing outside it is read. go.h opens the table of a program file. */
#ifndef DRD_PROGRAM_PCLNTAB_H
#define DRD_PROGRAM_PCLNTAB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum pclntab_version { PCLNTAB_1_13, PCLNTAB_1_16, PCLNTAB_1_18, PCLNTAB_1_20 };

struct pclntab {
    const uint8_t *bytes; /* not owned */
    size_t size;
    enum pclntab_version version;
    unsigned shortest;                           /* instruction, in bytes: what code is counted in */
    uint64_t text;                               /* the address that entries are counted from */
    uint64_t functions;                          /* how many */
    uint64_t names, units, files, values, index; /* where its parts begin */
};

struct pclntab_function {
    uint64_t entry, end; /* its addresses; `end` includes the padding after it */
    uint64_t record;     /* where the table tells of it, behind the entry */
};

/* False if it is none, or of a version that is not known. */
bool pclntab_open(struct pclntab *t, const uint8_t *bytes, size_t size);
bool pclntab_find(const struct pclntab *t, uint64_t pc, struct pclntab_function *f);
/* Function number `i`, in the order of addresses. False from t->functions on, and for a damaged record. */
bool pclntab_function_at(const struct pclntab *t, uint64_t i, struct pclntab_function *f);
/* By its full name, "github.com/hashicorp/raft.(*Raft).setState". A wrapper of the same name that the compiler
 * generated is returned only if there is no other function. A function that is inlined everywhere is not in the table.
 */
bool pclntab_lookup(const struct pclntab *t, const char *name, struct pclntab_function *f);

/* "" where the table does not say. Strings are in the table. */
const char *pclntab_name(const struct pclntab *t, const struct pclntab_function *f);
/* NULL: not known. The line is that of the innermost function put inline there. */
const char *pclntab_line(const struct pclntab *t, const struct pclntab_function *f, uint64_t pc, unsigned *line);
/* The bytes between the stack pointer and the return address; -1: not known. */
int32_t pclntab_frame(const struct pclntab *t, const struct pclntab_function *f, uint64_t pc);
/* The first address after the stack check, where the arguments are still in place. A call passes it exactly once,
 * whereas it passes f->entry again after its stack has grown. */
uint64_t pclntab_body(const struct pclntab *t, const struct pclntab_function *f);
/* No other function called it: the first of a thread or goroutine. */
bool pclntab_is_first(const struct pclntab *t, const struct pclntab_function *f);
/* It goes on on another stack: pclntab_frame does not hold. */
bool pclntab_changes_stack(const struct pclntab *t, const struct pclntab_function *f);

/* A cursor over one of a function's tables of values. */
struct pclntab_values {
    uint64_t at, end; /* the next offset in the table; the address at which `value` ends */
    int32_t value;
    bool has_begun;
};

/* PCDATA_UnsafePoint, which is -1 where a goroutine may be preempted; PCDATA_InlTreeIndex, -1 outside inlined calls. */
enum pclntab_table { PCLNTAB_SAFETY = 0, PCLNTAB_CALLS = 2 };
struct pclntab_values pclntab_table(const struct pclntab *t, const struct pclntab_function *f,
                                    enum pclntab_table which);
/* The value at an address. The addresses of successive calls must not decrease. */
int32_t pclntab_value(const struct pclntab *t, struct pclntab_values *v, uint64_t pc);

/* The stretches of a function's code that each have one file and line, in the order of addresses:
 *     for (struct pclntab_lines l = pclntab_lines(t, &f); pclntab_lines_next(t, &l);) */
struct pclntab_lines {
    uint64_t start, end;
    const char *file;
    unsigned line;

    struct pclntab_function function; /* the rest is private */
    struct pclntab_values files, lines;
};
struct pclntab_lines pclntab_lines(const struct pclntab *t, const struct pclntab_function *f);
bool pclntab_lines_next(const struct pclntab *t, struct pclntab_lines *l);

/* Where to break for a line: its lowest address in each function, and in each inlined copy. `file` is a whole path, or
 * its end after a slash. Returns how many there are, which may be more than `most`. */
size_t pclntab_addresses(const struct pclntab *t, const char *file, unsigned line, uint64_t *address, size_t most);

/* Calls that were put inline stand outside the table, in trees, one for each function that has any. */
#define PCLNTAB_CALL 20 /* bytes of a record, at most */
/* The address of the record of the innermost call at a place; 0: none. `trees` is go:func.*, the address of all trees;
 * before Go 1.18 it is the load bias. */
uint64_t pclntab_call(const struct pclntab *t, const struct pclntab_function *f, uint64_t pc, uint64_t trees);
/* The address of the first record of the function's tree; 0 if nothing is inlined in it. */
uint64_t pclntab_tree(const struct pclntab *t, const struct pclntab_function *f, uint64_t trees);
/* How many records the function's tree has, and the address of one of them. */
uint32_t pclntab_calls(const struct pclntab *t, const struct pclntab_function *f);
uint64_t pclntab_call_number(const struct pclntab *t, uint64_t tree, uint32_t number);
/* The function that such a record is of; *pc becomes a place at the line from where it was called. */
const char *pclntab_called(const struct pclntab *t, const struct pclntab_function *f,
                           const uint8_t record[PCLNTAB_CALL], uint64_t *pc);

#endif
