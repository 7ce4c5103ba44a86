/* Signals. A handler of the shim's stands in for each handler of the program: it queues. The program's handler runs at the
 * end of an intercepted call (or before the next), with the trapped call's frame as its context, and that point is in the
 * stream. Faults of the program itself (SIGSEGV and the like) go to its handler at once: they happen again in a replay.
 * Sources: sigaction(2), signal(7), sigreturn(2). */
#include "shim/holds.h"

#include <sys/mman.h>

#include "shim/door.h"
#include "shim/preempt.h"

#ifndef SA_RESTORER
#define SA_RESTORER 0x04000000
#endif

struct kernel_sigaction signal_actions[65];

#define BIT(signo) (1ull << ((signo) - 1))
/* Signals that the shim lives by, also where the program believes them blocked (self.blocked). SIGURG is the one by which a thread is
 * interrupted: whatever else it says waits until the program wants to hear of it, see put_off. */
#define NEVER_BLOCKED (BIT(SIGSYS) | FAULTS | BIT(SIGURG))
#define FAULTS (BIT(SIGSEGV) | BIT(SIGBUS) | BIT(SIGILL) | BIT(SIGFPE) | BIT(SIGTRAP))
/* The other signals that a process brings on itself, and that end it by default: see on_fatal. */
#define FATAL (BIT(SIGABRT) | BIT(SIGPIPE) | BIT(SIGXCPU) | BIT(SIGXFSZ))

static bool is_fault(int signo)
{
    return FAULTS & BIT(signo);
}

static bool has_handler(const struct kernel_sigaction *a)
{
    return a->handler != SIG_DFL && a->handler != SIG_IGN;
}

static uint64_t *frame_mask(ucontext_t *frame)
{
    return (uint64_t *)(void *)&frame->uc_sigmask;
}

/* Only a new kernel keeps the status of an orphan for the recorder. The child of a vfork has its parent's slot. */
static void death_note(int signo)
{
    const bool is_recorded = shim_world == WORLD_LIVE && !simulated && stream.slot && stream.slot->state != SPOOL_INCOMPLETE;
    if (is_recorded && (long)stream.slot->pid == RAW(SYS_getpid))
        __atomic_store_n(&stream.slot->status, signo, __ATOMIC_RELEASE);
}

/* An interrupted wait that had not begun must not begin: see shim_syscall_interruptible. */
static void frame_interrupt(ucontext_t *frame)
{
    uintptr_t pc = frame_pc(frame);
    if (pc >= (uintptr_t)shim_interruptible_begin && pc < (uintptr_t)shim_interruptible_end)
        frame_set_pc(frame, (uintptr_t)shim_interrupted);
}

static void handler_run(int signo, siginfo_t *info, ucontext_t *frame);
static void action_install(int signo);

/* There is no room for the handler's frame. Then SIGSEGV comes, whose handler may have a stack of its own: force_sigsegv in the kernel's
 * kernel/signal.c. */
static void no_stack(int signo, ucontext_t *frame)
{
    siginfo_t info = {.si_signo = SIGSEGV, .si_code = SI_KERNEL};
    const bool is_heard = signals_are_heard(SIGSEGV) && !(*frame_mask(frame) & BIT(SIGSEGV));
    if (signo != SIGSEGV && is_heard)
        handler_run(SIGSEGV, &info, frame);
    else
        loader_no_stack();
}

/* The shim needs SIGSEGV even if the program has no handler, since it answers cpuid and rdtsc there. A crash handler that
 * calls backtrace(3) loads libgcc, which executes cpuid. */
static void handler_reset(int signo)
{
    const struct kernel_sigaction standard = {SIG_DFL, SA_RESTORER, shim_restorer, 0};
    const bool is_ours = signo == SIGSYS || signo == SIGSEGV || signo == SIGBUS || signo == SIGTRAP;
    const bool is_kept = signo == SIGILL || signo == SIGFPE || is_ours;
    signal_actions[signo].handler = SIG_DFL;
    simulated_dispositions();
    if (FATAL & BIT(signo))
        action_install(signo);
    else if (shim_world != WORLD_TRACE && !is_kept)
        RAW(SYS_rt_sigaction, signo, &standard, 0, 8);
}

/* Run the program's handler as the kernel would: its mask while it runs, once only with SA_RESETHAND. */
static void handler_run(int signo, siginfo_t *info, ucontext_t *frame)
{
    const struct kernel_sigaction a = signal_actions[signo];
    if (a.handler == SIG_IGN)
        return;
    if (a.handler == SIG_DFL) { /* reset since the signal arrived: let the kernel do what it does */
        if (shim_world != WORLD_TRACE)
            thread_kill(signo);
        return;
    }
    if (a.flags & SA_RESETHAND)
        handler_reset(signo);
    if (signo == SIGSYS && info->si_code > 0) /* it finds the number of the call where its result will be: seccomp(2) */
        frame_set_result(frame, info->si_syscall);
    uint64_t outer = *frame_mask(frame);
    uint64_t during = self.waited ? self.waited_mask : outer; /* the handler of a signal that ends ppoll(2) has the mask of that wait */
    uint64_t own = a.mask | (a.flags & SA_NODEFER ? 0 : BIT(signo)), mask = (during | own) & ~NEVER_BLOCKED, blocked = self.blocked;
    self.waited = false;
    /* It runs when the trap returns, and ends with a call of its own. */
    self.mask_known = false;
    *frame_mask(frame) |= blocked; /* signals_return finds them there */
    self.blocked |= own & NEVER_BLOCKED;
    if (loader_handler_enter(&a, signo, info, frame, mask)) {
        self.program_mask = mask;
        return;
    }
    self.blocked = blocked;
    *frame_mask(frame) = outer;
    no_stack(signo, frame);
}

static void signal_note(const siginfo_t *info, int where)
{
    uint8_t *p = stream_event(TRACE_SIGNAL, 3, sizeof *info);
    if (p)
        stream_publish(put_bytes(pack_int(pack_int(p, info->si_signo), where), info, sizeof *info));
}

/* Signals that wait and are opened together: the kernel enters the handler of each before it lets the first of them begin, so that the
 * last one runs first. signal(7), "Execution of signal handlers". They are blocked in here, and taken in its order. */
static bool next_waits(siginfo_t *info, ucontext_t *frame)
{
    const struct timespec now = {0};
    uint64_t open = 0;
    if (simulated) {
        self.place = PLACE_BETWEEN_SIGNALS;
        const bool comes = simulated_signals(frame);
        *info = self.signal;
        __atomic_fetch_and(&self.pending, ~PENDING_SIGNAL, __ATOMIC_SEQ_CST);
        return comes;
    }
    for (int signo = 1; signo <= 64; signo++)
        if (has_handler(&signal_actions[signo]))
            open |= BIT(signo);
    open &= ~(*frame_mask(frame) | NEVER_BLOCKED);
    return RAW(SYS_rt_sigtimedwait, &open, info, &now, sizeof open) > 0;
}

static void deliver_others(ucontext_t *frame)
{
    siginfo_t info;
    while (next_waits(&info, frame)) {
        signal_note(&info, 3);
        handler_run(info.si_signo, &info, frame);
    }
}

/* The kernel drops a SIGURG of the program's while one of the shim's is pending, and Go never sends a second one. So the
 * sender notes it, and the receiver sends it again until it has arrived. */
void signals_sending(const struct call *call)
{
    struct thread *receiver = (int)call->arg[2] == SIGURG ? loader_thread_of((uint32_t)call->arg[1]) : NULL;
    if (receiver && has_handler(&signal_actions[SIGURG]) && (int)call->arg[0] == RAW(SYS_getpid))
        receiver->is_owed_urgent = true;
}

/* It arrives when the thread has left the shim's handler. */
static void urgent_send_again(void)
{
    const uint64_t urgent = BIT(SIGURG);
    RAW(SYS_rt_sigprocmask, SIG_BLOCK, &urgent, 0, 8);
    thread_kill(SIGURG);
}

static void deliver_live(ucontext_t *frame, int where)
{
    if (!(self.pending & PENDING_SIGNAL) && !(where == 2 && simulated_signals(frame)))
        return;
    if (self.is_owed_urgent)
        urgent_send_again();
    preempt_enter(true);
    siginfo_t info = self.signal;
    *frame_mask(frame) = self.mask; /* as it was before on_signal held everything back */
    __atomic_fetch_and(&self.pending, ~PENDING_SIGNAL, __ATOMIC_SEQ_CST);
    self.late_signals = 0;
    signal_note(&info, where);
    handler_run(info.si_signo, &info, frame);
    deliver_others(frame);
    if (self.long_way & LONG_WAY_DETOUR)
        preempt_leave();
}

static void deliver_next(ucontext_t *frame)
{
    uint8_t *p = trace_take(TRACE_SIGNAL);
    siginfo_t info;
    size_t length;
    int signo = (int)trace_int(&p);
    trace_int(&p);
    const uint8_t *bytes = trace_blob(&p, &length);
    if (signo < 1 || signo > 64 || !bytes || length != sizeof info)
        trace_failed("the recording is damaged: expected a signal", stream.events, length);
    memcpy(&info, bytes, sizeof info);
    trace_done(p);
    handler_run(signo, &info, frame);
}

static void deliver_trace(ucontext_t *frame)
{
    do
        deliver_next(frame);
    while (trace_signal_follows(3));
    uint8_t *p;
    if (trace_look(&p) == TRACE_INTERRUPTED && trace_elements() > 6) /* counted arrivals, in the handler or after it */
        interrupt_expect();
}

bool signals_are_held_back(uint64_t mask)
{
    const uint64_t standard = BIT(32) - 1;
    return !(standard & ~(mask | NEVER_BLOCKED | BIT(SIGKILL) | BIT(SIGSTOP)));
}

bool signals_have_handler(void)
{
    for (int signo = 1; signo <= 64; signo++)
        if (has_handler(&signal_actions[signo]) && !is_fault(signo))
            return true;
    return false;
}

bool signals_are_heard(int signo)
{
    return has_handler(&signal_actions[signo]) && !(self.blocked & BIT(signo));
}

void signals_deliver_now(const siginfo_t *info, ucontext_t *frame)
{
    siginfo_t own = *info;
    signal_note(&own, 0);
    handler_run(own.si_signo, &own, frame);
}

void signals_run_now(const siginfo_t *info, ucontext_t *frame)
{
    siginfo_t own = *info;
    handler_run(own.si_signo, &own, frame);
}

void signals_deliver(ucontext_t *frame, int where)
{
    if (shim_world == WORLD_TRACE)
        deliver_trace(frame);
    else
        deliver_live(frame, where);
}

/* The handler runs before the call is made, or made again. */
void signals_deliver_before(struct call *call)
{
    loader_call_again(call);
}

bool signals_restartable(void)
{
    return signal_actions[self.signal.si_signo].flags & SA_RESTART;
}

static bool is_own_signal(const siginfo_t *info)
{
    int value = info->si_value.sival_int;
    return (info->si_code == SI_QUEUE && (value == SPOOL_KICK || value == SPOOL_TURN || value == SPOOL_TRACED || value == SPOOL_SPIN)) ||
           (info->si_code == SI_TIMER && (value == SPOOL_LATE || value == SPOOL_TICK));
}

/* SIGURG of the recorder's and of our own. */
static void on_own_signal(const siginfo_t *info, ucontext_t *frame)
{
    int value = info->si_value.sival_int;
    if (value == SPOOL_SPIN) {
        spin_suspected(frame);
        return;
    }
    if (value == SPOOL_LATE) {
        if (self.depth && shim_world == WORLD_LIVE)
            self.pending |= PENDING_KICK; /* pause(2) and its like end by any signal: this one the program must not notice */
        interrupt_rings(frame);
        return;
    }
    if (value == SPOOL_TICK) {
        /* Kernels before 5.9 may send it on the way into a wait. A kick at every tick would close the short way. */
        if (frame_pc(frame) == (uintptr_t)shim_interruptible_end && frame_result(frame) == -EINTR)
            self.pending |= PENDING_KICK;
        interrupt_tick(frame);
        return;
    }
    if (value == SPOOL_TURN && !self.depth) {
        interrupt_turn(frame);
        return;
    }
    if (value == SPOOL_TRACED) {
        tracee_is_wanted = true;
        long_way_set(LONG_WAY_TRACEE);
        if (interrupt_is_possible(frame) || (!self.depth && !self.preemption.has_detour))
            tracee_behind(frame);
    }
    self.pending |= PENDING_KICK; /* also where a thread has begun to wait before it could be asked for its turn */
    frame_interrupt(frame);
}

/* Back to the kernel, which keeps it until the thread's mask changes, or gives it to another thread. What kill(2) has
 * sent, only the main thread may send anew to all: rt_sigqueueinfo(2). */
static void give_back(const siginfo_t *info)
{
    long pid = RAW(SYS_getpid);
    if (info->si_code == SI_TKILL || RAW(SYS_rt_sigqueueinfo, pid, info->si_signo, info))
        RAW(SYS_rt_tgsigqueueinfo, pid, RAW(SYS_gettid), info->si_signo, info);
}

/* A SIGURG of the program's that comes when the program blocks it, or a signal that comes while another one waits (the first came
 * on the way out of the gate, where the program's mask is set again). */
static void put_off(int signo, siginfo_t *info, ucontext_t *frame)
{
    uint64_t mask = *frame_mask(frame) |= BIT(signo);
    RAW(SYS_rt_sigprocmask, SIG_BLOCK, &mask, 0, 8);
    give_back(info);
}

/* Of the signals that the shim keeps open: what was sent while the program blocks it. */
static siginfo_t held[32] LARGE;
static uint64_t held_signals;
static uintptr_t faulted_at; /* the instruction of the latest fault that went to a handler */

static void hold(int signo, const siginfo_t *info)
{
    if (!(held_signals & BIT(signo))) /* the first one stays: signal(7) */
        held[signo] = *info;
    held_signals |= BIT(signo);
}

static void standard_end(int signo)
{
    struct kernel_sigaction standard = {SIG_DFL, SA_RESTORER, shim_restorer, 0};
    death_note(signo);
    RAW(SYS_rt_sigaction, signo, &standard, 0, 8);
    thread_kill(signo);
    death_note(-1); /* PID 1 of a namespace survives: pid_namespaces(7). */
}

/* Stands in for the default action of the FATAL signals, so that the recorder learns of the death. */
static void on_fatal(int signo, siginfo_t *info, void *context)
{
    (void)info;
    (void)context;
    standard_end(signo);
}

/* The program has opened some: one of them comes now. */
static void release_held(ucontext_t *frame)
{
    uint64_t ready = held_signals & ~self.blocked;
    if (!ready || shim_world != WORLD_LIVE || self.pending & PENDING_SIGNAL)
        return;
    int signo = __builtin_ctzll(ready) + 1;
    held_signals &= ~BIT(signo);
    if (signal_actions[signo].handler == SIG_IGN)
        return;
    if (signal_actions[signo].handler == SIG_DFL)
        standard_end(signo);
    self.signal = held[signo];
    self.mask = *frame_mask(frame);
    *frame_mask(frame) = ~NEVER_BLOCKED;
    self.pending |= PENDING_SIGNAL;
}

/* Calls that ask for what is held: sigpending(2), sigwaitinfo(2). */
HOT bool signals_answer(const struct call *call, long *result)
{
    uint64_t set;
    const long *a = call->arg;
    if (!held_signals || (call->nr != SYS_rt_sigpending && call->nr != SYS_rt_sigtimedwait))
        return false;
    if (call->nr == SYS_rt_sigpending) {
        *result = RAW(SYS_rt_sigpending, a[0], a[1]);
        if (!*result && !shim_copy(&set, (void *)a[0], sizeof set)) {
            set |= held_signals;
            shim_copy((void *)a[0], &set, sizeof set);
        }
        return true;
    }
    if (shim_copy(&set, (void *)a[0], sizeof set) || !(set & held_signals))
        return false;
    *result = __builtin_ctzll(set & held_signals) + 1;
    held_signals &= ~BIT(*result);
    if (a[1])
        shim_copy((void *)a[1], &held[*result], sizeof *held);
    return true;
}

/* Stands in for every handler of the program. Until the handler has been called, the kernel keeps further signals back:
 * they pend, merge and come in its order. */
static void on_signal(int signo, siginfo_t *info, void *context)
{
    ucontext_t *frame = context;
    if (signo == SIGURG && is_own_signal(info)) {
        on_own_signal(info, frame);
        if (self.is_owed_urgent && !(self.pending & PENDING_SIGNAL))
            urgent_send_again();
        return;
    }
    const bool was_owed = signo == SIGURG && info->si_code == SI_TKILL && self.is_owed_urgent;
    if (was_owed)
        self.is_owed_urgent = false;
    bool is_blocked = signo == SIGURG && self.blocked & BIT(SIGURG) && shim_world == WORLD_LIVE && self.armed;
    if (is_blocked) { /* also without a handler: signalfd(2) and sigwait(3) ask for it */
        put_off(signo, info, frame);
        return;
    }
    if (!has_handler(&signal_actions[signo]) || shim_world == WORLD_TRACE)
        return;
    recipient_restore(info);
    if (was_owed && self.pending & PENDING_SIGNAL) { /* put_off would block the signal that ends a computation. */
        self.is_owed_urgent = self.signal.si_signo != SIGURG;
        return;
    }
    if (self.pending & PENDING_SIGNAL) {
        put_off(signo, info, frame);
        return;
    }
    if (!simulated && recipient_pass_on(info))
        return;
    self.signal = *info;
    self.mask = *frame_mask(frame);
    self.mask_known = false;
    *frame_mask(frame) = ~NEVER_BLOCKED;
    self.pending |= PENDING_SIGNAL;
    self.signal_met_call = frame_pc(frame) == (uintptr_t)shim_interruptible_end;
    frame_interrupt(frame);
    if (!self.depth && (signo != SIGURG || preempt_is_possible())) /* Go's own signal can wait for a call. */
        interrupt_late();
}

static bool fault_is_ours(int signo, ucontext_t *frame)
{
    uintptr_t pc = frame_pc(frame);
    if (pc >= (uintptr_t)shim_copy_begin && pc < (uintptr_t)shim_copy_end)
        return frame_set_pc(frame, (uintptr_t)shim_copy_fault), true;
    if (pc == (uintptr_t)shim_string_at)
        return frame_set_pc(frame, (uintptr_t)shim_string_fault), true;
    if (signo == SIGSEGV && cpuid_handle(frame))
        return true;
    return (signo == COUNTER_SIGNAL && tsc_handle(frame)) || (signo == SIGTRAP && interrupt_stepped(frame));
}

/* A fault ends the single step over an instruction, too. */
static bool step_is_ours(int signo, const siginfo_t *info, ucontext_t *frame)
{
    if (loader_has(frame_pc(frame)) && signo != SIGTRAP)
        return false;
    if (signo != SIGTRAP) {
        spin_give_up(frame);
        if (shim_world == WORLD_TRACE)
            breakpoint_is_passed(frame);
        point_is_passed(frame);
        return false;
    }
    if (info->si_code == SI_KERNEL)
        return sleeps_trapped(frame) || (schedule && holds_trapped(frame));
    return point_is_passed(frame) || spin_stepped(frame);
}

/* Faults: ours, or the program's own, which go to its handler where they happened. */
void signals_fault(int signo, siginfo_t *info, void *context)
{
    ucontext_t *frame = context;
    if (info->si_code > 0 && (detour_trapped(info, frame) || step_is_ours(signo, info, frame) || fault_is_ours(signo, frame)))
        return;
    if (tracee_asks)
        tracee_faults(signo, info, frame);
    if (info->si_code <= 0 && self.blocked & BIT(signo)) {
        hold(signo, info);
        return;
    }
    if (info->si_code <= 0 && has_handler(&signal_actions[signo])) { /* sent by kill(2) */
        on_signal(signo, info, context);
        return;
    }
    /* Runtimes handle SIGSEGV in their ordinary work, and SIGBUS only to print their last words. */
    const bool is_fatal_access = signo == SIGBUS || (signo == SIGSEGV && !has_handler(&signal_actions[signo]));
    if (is_fatal_access && info->si_code > 0 && shim_world == WORLD_LIVE && !simulated)
        fault_hand_over((uintptr_t)info->si_addr);
    if (has_handler(&signal_actions[signo]) && !(self.blocked & BIT(signo))) { /* a fault that is blocked ends the process: signal(7) */
        faulted_at = signo == SIGTRAP ? 0 : frame_pc(frame);
        handler_run(signo, info, frame);
        return;
    }
    if (signal_actions[signo].handler == SIG_IGN && info->si_code <= 0)
        return;
    if (shim_world == WORLD_TRACE && stream.file->wait_for_debugger) {
        stream.file->signal = signo;
        registers_there(frame, stream.file->registers);
        trace_debugger(REPLAY_FAULT);
        while (stream.file->wait_for_debugger == REPLAY_WAITS_FOR_READER)
            RAW(SYS_sched_yield);
        __atomic_store_n(&stream.file->state, REPLAY_RUNNING, __ATOMIC_RELEASE);
    }
    if (self.companion && shim_world == WORLD_TRACE)
        for (;;) /* it alone died: the others have all turns from here on */
            trace_peek();
    death_note(signo);
    struct kernel_sigaction standard = {SIG_DFL, SA_RESTORER, shim_restorer, 0};
    RAW(SYS_rt_sigaction, signo, &standard, 0, 8);
    if (info->si_code <= 0 || signo == SIGTRAP || signo == SIGSYS) /* a fault happens again by itself, a sent signal or a breakpoint does not */
        thread_kill(signo);
}

/* All is the kernel's affair from here on: the program's own handlers, its mask, and what waits. */
void signals_give(ucontext_t *frame)
{
    const uint64_t all = ~0ull;
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &all, 0, 8);
    for (int signo = 1; signo <= 64; signo++)
        if (signo != SIGKILL && signo != SIGSTOP)
            RAW(SYS_rt_sigaction, signo, &signal_actions[signo], 0, 8);
    if (self.pending & PENDING_SIGNAL) {
        *frame_mask(frame) = self.mask;
        give_back(&self.signal);
    }
    for (; held_signals; held_signals &= held_signals - 1)
        give_back(&held[__builtin_ctzll(held_signals) + 1]);
    *frame_mask(frame) |= self.blocked;
}

static void kernel_handler(int signo, void (*handler)(int, siginfo_t *, void *), unsigned long flags, uint64_t mask)
{
    /* While a thread waits in there, on_signal would take the handler's mask for the program's. */
    const uint64_t urgent = signo == SIGTRAP ? BIT(SIGURG) : 0;
    flags |= SA_SIGINFO | SA_RESTORER | SA_ONSTACK; /* the kernel's signal stack is the gate's */
    const struct kernel_sigaction a = {(void *)handler, flags, shim_restorer, (mask & ~NEVER_BLOCKED) | urgent};
    RAW(SYS_rt_sigaction, signo, &a, 0, 8);
}

void signals_install(void)
{
    kernel_handler(SIGSYS, gate_trap, SA_NODEFER, 0);
    kernel_handler(SIGSEGV, signals_fault, SA_NODEFER, 0);
    kernel_handler(SIGBUS, signals_fault, SA_NODEFER, 0);
    kernel_handler(SIGFPE, signals_fault, SA_NODEFER, 0);
    kernel_handler(SIGILL, signals_fault, SA_NODEFER, 0);
    kernel_handler(SIGTRAP, signals_fault, SA_NODEFER, ~0ull); /* it may wait there: see interrupt.c */
    kernel_handler(SIGURG, on_signal, SA_RESTART, ~0ull);
    for (uint64_t left = simulated ? 0 : FATAL; left; left &= left - 1)
        action_install(__builtin_ctzll(left) + 1);
}

/* What the program inherited: handlers never, ignored and blocked signals yes. */
void signals_init(uint64_t ignored, uint64_t blocked)
{
    uint64_t mask = blocked & ~NEVER_BLOCKED;
    self.blocked = blocked & NEVER_BLOCKED;
    self.program_mask = mask;
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &mask, 0, 8);
    for (int signo = 1; signo <= 64; signo++)
        signal_actions[signo] = (struct kernel_sigaction){ignored & BIT(signo) ? SIG_IGN : SIG_DFL, 0, NULL, 0};
    simulated_dispositions();
}

/* Tell the kernel what the program wants, in our words. */
static void action_install(int signo)
{
    const struct kernel_sigaction *a = &signal_actions[signo];
    if (signo == SIGSYS || is_fault(signo))
        return;
    if (shim_world == WORLD_TRACE || (signo == SIGURG && !has_handler(a)))
        return;
    if (FATAL & BIT(signo) && a->handler == SIG_DFL && !simulated) {
        kernel_handler(signo, on_fatal, SA_NODEFER | SA_RESTART, ~BIT(signo));
        return;
    }
    if (has_handler(a)) {
        kernel_handler(signo, on_signal, (a->flags & (SA_NOCLDSTOP | SA_NOCLDWAIT | SA_ONSTACK)) | (signo == SIGURG ? SA_RESTART : 0),
                       ~0ull);
        return;
    }
    struct kernel_sigaction plain = {a->handler, (a->flags & ~(unsigned long)SA_SIGINFO) | SA_RESTORER, shim_restorer, 0};
    RAW(SYS_rt_sigaction, signo, &plain, 0, 8);
}

#define OURS (FAULTS | BIT(SIGURG))

/* SIGSYS goes with them, but where it is sent to the next program before its shim is there. */
static uint64_t passed_on(void)
{
    return simulated || seccomp_chosen ? OURS : OURS | BIT(SIGSYS);
}

uint64_t signals_ignored(void)
{
    uint64_t set = 0;
    for (int signo = 1; signo <= 64; signo++)
        if (signal_actions[signo].handler == SIG_IGN)
            set |= BIT(signo);
    return set;
}

/* The next program inherits what this one wanted, not what the shim needs. */
void signals_before_exec(void)
{
    const uint64_t ours = passed_on(), blocked = self.blocked & ours;
    const struct kernel_sigaction ignore = {SIG_IGN, SA_RESTORER, shim_restorer, 0};
    for (int signo = 1; signo <= 64; signo++)
        if (ours & BIT(signo) && signal_actions[signo].handler == SIG_IGN)
            RAW(SYS_rt_sigaction, signo, &ignore, 0, 8);
    RAW(SYS_rt_sigprocmask, SIG_BLOCK, &blocked, 0, 8);
}

void signals_exec_failed(void)
{
    const uint64_t ours = passed_on();
    RAW(SYS_rt_sigprocmask, SIG_UNBLOCK, &ours, 0, 8);
    signals_install();
    action_install(SIGURG);
}

void signals_follow(void)
{
    for (int signo = 1; signo <= 64; signo++)
        if (signal_actions[signo].handler != SIG_DFL)
            action_install(signo);
}

/* rt_sigaction: kept in a table; the program never sees that its handlers are not the kernel's. */
long signals_action(struct call *call)
{
    long signo = call->arg[0];
    struct kernel_sigaction new, old;
    if (call->arg[3] != 8 || signo < 1 || signo > 64)
        return -EINVAL;
    if (call->arg[1] && shim_copy(&new, (void *)call->arg[1], sizeof new))
        return -EFAULT;
    if (call->arg[1] && (signo == SIGKILL || signo == SIGSTOP))
        return -EINVAL;
    old = signal_actions[signo];
    if (call->arg[1] && !self.companion) { /* which has handlers of its own, and the table is the others' */
        new.mask &= ~(BIT(SIGKILL) | BIT(SIGSTOP));
        signal_actions[signo] = new;
        action_install((int)signo);
        simulated_dispositions();
        interrupt_ticks_begin();
    }
    if (call->arg[2] && shim_copy((void *)call->arg[2], &old, sizeof old))
        return -EFAULT;
    return 0;
}

/* What was waiting for the mask in the frame comes now, and is queued. A signal that came since the call began has noted the mask
 * before it. */
static void mask_take_effect(ucontext_t *frame)
{
    const uint64_t set = *frame_mask(frame);
    self.program_mask = set;
    if (shim_world == WORLD_TRACE)
        return;
    if (!(self.pending & PENDING_SIGNAL)) {
        RAW(SYS_rt_sigprocmask, SIG_SETMASK, &set, 0, 8);
        /* A signal that came just before that call had blocked all others, and the call has opened them again. One that
         * arrived during its delivery would note this mask in place of the handler's. */
        const uint64_t others = ~NEVER_BLOCKED;
        if (self.pending & PENDING_SIGNAL)
            RAW(SYS_rt_sigprocmask, SIG_BLOCK, &others, 0, 8);
    }
    if (self.pending & PENDING_SIGNAL)
        self.mask = set;
    simulated_signals(frame);
}

/* rt_sigprocmask: what counts is the mask in the frame, which sigreturn makes the thread's. */
long signals_mask(struct call *call)
{
    uint64_t *mask = frame_mask(call->frame), old = *mask | self.blocked, set;
    if (call->arg[3] != 8)
        return -EINVAL;
    if (call->arg[1]) {
        if (shim_copy(&set, (void *)call->arg[1], 8))
            return -EFAULT;
        set &= ~(BIT(SIGKILL) | BIT(SIGSTOP));
        if (call->arg[0] == SIG_BLOCK)
            *mask |= set;
        else if (call->arg[0] == SIG_UNBLOCK)
            *mask &= ~set;
        else if (call->arg[0] == SIG_SETMASK)
            *mask = set;
        else
            return -EINVAL;
        self.blocked = ((call->arg[0] == SIG_SETMASK ? 0 : self.blocked) | set) & NEVER_BLOCKED;
        if (call->arg[0] == SIG_UNBLOCK)
            self.blocked &= ~set;
        *mask &= ~NEVER_BLOCKED;
    }
    if (call->arg[2] && shim_copy((void *)call->arg[2], &old, 8))
        return -EFAULT;
    if (call->arg[1]) {
        mask_take_effect(call->frame);
        release_held(call->frame);
    }
    return 0;
}

/* rt_sigreturn */
long signals_return(struct call *call)
{
    loader_handler_leave(call->frame);
    call->restored = true;
    self.place = PLACE_AFTER_HANDLER;
    self.blocked = *frame_mask(call->frame) & NEVER_BLOCKED;
    *frame_mask(call->frame) &= ~NEVER_BLOCKED;
    mask_take_effect(call->frame);
    /* A crash handler raises its signal again. A fault comes again by itself, and then with its address. */
    if (frame_pc(call->frame) != faulted_at)
        release_held(call->frame);
    return 0;
}

/* sigaltstack(2) */
long signals_stack(struct call *call)
{
    stack_t *mine = loader_signal_stack(), new, old = *mine;
    uintptr_t sp = frame_stack(call->frame);
    bool on_it = old.ss_size && sp - (uintptr_t)old.ss_sp < old.ss_size;
    old.ss_flags = !old.ss_size ? SS_DISABLE : on_it ? SS_ONSTACK : 0;
    if (call->arg[0]) {
        if (shim_copy(&new, (void *)call->arg[0], sizeof new))
            return -EFAULT;
        if (on_it)
            return -EPERM;
        if (new.ss_flags & SS_DISABLE)
            new = (stack_t){.ss_flags = SS_DISABLE};
        else if (new.ss_size < 2048)
            return -ENOMEM;
        *mine = new;
    }
    if (call->arg[1] && shim_copy((void *)call->arg[1], &old, sizeof old))
        return -EFAULT;
    return 0;
}
