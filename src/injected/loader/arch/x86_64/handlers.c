/* Handlers of the program are entered, not called: what the kernel does for a program with a handler is done again. The
 * trap's frame, which lies on the gate's stack, moves to the program's, and what the kernel restores next stands at the
 * beginning of the handler. When it is done, rt_sigreturn finds a frame as it knows it, and so do longjmp, unwinders
 * and threads that are cancelled. sigreturn(2); setup_rt_frame in the kernel's arch/x86/kernel/signal_64.c says what
 * lies where. */
#include "loader/loader.h"

#define BELOW_STACK 128 /* the red zone */

/* The floating point registers get the same room on all usual processors, so that a handler's stack is at the same
 * addresses wherever it is replayed. A small alternate stack was sized for this processor. */
#define FPU_ROOM 3072
#define SMALL_STACK 8192
#define FRAME_MOST 16384
#define NESTING_MOST 8 /* After a longjmp out of a handler, the list of frames may have a cycle. */

#ifndef SS_AUTODISARM
#define SS_AUTODISARM (1u << 31)
#endif

/* glibc's ucontext_t has a longer signal mask than the kernel writes. */
struct context {
    unsigned long flags;
    void *link;
    stack_t stack;
    greg_t reg[23];
    uint8_t *fpu;
    uintptr_t outer_frame, frame_bytes; /* The kernel leaves these eight words unused. */
    unsigned long reserved[6];
    uint64_t mask;
};

struct signal_frame {
    void *back; /* the program's restorer */
    struct context context;
    siginfo_t info;
};

/* A magic number within the area of 512 bytes that all processors have says that more follows, and how much: struct
 * _fpx_sw_bytes. */
static size_t fpu_bytes(const uint8_t *fpu)
{
    uint32_t magic, size;
    if (!fpu)
        return 0;
    memcpy(&magic, fpu + 464, sizeof magic);
    memcpy(&size, fpu + 468, sizeof size);
    return magic == 0x46505853 ? size : 512;
}

/* Where the handler's frame ends. */
static uintptr_t handler_stack(const struct kernel_sigaction *action, uintptr_t sp)
{
    const stack_t *other = loader_signal_stack();
    bool is_there = !(other->ss_flags & SS_DISABLE) && other->ss_size;
    bool is_on_it = sp - (uintptr_t)other->ss_sp <= other->ss_size;
    if (action->flags & SA_ONSTACK && is_there && !is_on_it)
        return (uintptr_t)other->ss_sp + other->ss_size;
    return sp - BELOW_STACK;
}

/* The program's stack is full, or none: nobody can tell it. */
void loader_no_stack(void)
{
    const struct kernel_sigaction standard = {SIG_DFL, 0x04000000 /* SA_RESTORER */, shim_restorer, 0};
    const uint64_t none = 0;
    RAW(SYS_rt_sigaction, SIGSEGV, &standard, 0, 8);
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &none, 0, 8);
    for (;;)
        thread_kill(SIGSEGV);
}

bool loader_handler_enter(const struct kernel_sigaction *action, int signo, const siginfo_t *info, ucontext_t *frame,
                          uint64_t mask)
{
    struct context *c = (struct context *)frame;
    stack_t *other = loader_signal_stack();
    uintptr_t end = handler_stack(action, (uintptr_t)c->reg[REG_RSP]);
    size_t fpu = fpu_bytes(c->fpu);
    const bool is_on_small_stack = other->ss_size < SMALL_STACK && end - (uintptr_t)other->ss_sp <= other->ss_size;
    uintptr_t fpu_at = (end - (is_on_small_stack || fpu > FPU_ROOM ? fpu : FPU_ROOM)) & ~63ul;
    struct signal_frame *to = (struct signal_frame *)(((fpu_at - sizeof *to) & ~15ul) - 8);
    struct signal_frame f = {.back = action->restorer, .context = *c, .info = *info};

    f.context.stack = *other;
    f.context.fpu = fpu ? (uint8_t *)fpu_at : NULL;
    f.context.outer_frame = self.handler_frame;
    f.context.frame_bytes = end - (uintptr_t)to;
    memset(f.context.reserved, 0, sizeof f.context.reserved); /* They have what was on the gate's stack before. */
    if (shim_copy((void *)fpu_at, c->fpu, fpu) || shim_copy(to, &f, sizeof f))
        return false;
    if ((unsigned)other->ss_flags & SS_AUTODISARM)
        *other = (stack_t){.ss_flags = SS_DISABLE};

    self.handler_frame = (uintptr_t)to;
    c->mask = mask;
    c->fpu = NULL; /* the kernel then gives the handler fresh floating point registers, as it would */
    c->reg[REG_RIP] = (greg_t)(uintptr_t)action->handler;
    c->reg[REG_RSP] = (greg_t)(uintptr_t)to;
    c->reg[REG_RDI] = signo;
    c->reg[REG_RSI] = (greg_t)(uintptr_t)&to->info;
    c->reg[REG_RDX] = (greg_t)(uintptr_t)&to->context;
    c->reg[REG_RAX] = 0;
    c->reg[REG_EFL] &= ~0x10500l; /* direction, trap, resume */
    return true;
}

/* A frame has bytes that differ in a replay, such as the number of the last trap and the gaps that xsave skips. They
 * must not stay on the stack, since an anchor includes it. The floating point registers move to the gate's frame first.
 */
static void frame_erase(const struct context *gate, struct context *left)
{
    const uintptr_t frame = (uintptr_t)gate->reg[REG_RSP] - offsetof(struct signal_frame, context);
    const uintptr_t fpu_offset = (uintptr_t)left->fpu - frame;
    self.handler_frame = left->outer_frame;
    if (fpu_offset > left->frame_bytes || left->frame_bytes > FRAME_MOST) /* The program has moved or made it. */
        return;

    uint8_t header[512];
    if (shim_copy(header, left->fpu, sizeof header) || fpu_bytes(header) != fpu_bytes(gate->fpu))
        return;
    if (shim_copy(gate->fpu, left->fpu, fpu_bytes(header)))
        loader_no_stack();
    left->fpu = gate->fpu;
    memset((void *)frame, 0, left->frame_bytes);
}

static bool frames_overlap(uintptr_t frame, uintptr_t from, size_t bytes)
{
    for (int depth = 0; frame && depth < NESTING_MOST; depth++) {
        struct context c;
        if (shim_copy(&c, &((struct signal_frame *)frame)->context, sizeof c) || c.frame_bytes > FRAME_MOST)
            return false;
        if (from < frame + c.frame_bytes && frame < from + bytes)
            return true;
        frame = c.outer_frame;
    }
    return false;
}

bool loader_has_signal_frame(uintptr_t from, size_t bytes)
{
    const struct slot *s;
    for (uint32_t i = 0; (s = slot_number(i)); i++)
        if (s->is_used && frames_overlap(s->state.handler_frame, from, bytes))
            return true;
    return false;
}

/* rt_sigreturn: the stack pointer stands where the handler's `ret` has left it, behind `back`. */
void loader_handler_leave(ucontext_t *frame)
{
    struct context *c = (struct context *)frame, left;
    if (shim_copy(&left, (void *)c->reg[REG_RSP], sizeof left))
        loader_no_stack();
    *loader_signal_stack() = left.stack;
    left.stack = c->stack; /* the gate's */
    frame_erase(c, &left);
    *c = left;
}

void loader_call_undo(struct call *call)
{
    if (call->connecting)
        descriptors_connecting(call, -1);
    self.depth = 0;
    self.call = NULL;
    self.is_jumped = false;
    slot_here()->frame = NULL;
    if (!call->frame)
        site_again();
    frame_set_pc(call->frame, frame_pc(call->frame) - 2); /* `syscall`, or what stands for it: see sites.c */
    frame_set_result(call->frame, call->nr);
}

/* A handler comes before this call: it is entered, and the call is made anew behind it. Without a frame the call traps
 * first, and finds its signal waiting. */
void loader_call_again(struct call *call)
{
    loader_call_undo(call);
    signals_deliver(call->frame, 1);
    shim_sigreturn((uintptr_t)call->frame);
}
