/* The control flow of one function. drd_machine links this file too, so it uses only libc and util/alloc.h. */
#ifndef DRD_CODE_BLOCKS_H
#define DRD_CODE_BLOCKS_H

#include <stddef.h>

#include "code/instruction.h"

#define BLOCK_NONE UINT32_MAX

struct block {
    uint32_t first, last; /* indexes of instructions */
    uint32_t *next;       /* blocks; a branch has the one that follows it first */
    uint32_t nexts;
    /* The first block that all ways from here pass. Ways into doomed blocks do not count, so a bounds check guards only
     * its panic. BLOCK_NONE: they meet only at the return. */
    uint32_t join;
    bool is_doomed; /* Every way from here ends in a trap, or in a call that never returns. */
};

struct blocks {
    struct block *block; /* by address */
    size_t count;
};

struct blocks_program {
    size_t (*read)(void *context, uint64_t address, void *to, size_t size); /* for jump tables and the GOT */
    bool (*never_returns)(void *context, uint64_t function);
    void *context;
};

/* The instructions are in ascending order, and should include the function's cold part. A way that leaves them is not
 * in `next`. Among doomed blocks, `join` counts all ways. */
void blocks_find(struct blocks *out, const struct insn *insn, size_t count, const struct blocks_program *program);
/* The function that a call or a jump enters directly or through the GOT; else 0. */
uint64_t blocks_callee(const struct insn *insn, const struct blocks_program *program);
void blocks_fini(struct blocks *b);

#endif
