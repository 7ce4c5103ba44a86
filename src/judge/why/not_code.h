/* The instructions and calls of all followed functions, also of those that never ran. */
#ifndef DRD_WHY_NOT_CODE_H
#define DRD_WHY_NOT_CODE_H

#include "code/blocks.h"
#include "graph/graph.h"

/* A function with its cold part. */
struct routine {
    const struct code_function *function;
    struct insn *insn;
    size_t insns;
    uint64_t *caller; /* instructions that call it, or take its address */
    size_t callers;
    bool starts_task;
    bool has_known_call;  /* Some followed code calls it directly. */
    bool was_called_back; /* by a library, so whoever had to register it has done so */

    struct blocks blocks; /* These are made by routine_block_at. */
    struct block_entries {
        uint32_t *from;
        size_t count;
    } *entries;
};

struct routines {
    struct code *code;
    struct routine *routine; /* by address */
    size_t count;
};

struct routines *routines_read(const struct graph *g, struct drd_error *e);
void routines_free(struct routines *all);                            /* accepts NULL */
struct routine *routine_at(const struct routines *all, uint64_t pc); /* may be NULL */
uint32_t routine_insn_at(const struct routine *r, uint64_t pc);
uint32_t routine_block_at(const struct routines *all, struct routine *r, uint64_t pc);

bool insn_stores(const struct insn *i);
bool insn_uses_frame(const struct insn *i);

/* Where an operand gets its value, as far as moves inside one function show that. */
struct static_value {
    enum { STATIC_UNKNOWN, STATIC_CONSTANT, STATIC_PARAMETER } kind;
    uint64_t number; /* the constant, or the parameter's register */
};
struct static_value routine_register(const struct routines *all, uint64_t pc, uint8_t reg);
struct static_value routine_stored(const struct routines *all, uint64_t pc);

#endif
