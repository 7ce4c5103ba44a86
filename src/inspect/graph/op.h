/* An operation is one execution of an instruction of followed code. drd_machine writes operations, and drd reads them.
 * They are numbered from 1 in the order in which they ran, and refer only to earlier ones. */
#ifndef DRD_GRAPH_OP_H
#define DRD_GRAPH_OP_H

#include <stdint.h>

/* Each byte of memory and of a register has a label: the operation that made its value. 0 means that the value is
 * older than the graph, or that the system wrote it. Without a flag, the byte is an exact copy.
 *
 * A value that a library makes from nothing labelled has the label of the OP_CALL that entered the library. */
#define LABEL_DERIVED 0x80000000u /* A library computed it from that value, and perhaps from others. */
#define LABEL_CHOSEN 0x40000000u  /* A library chose this constant in a branch on that value. */
#define LABEL_OP(label) ((label) & 0x3fffffffu)

/* A tap with this register has no moment. It watches the aligned word at its address: see OP_TOUCH. */
#define WATCH_REGISTER 0xfe
#define WATCH_SIZE 8

enum op_kind {
    OP_CONSTANT, /* an immediate, or the address of a global or a local */
    OP_MOVE,     /* from input[0]. A copy of several fields has one operation per field. */
    /* from both inputs. The input of a setcc is its comparison. An operand in memory is loaded by an OP_MOVE, unless it
     * is also stored. Without a store, `other` is the value of the second operand. */
    OP_COMPUTE,
    OP_SELECT, /* input[0] is the value that a cmov chose, input[1] the comparison, `other` whether it held */
    /* input[0] with `value`, against input[1] with `other`. One from memory is loaded by an OP_MOVE. A test of a
     * register with itself is against 0. */
    OP_COMPARE,
    OP_BRANCH, /* input[0] set the flags, or is a computed target. `value` is the next pc. */
    OP_CALL,   /* also a tail call. `value` is the callee, input[0] a computed callee, `address` the stack pointer. */
    /* A followed function begins. `control` is the OP_CALL that led here, perhaps through a library, or 0. `value`
     * identifies the goroutine or thread, and `address` is the stack pointer. Without `control`, input[0] is the
     * OP_CALL that started that task, or 0. */
    OP_ENTER,
    OP_RETURN, /* `value` and input[0] are those of rax. */
    /* A library stored input[0] outside the stack, as append, a channel or a map does. It has the instruction, the
     * visit and the frame of its `control`, which is the OP_CALL. Its event may be later. `base` is the label of the
     * pointer through which the library loaded the value. */
    OP_COPY,
    /* A byte that a system call read, at offset `other` of its data. `event` is that call's. It has no instruction. */
    OP_INPUT,
    /* A library accessed a watched word at `address`, which held `other` and now holds `value`. `control` is the
     * OP_CALL. It has no instruction, and is no label. */
    OP_TOUCH,
    OP_KINDS
};

enum op_flag {
    OP_LOADS = 1,       /* from `address` */
    OP_STORES = 2,      /* to `address`. `other` is the old value. Except in OP_COMPUTE, input[1] is its label. */
    OP_ON_STACK = 4,    /* `address` is on the running task's stack. */
    OP_IS_CHECK = 8,    /* Exactly one way of the branch is doomed (code/blocks.h). */
    OP_IS_DOOMED = 16,  /* The check went that way. */
    OP_IS_RESUMED = 32, /* OP_ENTER: the function began before the graph. */
    OP_DIFFERS = 64,    /* The copy did not have the value of its source, so input[0] was cleared. */
    OP_IS_CUT = 128,    /* OP_BRANCH: later rounds of this long loop have no operations. */
    /* It moves several bytes of input, which may be several fields. input[0] is that of the first byte, and only the
     * first byte gets its label. */
    OP_JOINS_BYTES = 256,
};

struct op {
    uint64_t value; /* the result, in `size` bytes */
    uint64_t other;
    uint64_t address;
    uint32_t insn; /* an index into the graph's instructions, from 1 */
    uint32_t input[2];
    uint32_t base, index; /* the labels of the registers that gave `address` */
    uint32_t control;     /* the OP_BRANCH of this frame because of which it ran, or else `frame` */
    uint32_t frame;       /* the OP_ENTER of its function. An OP_ENTER has its caller's, or 0. */
    uint32_t event;       /* the next event of the process */
    uint32_t visit;       /* counts executions of the instruction since the previous event, from 1 */
    uint8_t kind, size;
    uint16_t flags;
};

#endif
