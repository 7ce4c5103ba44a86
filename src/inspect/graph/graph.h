/* What a process executed between two events, with the origin of each value and the guard of each statement.
 * docs/dev/why.md explains how it is made and checked. */
#ifndef DRD_GRAPH_GRAPH_H
#define DRD_GRAPH_GRAPH_H

#include "code/code.h"
#include "graph/op.h"
#include "tracer/visit.h"

/* A moment in the graph. */
struct graph_moment {
    uint32_t next;    /* the number of the next operation; 0: the graph lacks this moment */
    uint32_t control; /* what an operation would have there. Inside a library, it is the OP_CALL or 0. */
};

/* Asks for the label of one byte, just before an instruction of any code runs. */
struct graph_tap {
    uint64_t pc, event;
    uint32_t visit;   /* as in struct op */
    uint32_t reg;     /* INSN_NO_REGISTER: memory */
    uint64_t address; /* or the offset in the register. With address 0 of memory, only the moment is wanted. */

    struct graph_moment at;
    uint32_t label;
};

#define GRAPH_MARK 0x44524410 /* the number of a mark. Its arguments are kind, a, b, c, text and length. */

/* A system call or a mark. Calls that only wait or read a clock are left out. */
struct graph_call {
    uint64_t event; /* as flow_at and facts name it */
    uint64_t done;  /* the event with its result. It is later than `event` if the call was recorded in two parts. */
    uint32_t number, thread;
    struct graph_moment at;
    uint64_t argument[6];
    uint32_t argument_label[6];
    uint32_t first_byte, bytes; /* in graph.written: the labels of the data that it wrote, or of its start */
};

/* The machine differed from the replay, or could not execute an instruction. No label or guard crosses a gap wrongly:
 * what the gap may have changed has label 0, and operations that the replay did not confirm are removed. */
struct graph_gap {
    uint64_t event, pc;
    uint32_t next; /* operation */
};

/* All indexes in it have been checked. */
struct graph {
    struct code *code; /* borrowed */
    uint32_t process;
    uint64_t from, until; /* the events that it covers */
    const struct op *op;  /* op[0] is all zeros */
    const struct insn *insn;
    const struct graph_tap *tap; /* in the order of the request */
    const struct graph_call *call;
    const uint32_t *written;
    const struct graph_gap *gap;
    size_t ops, insns, taps, calls, written_bytes, gaps;
    uint64_t executed; /* instructions, also of libraries */
    /* The last instruction that faulted, as with a nil pointer: an OP_MOVE with its address and base. In a
     * division, `base` is the divisor. 0: none. */
    uint32_t fault;
    bool is_cached; /* The operations are mapped from a file of the cache. */
};

struct graph_request {
    const struct run *run;
    uint32_t number; /* of the process */
    struct code *code;
    const char *also;     /* as given to code_open */
    uint64_t from, until; /* If that is too much for the limits, the graph begins later. */
    const struct graph_tap *tap;
    size_t taps;
    uint32_t most_ops; /* 0: as many as fit the limit on memory */
    bool is_implicit;  /* as in tracer_options */
    const char *cache; /* a private directory for graphs that were slow to make; may be NULL */
    void (*progress)(uint64_t done, uint64_t total); /* may be NULL */
};

/* No tracer may be open. */
struct graph *graph_make(const struct graph_request *r, struct drd_error *e);
void graph_free(struct graph *g); /* accepts NULL */
/* Gives the memory of a cached graph back to the system. The graph stays valid: what is used is read again. */
void graph_rest(const struct graph *g);

static inline const struct op *graph_op(const struct graph *g, uint32_t label)
{
    return &g->op[LABEL_OP(label)];
}

static inline const struct insn *graph_insn(const struct graph *g, uint32_t label)
{
    return &g->insn[graph_op(g, label)->insn];
}

#endif
