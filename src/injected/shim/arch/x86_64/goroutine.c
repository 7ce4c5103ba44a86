/* See shim/goroutine.h.
 *
 * The garbage collector knows the pointers in a frame only at calls. But it scans conservatively the frame of
 * runtime.debugCallV2, which debuggers use to inject calls, and the frame above it. So the registers are put into a
 * frame that looks like one of that function. The stack of a goroutine in a system call is never moved. */
#include "shim/goroutine.h"

#include "shim/holds.h"

#define G_THREAD 48    /* offset of runtime.g.m */
#define STACK_ROOM 768 /* bytes for the frame and the two calls, which cannot grow the stack. Go guarantees 800. */

static struct sleeper {
    uintptr_t goroutine; /* 0: free */
    bool has_returned;
    gregset_t registers;
    struct _libc_xmmreg vectors[16];
} sleeper[GOROUTINES_ASLEEP] LARGE;
static struct goroutine_move leaving; /* the latest such move */
static unsigned sleepers;

static struct sleeper *sleeper_find(uintptr_t goroutine)
{
    for (struct sleeper *s = sleeper; s < sleeper + GOROUTINES_ASLEEP; s++)
        if (s->goroutine == goroutine)
            return s;
    return NULL;
}

bool goroutine_can_leave(const ucontext_t *frame, uint32_t locks)
{
    const uintptr_t g = hold_goroutine(frame);
    uintptr_t stack_low = 0;
    uintptr_t thread = 0;
    uint32_t held = 1;
    if (!g || sleepers == GOROUTINES_ASLEEP)
        return false;

    shim_copy(&stack_low, (void *)g, sizeof stack_low);
    shim_copy(&thread, (void *)(g + G_THREAD), sizeof thread);
    shim_copy(&held, (void *)(thread + locks), sizeof held);
    return !held && frame_stack(frame) - stack_low >= STACK_ROOM;
}

static void push(ucontext_t *frame, uint64_t word)
{
    frame_set_stack(frame, frame_stack(frame) - sizeof word);
    shim_copy((void *)frame_stack(frame), &word, sizeof word);
}

/* Go's functions expect zero in xmm15. */
static void call(ucontext_t *frame, const struct goroutine_move *move)
{
    push(frame, move->stop);
    frame_set_pc(frame, move->kind == GOROUTINE_LEAVES ? move->enter : move->exit);
    frame->uc_mcontext.fpregs->_xmm[15] = (struct _libc_xmmreg){0};
}

static void leave(ucontext_t *frame, const struct goroutine_move *move, struct sleeper *s)
{
    greg_t *r = frame->uc_mcontext.gregs;
    s->goroutine = hold_goroutine(frame);
    s->has_returned = false;
    memcpy(s->registers, r, sizeof s->registers);
    memcpy(s->vectors, frame->uc_mcontext.fpregs->_xmm, sizeof s->vectors);
    sleepers++;
    leaving = *move;

    push(frame, frame_pc(frame));
    const uintptr_t bottom = frame_stack(frame) - move->frame_size;
    push(frame, (uint64_t)r[REG_RBP]);
    r[REG_RBP] = r[REG_RSP];
    for (int i = REG_R8; frame_stack(frame) > bottom; i++)
        push(frame, i < REG_RSP ? (uint64_t)s->registers[i] : 0);
    call(frame, move);
}

static void go_on(ucontext_t *frame, struct sleeper *s)
{
    memcpy(frame->uc_mcontext.gregs, s->registers, (REG_EFL + 1) * sizeof(greg_t));
    memcpy(frame->uc_mcontext.fpregs->_xmm, s->vectors, sizeof s->vectors);
    s->goroutine = 0;
    sleepers--;
}

static void function_skip(ucontext_t *frame, const struct goroutine_move *move)
{
    static const uint8_t result[] = {REG_RAX, REG_RBX, REG_RCX, REG_RDI, REG_RSI, REG_R8, REG_R9, REG_R10, REG_R11};
    greg_t *r = frame->uc_mcontext.gregs;
    for (uint32_t i = 0; i < move->frame_size && i < sizeof result; i++)
        r[result[i]] = i + 2 >= move->frame_size ? (greg_t)move->enter : 0;

    shim_copy(&r[REG_RIP], (void *)frame_stack(frame), sizeof *r);
    frame_set_stack(frame, frame_stack(frame) + sizeof *r);
}

void goroutine_move(ucontext_t *frame, const struct goroutine_move *move)
{
    if (move->kind == GOROUTINE_STORES && move->frame_size <= sizeof move->exit) {
        shim_copy((void *)move->enter, &move->exit, move->frame_size);
        return;
    }
    if (move->kind == GOROUTINE_SKIPS) {
        function_skip(frame, move);
        return;
    }

    const bool leaves = move->kind == GOROUTINE_LEAVES;
    const uintptr_t g = hold_goroutine(frame);
    struct sleeper *s = g ? sleeper_find(leaves ? 0 : g) : NULL;
    if (!s)
        return;

    switch (move->kind) {
    case GOROUTINE_STAYS:
    case GOROUTINE_STORES:
    case GOROUTINE_SKIPS: break;
    case GOROUTINE_LEAVES: leave(frame, move, s); break;
    case GOROUTINE_RETURNS:
        s->has_returned = true;
        call(frame, move);
        break;
    case GOROUTINE_GOES_ON: go_on(frame, s); break;
    }
}

struct goroutine_move goroutine_wake(const ucontext_t *frame)
{
    const struct sleeper *s = sleeper_find(hold_goroutine(frame));
    struct goroutine_move move = leaving;
    move.kind = s && s->has_returned ? GOROUTINE_GOES_ON : GOROUTINE_RETURNS;
    return move;
}

uintptr_t goroutine_stop(void)
{
    return sleepers ? leaving.stop : 0;
}
