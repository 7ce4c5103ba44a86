/* The memory that drd shares with drd_machine. They take turns: each passes the turn with one byte on a socket.
 * The machine executes a recorded program's instructions, so drd trusts nothing that it reads here. */
#ifndef DRD_GRAPH_WIRE_H
#define DRD_GRAPH_WIRE_H

#include "code/instruction.h"
#include "graph/op.h"
#include "tracer/stretch.h"

#define WIRE_SOCKET 0 /* the machine's descriptors */
#define WIRE_MEMORY 1

#define WIRE_PAGE 4096
#define WIRE_PAGES 20000 /* 400 MB with their labels */
#define WIRE_OPS 5000000 /* 320 MB */
#define WIRE_INSNS (1 << 20)
#define WIRE_TAPS (1 << 21)
#define WIRE_FETCHES 24
#define WIRE_CHANGES 4096
#define WIRE_DATA 65536 /* bytes of one system call that have labels */

/* drd gives an order, and answers the machine's questions until it says WIRE_DONE. */
enum wire_word {
    WIRE_RUN,    /* executes a stretch from `registers`, after `change` */
    WIRE_GO_ON,  /* after END_PAUSE */
    WIRE_FORGET, /* The replay did not confirm the stretch. */
    WIRE_LABELS, /* of `address` and `size` */
    WIRE_DECODE, /* `size` bytes of `code` at `address` */

    WIRE_DONE,
    WIRE_FETCH,
    WIRE_FUNCTION, /* at `address` */
};

enum wire_end {
    END_CALL,
    END_INTERRUPTED,
    END_FAULT,
    END_UNKNOWN, /* The machine does not execute this instruction. The replay may trap there too, as at cpuid. */
    END_FULL,    /* The stretch exceeds one of the sizes above. */
    END_PAUSE,   /* drd gets a turn during a long stretch. */
};

struct wire_page {
    uint64_t address;
    uint32_t is_readable;
    uint32_t is_static; /* It comes from the file of a program or library. */
    uint8_t byte[WIRE_PAGE];
};

/* The system has written or unmapped this memory. */
struct wire_change {
    uint64_t address, size;
    uint32_t input_event; /* not 0: it is data that this event read */
    uint32_t offset;      /* in that data */
};

struct wire_function {
    uint64_t from, to; /* both 0: there is none */
    uint64_t other_part;
    bool is_followed, is_part, never_returns;
};

/* In ascending order of event, pc and visit. See struct graph_tap. */
struct wire_tap {
    uint64_t pc, address;
    uint32_t event, visit, reg;
    uint32_t next, control, label;
};

static inline int wire_tap_order(const struct wire_tap *a, const struct wire_tap *b)
{
    if (a->event != b->event)
        return a->event < b->event ? -1 : 1;
    if (a->pc != b->pc)
        return a->pc < b->pc ? -1 : 1;
    return (a->visit > b->visit) - (a->visit < b->visit);
}

struct wire_result {
    uint32_t end; /* enum wire_end */
    uint32_t next, control;
    uint32_t oldest; /* operation that was not overwritten */
    uint32_t fault;
    uint32_t insns, written;
    uint32_t label[STRETCH_REGISTERS];
    uint64_t executed;
    struct stretch_registers registers;
};

struct wire {
    bool is_go;
    uint32_t ring; /* Operation n is op[n % ring]. */
    uint32_t taps, changes, fetches;
    bool is_all_changed; /* The system may have written anywhere. */
    uint64_t address, size;
    struct stretch stretch;
    struct wire_function function;
    struct wire_result result;

    struct wire_change change[WIRE_CHANGES];
    struct wire_page fetch[WIRE_FETCHES];
    struct wire_written {
        uint64_t address, page;
    } written[WIRE_PAGES];
    uint32_t label[WIRE_DATA];
    uint8_t code[WIRE_INSNS];
    struct wire_tap tap[WIRE_TAPS];
    struct insn insn[WIRE_INSNS];
    _Alignas(WIRE_PAGE) uint8_t page[WIRE_PAGES][WIRE_PAGE];
    struct op op[WIRE_OPS];
};

#endif
