/* The labels of registers between two stretches. They are kept by stack pointer, and not by thread: a signal handler
 * may run in between, and a preempted goroutine may go on in another thread. */
#include <stdlib.h>

#include "machine/memory.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/map.h"

#define RED_ZONE 128
#define STACK_MOST (8ul << 20)
#define TRAP_LENGTH 3  /* The shim skips an instruction that it answers, or repeats a call. */
#define GO_PC_FROM 240 /* runtime.g.gopc is between these offsets. */
#define GO_PC_TO 336
#define FLAG_DIRECTION 0x400
#define FLAG_INTERRUPTS 0x200
#define OVERFLOW_BIT 11

static struct map suspended;
static struct map starters; /* by thread pointer */
static struct {
    uint64_t low, high; /* the first two fields of Go's runtime.g */
} stack;
static uint64_t task; /* 0: it and the stack are not known yet */

void thread_set_flags(uint64_t flags)
{
    machine.thread.flags = (flags & 0xff) << 8 | (flags >> OVERFLOW_BIT & 1);
    machine.thread.goes_down = flags & FLAG_DIRECTION;
}

uint64_t thread_flags(void)
{
    const struct thread *t = &machine.thread;
    return (t->flags >> 8 & 0xff) | (t->flags & 1) << OVERFLOW_BIT | FLAG_INTERRUPTS |
           (t->goes_down ? FLAG_DIRECTION : 0);
}

void thread_begin(const struct stretch *s)
{
    const size_t half = CELL_BYTES / 2;
    machine.thread = (struct thread){0};
    for (size_t i = 0; i < STRETCH_REGISTERS; i++) {
        CELL(i).word = s->registers.value[i];
        memcpy(CELL(CELL_VECTOR + i).byte, s->vectors + STRETCH_XMM_AT + half * i, half);
        memcpy(CELL(CELL_VECTOR + i).byte + half, s->vectors + STRETCH_YMM_AT + half * i, half);
    }
    thread_set_flags(s->flags);
    task = 0;
    control_set_library(0);
    if (!thread_resume(s->registers.pc))
        memory_doubt(); /* The shim has built a frame for a handler or for a thread. */

    /* The machine's own code uses no floating point, so the x87 registers and the rounding mode stay loaded. */
    __asm__ volatile("fxrstor64 %0"
                     :
                     : "m"(s->vectors)
                     : "memory", "xmm0", "xmm1", "xmm2", "xmm3", "xmm4", "xmm5", "xmm6", "xmm7", "xmm8", "xmm9",
                       "xmm10", "xmm11", "xmm12", "xmm13", "xmm14", "xmm15");
}

void thread_suspend(enum wire_end end)
{
    void *copy = map_get(&suspended, CELL(RSP).word) ?: xmalloc(sizeof(struct thread));
    uint32_t results = 0; /* The system sets these registers, perhaps to the values that they have. */
    if (end == END_CALL)
        results = 1 << RAX | 1 << RCX | 1 << R11;
    else if (end == END_UNKNOWN)
        results = 1 << RAX | 1 << RBX | 1 << RCX | 1 << RDX;
    for (size_t i = 0; i < CELL_VECTOR; i++) {
        if (results >> i & 1)
            labels_fill(CELL(i).label, 0, 8);
    }
    if (end == END_CALL && CELL(RAX).word == SYS_clone && op_at(machine.thread.control)->kind == OP_CALL)
        map_put(&starters, CELL(R8).word, (void *)(uintptr_t)machine.thread.control);
    machine.thread.pc = end == END_CALL ? CELL(RCX).word : machine.now->pc;
    map_put(&suspended, CELL(RSP).word, memcpy(copy, &machine.thread, sizeof(struct thread)));
}

bool thread_resume(uint64_t pc)
{
    struct thread old;
    const void *copy = map_get(&suspended, CELL(RSP).word);
    if (!copy)
        return false;
    memcpy(&old, copy, sizeof old); /* malloc does not align it. */
    if (pc + TRAP_LENGTH < old.pc || pc > old.pc + TRAP_LENGTH)
        return false;
    free(map_remove(&suspended, CELL(RSP).word));

    for (size_t i = 0; i < CELL_X87; i++) {
        if (memcmp(old.cell[i].byte, CELL(i).byte, i < CELL_VECTOR ? 8 : CELL_BYTES))
            old.cell[i] = CELL(i);
    }
    old.flags = machine.thread.flags;
    old.goes_down = machine.thread.goes_down;
    machine.thread = old;
    machine.made = old.frame ? 0 : label_make(RANK_MADE, old.control);
    control_end_loop();
    return true;
}

void threads_forget(void)
{
    map_free(&suspended);
    map_fini(&starters);
}

/* What Go's scheduler and collector do on their own stack is no part of the call that happened to start them. */
void thread_switch_stack(void)
{
    task = 0;
    if (machine.is_go && !machine.now->number) {
        control_set_library(0);
        machine.thread.choices = 0;
    }
}

static bool goroutine_read(uint64_t g)
{
    task = g;
    return memory_peek(g, &stack, sizeof stack) == sizeof stack && CELL(RSP).word - stack.low < stack.high - stack.low;
}

/* libc puts a thread's own data just above its stack. */
uint64_t thread_task(void)
{
    const struct stretch *s = &machine.wire->stretch;
    if (task)
        return task;
    uint64_t g = 0;
    if (machine.is_go && memory_peek(s->thread_pointer - 8, &g, sizeof g) &&
        (goroutine_read(g) || goroutine_read(CELL(R14).word)))
        return task;
    stack.high = CELL(RSP).word + MIN(s->thread_pointer - CELL(RSP).word, STACK_MOST);
    return task = s->thread + 1ull;
}

/* runtime.g keeps the return address of its go statement, and no other return address near it. */
uint32_t thread_starter(void)
{
    if (!machine.is_go)
        return (uintptr_t)map_get(&starters, machine.wire->stretch.thread_pointer);
    for (uint64_t at = GO_PC_FROM; at < GO_PC_TO; at += 8) {
        const uint32_t label = memory_label(thread_task() + at);
        if (label_rank(label) == RANK_RETURN)
            return label_op(label);
    }
    return 0;
}

bool thread_has_on_stack(uint64_t address)
{
    thread_task();
    return address >= CELL(RSP).word - (machine.is_go ? 0 : RED_ZONE) && address < stack.high;
}
