/* The code of a recorded process, read from its files: functions, lines, and which of them DRD follows.
 *
 * Followed code is that of the project and of its Raft. Answers show only its lines. All other code is a library. */
#ifndef DRD_CODE_CODE_H
#define DRD_CODE_CODE_H

#include "code/instruction.h"
#include "values/resolve.h"

struct code;

struct code_function {
    uint64_t from, to;
    const char *symbol;  /* as the linker has it */
    uint64_t other_part; /* the start of its cold part, or of a cold part's function; may be 0 */
    bool is_followed;    /* It has followed lines, perhaps inlined. */
    bool is_part;        /* It is a cold part of another function, which jumps here. */
    bool never_returns;
};

/* Equal texts have equal pointers, until code_close. */
struct code_line {
    const char *function; /* as in stacks */
    const char *file;
    unsigned line;   /* 0: the compiler gave none */
    unsigned column; /* 0: not known */
};

static inline bool lines_are_equal(const struct code_line *a, const struct code_line *b)
{
    return a->file == b->file && a->line == b->line;
}

/* No tracer may be open. `also` is NULL, or a part of the path of further files to follow. A process without followed
 * code, as of Java or Python, gives DRD_EXIT_CANNOT with the reason. */
struct code *code_open(const struct run *run, uint32_t process, const char *also, struct drd_error *e);
/* Whether code_open succeeds. It fails for Java, without debug information, or if the program has been rebuilt. */
bool code_can_follow(const struct run *run, uint32_t process);
/* The language of a process whose machine code is an interpreter's; else NULL. */
const char *code_interpreted_language(const struct run *run, uint32_t process);
void code_close(struct code *c); /* accepts NULL */

struct program *code_program(struct code *c);
/* Reads the files as they are mapped, with relative relocations applied and functions bound. */
size_t code_read(struct code *c, uint64_t address, void *to, size_t size);
bool code_is_constant(struct code *c, uint64_t address); /* It is in a segment that cannot be written. */

/* Results last until code_close, and a repeated call is fast. */
const struct code_function *code_function_at(struct code *c, uint64_t pc); /* may be NULL */
const char *code_function_name(struct code *c, uint64_t pc); /* as in stacks, also for a PLT entry; "" if not known */
/* The function to which a PLT entry leads. Any other address is returned as it is. */
uint64_t code_callee(struct code *c, uint64_t address);
/* The first followed function that begins above an address. NULL after the last. */
const struct code_function *code_followed_after(struct code *c, uint64_t address);
/* The followed lines at an address, from the innermost inlined function on. */
size_t code_lines_at(struct code *c, uint64_t pc, const struct code_line **lines);
/* Whether the instruction is from a library's function or macro that was inlined there. */
bool code_is_inlined_library(struct code *c, uint64_t pc);
bool code_follows_file(struct code *c, const char *directory, const char *path); /* as DWARF has them */
bool code_follows_object(struct code *c, const struct debug_object *o);
/* The line's code: no indentation or comment, and secrets masked. "" if the file is not here, or has changed. */
const char *code_text(struct code *c, const struct code_line *line);
bool code_has_source(struct code *c, const struct code_line *line);
/* Moves to the next line that has code, and returns that; "" if there is none. */
const char *code_text_next(struct code *c, struct code_line *line);
/* How far line `number` is below `line`, not counting comments and empty lines. UINT_MAX if it is above. */
unsigned code_distance(struct code *c, const struct code_line *line, unsigned number);

#endif
