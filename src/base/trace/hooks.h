/* What drd shares with the code that it puts into a replayed process (src/inspect/hook). That code is part of drd and
 * not of the run's loader, so everything here may change. docs/dev/tracer.md explains hooks. x86-64 only. */
#ifndef DRD_TRACE_HOOKS_H
#define DRD_TRACE_HOOKS_H

/* Places in a gap of the loader's address plan, within 2 GiB of all libraries. hook.ld repeats the first. */
#define HOOK_CODE 0x7e801d000000      /* begins with hook_enter */
#define HOOK_STATE 0x7e801d080000     /* struct hook_state */
#define HOOK_STACK_END 0x7e801d081000 /* This page is not mapped. */
#define HOOK_STACK_TOP 0x7e801d180000 /* One stack is enough, since one thread runs at a time. */
#define HOOK_MAILBOX 0x7e801d180000   /* struct hook_mailbox */
#define HOOK_LIBRARY_STUBS 0x7e801d200000

/* Places of the resident engine (src/inspect/resident), in another gap. */
#define RESIDENT_ROOM 0x100000000     /* bytes of each */
#define RESIDENT_START 0x7eb100000000 /* struct resident_start */
#define RESIDENT_HEAP 0x7eb200000000  /* shared with drd */
#define RESIDENT_PROGRAM 0x7eb300000000

#ifndef __ASSEMBLER__

#include <stdbool.h>
#include <stdint.h>

#define HOOK_PAGE 4096
#define HOOK_SITES 4096
#define HOOK_SLOTS (2 * HOOK_SITES)
#define HOOK_WORDS 4096
#define HOOK_QUEUE 256
#define HOOK_CALLS 1024
#define HOOK_LINE 512 /* bytes; a page has whole lines */
#define HOOK_LINES 256
#define HOOK_STUB_BYTES 128
#define HOOK_STUBS_BYTES (HOOK_SITES * HOOK_STUB_BYTES)
#define HOOK_STUB_SITE (HOOK_STUB_BYTES - 8)    /* A stub ends with the address of its site. */
#define HOOK_STUB_SECOND (HOOK_STUB_BYTES - 17) /* a byte: the offset of a second moved instruction, or 0 */
#define HOOK_TRAP 0xf4                          /* hlt. The shim sets no breakpoint of its own on an int3. */

/* Private to the process. drd writes the fields before `path` and `path` itself, before the first hit. */
struct hook_state {
    uint64_t rax;           /* A stub has no stack yet when it needs a register. */
    uint64_t syscall;       /* an instruction whose calls reach the kernel, followed by a return */
    uint64_t program_stubs; /* near the program, as HOOK_LIBRARY_STUBS is near the libraries */
    bool is_resident;       /* The process evaluates its hits itself. */
    char path[600];         /* of the mailbox's file */

    bool has_started;
    void *fault_handler, *trap_handler; /* the shim's */
};

/* The stub and hook_enter push this. */
struct hook_frame {
    uint64_t xmm[16][2];
    uint64_t rax, rdx, rcx, rbx, rsi, rdi, rbp, r8, r9, r10, r11, r12, r13, r14, r15;
    uint64_t flags;
    uint64_t stub; /* the return address */
    uint64_t rsp;
};

/* How a hit shows the object of its call. */
struct hook_object {
    uint8_t number;   /* 1 + that of a register, as DWARF has it; 0: the hits of the site are not told apart */
    bool is_indirect; /* The object is the word at which the register points. */
};

struct hook_slot {
    uint64_t site; /* 0: the slot is free */
    uint64_t stub;
    uint64_t muted_until;      /* an event; 0: none */
    bool is_muted;             /* Its hits are only counted. */
    bool may_queue;            /* while the watched words keep their values */
    struct hook_object object; /* If it has one, only the hits in `known_call` may be queued. */
    bool is_spare;             /* No point is there yet, so it has no hits. */
};

/* Some bytes of an aligned word, and their value. */
struct hook_word {
    uint64_t address, mask, value;
};

struct hook_queued_hit {
    uint64_t site, event, rdi;
};

/* Memory that the process copies for drd before it stops. */
struct hook_prefetch {
    uint64_t count;
    uint64_t address[HOOK_LINES];
    bool is_readable[HOOK_LINES];
    _Alignas(64) uint8_t line[HOOK_LINES][HOOK_LINE];
};

enum hook_turn { HOOK_PROCESS_RUNS, HOOK_DRD_READS };

/* What the resident engine asks of drd. */
enum hook_call {
    HOOK_OPEN_HEAP = 1, /* the descriptor of its memfd */
    HOOK_SET_POINTS,    /* the address and the number of all its struct tracer_point */
    HOOK_LEAVE,         /* It has read enough. drd does not answer. */
};

/* What the resident engine knows of its process. The request of the tracer's client follows the switches. */
struct resident_start {
    uint64_t events; /* the address of the shim's count */
    uint64_t base;   /* of the program */
    char program[4096];
    uint64_t switches;
    struct resident_switch {
        uint64_t first_event; /* that a hit in this thread precedes */
        uint32_t thread;
    } switched[];
};

/* Shared memory. The process may be hostile, so drd trusts nothing in it. */
struct hook_mailbox {
    uint32_t turn;       /* enum hook_turn; a futex */
    bool waits[2];       /* by the turn that a side waits for: it may be in futex(2) */
    uint64_t muted_hits; /* since drd's last turn */
    uint64_t site;
    struct hook_frame frame;
    bool is_evaluating; /* The resident engine runs, and not the program. */
    uint64_t call;      /* enum hook_call */
    uint64_t argument[2];
    struct hook_slot slot[HOOK_SLOTS];

    uint64_t events; /* the address of the shim's count, if a slot needs it */
    bool has_words;
    uint64_t words, queued;
    struct hook_word word[HOOK_WORDS];
    uint64_t known_call[HOOK_CALLS];          /* a set of hook_call_key */
    struct hook_queued_hit queue[HOOK_QUEUE]; /* They count as muted too. */
    struct hook_prefetch prefetch;
};

_Static_assert(HOOK_MAILBOX + sizeof(struct hook_mailbox) <= HOOK_LIBRARY_STUBS, "the mailbox fits");

/* Returns whether the other side has to be woken. On one processor, a wake mostly preempts the waker, which then never
 * waits. A needless wake would make the two switches a quarter slower. */
static inline bool hook_turn_give(struct hook_mailbox *m, enum hook_turn to)
{
    __atomic_store_n(&m->turn, to, __ATOMIC_SEQ_CST);
    return __atomic_load_n(&m->waits[to], __ATOMIC_SEQ_CST);
}

/* Call this with `waits` before a futex(2) waits for the turn, and without afterwards. Returns whether it has come. */
static inline bool hook_turn_await(struct hook_mailbox *m, enum hook_turn turn, bool waits)
{
    __atomic_store_n(&m->waits[turn], waits, __ATOMIC_SEQ_CST);
    return __atomic_load_n(&m->turn, __ATOMIC_SEQ_CST) == turn;
}

/* As DWARF numbers them, up to the pc. */
static inline void hook_registers_export(const struct hook_frame *f, uint64_t site, uint64_t out[17])
{
    const uint64_t value[] = {f->rax, f->rdx, f->rcx, f->rbx, f->rsi, f->rdi, f->rbp, f->rsp, f->r8,
                              f->r9,  f->r10, f->r11, f->r12, f->r13, f->r14, f->r15, site};
    __builtin_memcpy(out, value, sizeof value);
}

/* It is never 0. The stack pointer tells threads apart. */
static inline uint64_t hook_call_key(uint64_t site, uint64_t stack, uint64_t object)
{
    const uint64_t odd = 0x9e3779b97f4a7c15u;
    return ((site * odd + stack) * odd + object) * odd | 1;
}

/* The place of a key in a set of HOOK_CALLS, or a free one. */
static inline uint32_t hook_call_find(const uint64_t *set, uint64_t key)
{
    uint32_t i = (uint32_t)(key >> 40) % HOOK_CALLS;
    for (uint32_t tried = 0; tried < HOOK_CALLS && set[i] && set[i] != key; tried++)
        i = (i + 1) % HOOK_CALLS;
    return i;
}

/* The slot of a site, or a free one. */
static inline struct hook_slot *hook_slot_find(struct hook_mailbox *m, uint64_t site)
{
    uint32_t i = (uint32_t)(site * 0x9e3779b97f4a7c15u >> 40) % HOOK_SLOTS;
    for (uint32_t tried = 0; tried < HOOK_SLOTS && m->slot[i].site && m->slot[i].site != site; tried++)
        i = (i + 1) % HOOK_SLOTS;
    return &m->slot[i];
}

#endif
#endif
