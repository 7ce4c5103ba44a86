/* Handlers of the program are entered, not called: what the kernel does for a program with a handler is done again. The
 * trap's frame, which lies on the gate's stack, is copied to the program's, and what the kernel restores next stands at
 * the beginning of the handler. When it is done, rt_sigreturn finds a frame as it knows it, and so do longjmp,
 * unwinders and threads that are cancelled. sigreturn(2); setup_rt_frame in the kernel's arch/arm64/kernel/signal.c
 * says what lies where. */
#include "loader/loader.h"

#include "shim/door.h"

#ifndef SS_AUTODISARM
#define SS_AUTODISARM (1u << 31)
#endif
#ifndef SA_RESTORER
#define SA_RESTORER 0x04000000
#endif
#define BRANCH_TYPE 0xc00ul /* PSTATE.BTYPE: the handler is entered by no branch */

void handler_returns(void); /* site.S */

struct signal_frame {
    siginfo_t info;
    ucontext_t context;
};

/* For debuggers and unwinders: x29 points here while the handler runs. */
struct frame_record {
    uint64_t x29, x30;
};

/* Behind the general registers is a list of others, each with its length: asm/sigcontext.h. Vectors that do not fit
 * (of more than 1024 bits, or the matrix of SME) stand behind the frame; they are left out, which leaves 128 bits of
 * each. */
#define EXTRA 0x45585401u
static void extra_forget(ucontext_t *c)
{
    uint8_t *at = c->uc_mcontext.__reserved, *const end = at + sizeof c->uc_mcontext.__reserved;
    uint32_t head[2];
    for (; at + sizeof head <= end; at += head[1]) {
        memcpy(head, at, sizeof head);
        if (head[0] == EXTRA)
            memset(at, 0, sizeof head);
        if (!head[0] || head[0] == EXTRA || head[1] < sizeof head)
            return;
    }
}

/* Where the handler's frame ends. */
static uintptr_t handler_stack(const struct kernel_sigaction *action, uintptr_t sp)
{
    const stack_t *other = loader_signal_stack();
    bool is_there = !(other->ss_flags & SS_DISABLE) && other->ss_size;
    bool is_on_it = sp - (uintptr_t)other->ss_sp <= other->ss_size;
    if (action->flags & SA_ONSTACK && is_there && !is_on_it)
        return (uintptr_t)other->ss_sp + other->ss_size;
    return sp;
}

/* The program's stack is full, or none: nobody can tell it. */
void loader_no_stack(void)
{
    const struct kernel_sigaction standard = {SIG_DFL, SA_RESTORER, shim_restorer, 0};
    const uint64_t none = 0;
    RAW(SYS_rt_sigaction, SIGSEGV, &standard, 0, 8);
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &none, 0, 8);
    for (;;)
        thread_kill(SIGSEGV);
}

bool loader_handler_enter(const struct kernel_sigaction *action, int signo, const siginfo_t *info, ucontext_t *frame,
                          uint64_t mask)
{
    mcontext_t *m = &frame->uc_mcontext;
    stack_t *other = loader_signal_stack();
    const stack_t gate = frame->uc_stack;
    struct frame_record *record = (struct frame_record *)(handler_stack(action, m->sp) & ~15ul) - 1;
    struct signal_frame *to = (struct signal_frame *)((uintptr_t)record & ~15ul) - 1;
    const struct frame_record before = {m->regs[29], m->regs[30]};

    extra_forget(frame);
    frame->uc_stack = *other;
    const bool has_room = !shim_copy(record, &before, sizeof before) && !shim_copy(&to->info, info, sizeof *info) &&
                          !shim_copy(&to->context, frame, sizeof *frame);
    frame->uc_stack = gate;
    if (!has_room)
        return false;
    if ((unsigned)other->ss_flags & SS_AUTODISARM)
        *other = (stack_t){.ss_flags = SS_DISABLE};

    memcpy(&frame->uc_sigmask, &mask, sizeof mask);
    m->regs[0] = (uint64_t)signo;
    m->regs[1] = (uint64_t)(uintptr_t)&to->info;
    m->regs[2] = (uint64_t)(uintptr_t)&to->context;
    m->regs[29] = (uint64_t)(uintptr_t)record;
    m->regs[30] = (uint64_t)(uintptr_t)(action->flags & SA_RESTORER ? action->restorer : (void *)handler_returns);
    m->sp = (uint64_t)(uintptr_t)to;
    m->pc = (uint64_t)(uintptr_t)action->handler;
    m->pstate &= ~BRANCH_TYPE;
    return true;
}

/* rt_sigreturn: the stack pointer stands at the frame. */
void loader_handler_leave(ucontext_t *frame)
{
    const struct signal_frame *from = (const struct signal_frame *)frame->uc_mcontext.sp;
    const stack_t gate = frame->uc_stack;
    if (shim_copy(frame, &from->context, sizeof *frame))
        loader_no_stack();
    *loader_signal_stack() = frame->uc_stack;
    frame->uc_stack = gate;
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
    frame_set_pc(call->frame, frame_pc(call->frame) - 4); /* its registers are as they were */
}

/* A handler comes before this call: it is entered, and the call is made anew behind it. Without a frame the call traps
 * first, and finds its signal waiting. */
void loader_call_again(struct call *call)
{
    loader_call_undo(call);
    signals_deliver(call->frame, 1);
    shim_sigreturn((uintptr_t)call->frame);
}
