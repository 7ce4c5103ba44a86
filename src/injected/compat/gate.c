/* The gate: every intercepted call of the program ends in gate_call. */
#include "compat/shim.h"

#include <sys/prctl.h>

#define SCRUB_CLOCK 512
#define SCRUB_CALL 2048 /* more than the frames of any common call take */

enum world shim_world = WORLD_OFF;
__thread struct thread self;

static long unhandled_live(struct call *call)
{
    const long *a = call->arg;
    long result = live_answer(call);
    stream_put(TRACE_UNHANDLED, 8, (int64_t)call->nr, (int64_t)a[0], (int64_t)a[1], (int64_t)a[2], (int64_t)a[3],
               (int64_t)a[4], (int64_t)a[5], (int64_t)result);
    return result;
}

/* Calls that change what a forked or trapped thread is made of. Returns false if the call is none of them. */
static bool emulated_call(struct call *call, long *result)
{
    switch (call->nr) {
    case SYS_clone:
    case SYS_fork:
    case SYS_vfork: *result = process_fork(call); return true;
    case SYS_execve:
    case SYS_execveat: *result = process_exec(call); return true;
    case SYS_exit_group: *result = process_exit(call); return true;
    case SYS_exit: *result = thread_exit(call); return true;
    case SYS_rt_sigaction: *result = signals_action(call); break;
    case SYS_rt_sigprocmask: *result = signals_mask(call); break;
    case SYS_sigaltstack: *result = signals_stack(call); break;
    case SYS_set_tid_address:
        self.clear_tid = (uint32_t *)call->arg[0];
        *result = (long)self.tid;
        break;
    default: return false;
    }
    /* Decided by what the process is alone, so nothing need be recorded; but every way through the gate leaves a
     * record: threads change and signals arrive between two records, and a replay must know between which. */
    if (shim_world == WORLD_TRACE)
        trace_call(call);
    else
        live_note(call, *result);
    return true;
}

static bool is_memory_call(long nr)
{
    return nr == SYS_mmap || nr == SYS_munmap || nr == SYS_mprotect || nr == SYS_mremap || nr == SYS_brk ||
           nr == SYS_madvise || nr == SYS_pkey_mprotect;
}

/* Signals since the last call of this thread. And here others may run: threads change only on the way into a call,
 * never on the way out. */
static void gate_before(struct call *call)
{
    while (shim_world == WORLD_TRACE && trace_peek() == TRACE_SIGNAL)
        signals_deliver_to(call, 1);
    if (shim_world == WORLD_LIVE && self.pending & PENDING_SIGNAL)
        signals_deliver_to(call, 1);
}

long gate_call(struct call *call)
{
    long result;
    if (call->nr == SYS_rt_sigreturn)
        shim_sigreturn(frame_stack(call->frame));
    if (is_memory_call(call->nr) && departure_watches() && !memory_maps_file(call))
        return RAW(call->nr, call->arg[0], call->arg[1], call->arg[2], call->arg[3], call->arg[4], call->arg[5]);
    gate_before(call);
    call->info = call_info(call->nr);
    if (emulated_call(call, &result))
        return result;
    if (is_memory_call(call->nr))
        return memory_call(call);
    if (shim_world == WORLD_TRACE) {
        result = trace_call(call);
        if (shim_world != WORLD_TRACE) /* its end is that of the simulated world */
            connections_note(call, result);
        return result;
    }
    result = call->info ? live_call(call) : unhandled_live(call);
    connections_note(call, result);
    if (call->nr == SYS_write || call->nr == SYS_pwrite64 || call->nr == SYS_writev || call->nr == SYS_pwritev)
        memory_file_written(call, result);
    return result;
}

/* Signals that arrived during the call are delivered where the program goes on. */
static void gate_after(ucontext_t *frame)
{
    const struct call call = {.frame = frame};
    while (shim_world == WORLD_TRACE && trace_signal_follows(0))
        signals_deliver_to(&call, 0);
    if (shim_world == WORLD_LIVE && self.pending & PENDING_SIGNAL)
        signals_deliver_to(&call, 0);
}

long gate_enter(long nr, long a, long b, long c, long d, long e, long f)
{
    if (shim_world == WORLD_OFF || !self.armed)
        return RAW(nr, a, b, c, d, e, f);
    struct call call = {.nr = nr, .arg = {a, b, c, d, e, f}};
    long result = gate_call(&call);
    gate_after(NULL);
    call = (struct call){0};
    __asm__ volatile("" : : "r"(&call) : "memory");
    shim_scrub(SCRUB_CALL);
    return result;
}

void gate_end_clock(void)
{
    if (shim_world == WORLD_TRACE ? trace_signal_follows(0) : (self.pending & PENDING_SIGNAL) != 0)
        gate_after(NULL);
    shim_scrub(SCRUB_CLOCK);
}

/* The SIGSYS handler: si_call_addr and the number are in the frame (sigaction(2), SYS_USER_DISPATCH). */
void gate_trap(int signo, siginfo_t *info, void *context)
{
    (void)signo;
    ucontext_t *frame = context;
    if (simulated && info->si_code == SI_TKILL)
        simulated_where(frame);
    struct call call = {.frame = frame};
    call.nr = frame_call(frame, call.arg);
    if (call.nr == SHIM_TRAP_PROBE) {
        seccomp_probe_answer();
        return;
    }
    if (call.nr == SHIM_TRAP_DELIVER || call.nr == SHIM_TRAP_DELIVER_BEFORE) {
        frame_set_result(frame, 0);
        signals_deliver(frame, call.nr == SHIM_TRAP_DELIVER_BEFORE);
        return;
    }
    self.mask_known = false; /* in here the mask is another, and when it is left it may be */
    long result = gate_call(&call);
    if (!call.restored) /* else the frame is another one's now */
        frame_set_result(frame, result);
    if (!call.restored && self.armed)
        gate_after(frame);
    self.mask_known = false;
    call = (struct call){0};
    __asm__ volatile("" : : "r"(&call) : "memory");
    shim_scrub(SCRUB_CALL);
}
