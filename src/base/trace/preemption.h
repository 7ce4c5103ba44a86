/* Exact preemption: its record, and what the shim shares with the tracer. docs/dev/preemption.md explains the method.
 * A run carries its loader, which alone reads the point. The tracer also meets older loaders, so the record and struct
 * detour may only get new fields at their ends. */
#ifndef DRD_TRACE_PREEMPTION_H
#define DRD_TRACE_PREEMPTION_H

#include <stdint.h>

/* The fields of a TRACE_INTERRUPTED. Only an exact preemption has all of them. */
enum interrupted_field {
    INTERRUPTED_TIME,
    INTERRUPTED_WAITS,
    INTERRUPTED_PC,
    INTERRUPTED_REGISTERS,
    INTERRUPTED_STEPS,
    INTERRUPTED_ARRIVALS, /* at the pc: since the anchor, or since the last record if there is no anchor */
    INTERRUPTED_FLAGS,    /* enum preemption_flag */
    INTERRUPTED_POINT, /* bin: struct preemption_point, and the lists of its anchor. It ends before an unused anchor. */
    INTERRUPTED_FIELDS,
};

enum preemption_flag {
    PREEMPTION_YIELDS = 1,     /* A TRACE_SWITCH follows. */
    PREEMPTION_UNVERIFIED = 2, /* The anchor's state may have occurred earlier. */
    PREEMPTION_PASSES = 4,     /* The thread did not stop. The record only shortens the next search. */
    PREEMPTION_HOLDS = 8,      /* The simulator has stopped a busy loop. A TRACE_HOLD follows. */
    PREEMPTION_COMPARES = 16,  /* in place of PREEMPTION_UNVERIFIED: a replay verifies the point by its `memory` */
};

#define DETOUR_JUMP 5 /* bytes */
#define ANCHOR_WORDS 16
#define ANCHOR_APPROACH 256

/* The whole instructions that a detour's jump covers. */
struct detour_code {
    uint8_t length;
    uint8_t byte[19];
};

/* Which words of a page belong to an anchor. */
struct __attribute__((packed)) changed_page {
    uint64_t address;
    uint8_t is_changed[64]; /* a bit for each word */
};

/* The digests of the visits up to an anchor, in any order. */
struct __attribute__((packed)) approach {
    uint32_t digest[ANCHOR_APPROACH];
};

/* A state of the thread that identifies one arrival at the pc. */
struct anchor {
    uint64_t digest; /* of the registers, and of the words at `address` */
    uint64_t stack_digest;
    uint64_t pages_digest;
    uint64_t first_visit; /* No earlier visit can be the anchor. 0: there is no anchor. */
    uint64_t key;         /* the number of a register, or an address */
    uint32_t key_hash;    /* of its value */
    uint32_t pages;       /* The number of struct changed_page that end the point. */
    uint16_t stack_bytes;
    uint8_t has_approach; /* A struct approach follows, and replaces the key. */
    uint8_t words;
    uint8_t is_wait; /* The pages list what a round touches, and no round changes anything. */
    uint64_t address[ANCHOR_WORDS];
};

struct preemption_point {
    struct detour_code code;
    uint32_t processor_flags;
    uint64_t registers; /* a digest of all others, where the thread stopped */
    struct anchor anchor;
    uint64_t memory; /* a digest */
};

/* The data of a detour's stub. In a replay its address is the fifth argument of the shim's timer_settime. */
struct detour {
    /* detour_stub.S knows the offsets of these. */
    uint64_t saved_rcx, saved_rsp;
    uint64_t left;     /* Each visit subtracts 1. At 0 the stub calls `visit`. */
    uint64_t is_quiet; /* 0: the stub calls `visit` at the next visit */
    uint64_t visit;

    uint64_t base;     /* The number of visits so far is base - left. */
    uint64_t pause;    /* The tracer wants a trap at this visit. */
    uint64_t is_found; /* The last trap was at the recorded point. */
    uint64_t from, to; /* the stub's memory */
    uint64_t entry;    /* the jump's target */
    uint64_t trap;     /* the instruction at which the stub stops the thread, by SIGSEGV */
    uint64_t site;
    uint64_t copy[DETOUR_JUMP]; /* of the instruction at each offset from the site; 0: none starts there */
    uint64_t back;              /* the jump from the copies back to the program */
    struct detour_code code;
    uint8_t jump[DETOUR_JUMP];
};

/* How much processor time a replay spends on a point before it gives up. Emulators are slow, but a missed point should
 * be reported before `drd replay` takes the process for hung, which it does after 30 s. */
static inline uint64_t preemption_patience(uint64_t recorded_ns)
{
    const uint64_t generous = 100 * recorded_ns + 1000000000u;
    const uint64_t before_hang = 25000000000u;
    const uint64_t least = 30 * recorded_ns;
    if (generous < before_hang)
        return generous;
    return least > before_hang ? least : before_hang;
}

#endif
