/* The gate: every intercepted call of the program ends in gate_call, unless quick.c has made it. */
#include "shim/holds.h"

#include <linux/audit.h>
#include <sys/prctl.h>

#include "shim/door.h"
#include "shim/java.h"

enum world shim_world OFTEN;

static long unhandled_live(struct call *call)
{
    const long *a = call->arg;
    long result = live_raw(call);
    stream_put(TRACE_UNHANDLED, 8, (int64_t)call->nr, (int64_t)a[0], (int64_t)a[1], (int64_t)a[2], (int64_t)a[3],
               (int64_t)a[4], (int64_t)a[5], (int64_t)result);
    return result;
}

/* The program's own filter forbids a call that is not made as the program makes it: see sandbox_refuses. */
static bool is_forbidden(struct call *call, long *result)
{
    if (!sandbox_is_there || !sandbox_is_asked(call->nr))
        return false;
    if (shim_world == WORLD_TRACE)
        return trace_fails(call) && (*result = trace_call(call), true);
    *result = sandbox_refuses(call);
    if (*result)
        live_note(call, *result);
    return *result;
}

/* Calls that change what a forked or trapped thread is made of. Returns false if the call is none of them. */
static bool emulated_call(struct call *call, long *result)
{
    switch (call->nr) {
    case SYS_clone: case SYS_fork: case SYS_vfork: *result = process_fork(call); return true;
    case SYS_clone3: *result = process_clone3(call); return true;
    case SYS_execve: case SYS_execveat: *result = process_exec(call); return true;
    case SYS_exit_group: *result = process_exit(call); return true;
    case SYS_exit: *result = thread_exit(call); return true;
    case SYS_rt_sigaction: *result = signals_action(call); break;
    case SYS_rt_sigprocmask: *result = signals_mask(call); break;
    case SYS_sigaltstack: *result = signals_stack(call); break;
    case SYS_set_tid_address:
        self.clear_tid = (uint32_t *)call->arg[0];
        *result = (long)self.tid;
        break;
    case SYS_ptrace:
        if (!self.companion)
            return false;
        *result = loader_trace_threads(call);
        if (shim_world == WORLD_TRACE)
            *result = trace_call(call);
        else
            live_note(call, *result);
        return true;
    case SYS_pkey_alloc: case SYS_pkey_free: *result = keys_call(call); return true;
    case SYS_process_vm_writev: *result = memory_written_by_number(call); return true;
    case SYS_arch_prctl: *result = processor_call(call); break;
    default: return false;
    }
    /* Decided by what the process is alone, so nothing need be recorded; but every way through the gate leaves a record:
     * threads change and signals arrive between two records, and a replay must know between which. */
    if (shim_world == WORLD_TRACE)
        trace_call(call);
    else
        live_note(call, *result);
    return true;
}

static bool is_memory_call(long nr)
{
    return nr == SYS_mmap || nr == SYS_munmap || nr == SYS_mprotect || nr == SYS_mremap || nr == SYS_brk ||
           nr == SYS_madvise || nr == SYS_pkey_mprotect || nr == SYS_shmat || nr == SYS_shmdt;
}

/* Does the thread only look whether there is anything to do? Then others should run first: they may have it. */
static bool is_look(const struct call *call)
{
    switch (call->nr) {
    case SYS_poll: return call->arg[2] == 0;
    case SYS_epoll_wait: case SYS_epoll_pwait: return call->arg[3] == 0;
    case SYS_sched_yield: return true;
    default: return false;
    }
}

/* What happened to this thread since its last call: cuts to apply, signals to deliver. And here others may run: threads
 * change only on the way into a call, never on the way out, so that a replay knows where to stop one. */
static void gate_before(struct call *call)
{
    if (shim_world == WORLD_TRACE) {
        while (trace_peek() == TRACE_SIGNAL)
            signals_deliver_before(call);
        if (shim_world == WORLD_TRACE)
            return;
    }
    self.looks = 0;
    if (schedule)
        holds_before_call(call);
    if (java_is_call(call))
        java_before_call(call);
    if (self.step_calls)
        self.step_calls--;
    if (call->nr == SYS_sched_yield)
        baton_note_starving();
    if (baton_threads > 1 && !simulated && (baton_is_asked() || is_look(call)))
        baton_turn_point();
    if (!simulated && stream.run->cut_generation != faults_seen)
        faults_apply();
    if (self.pending & PENDING_SIGNAL)
        signals_deliver_before(call);
}

static HOT long gate_answer(struct call *call)
{
    long result;
    self.place = PLACE_BEFORE_CALL;
    if (RARELY(self.long_way & LONG_WAY_DETOUR))
        preempt_enter(call->nr == SYS_clock_gettime || call->nr == SYS_rt_sigreturn); /* These leave code alone. */
    if (stream.is_linking && shim_world == WORLD_LIVE && !linking_includes(call))
        linking_end();
    if (call->nr == SYS_rt_sigreturn) /* the end of a handler is no event: its beginning is one */
        return signals_return(call);
    if (is_memory_call(call->nr) && departure_watches() && !memory_maps_file(call))
        return memory_place(call);
    if (shim_world == WORLD_TRACE && stream.file->other_build && other_library_call(call, &result))
        return result;
    if (simulated && shim_world == WORLD_LIVE)
        spin_gate_entered();
    if (event_call(call, &result))
        return result;
    gate_before(call);
    if (vdso_call(call, &result))
        return result;
    if (tracee_asks || tracee_is_wanted)
        tracee_before(call);
    call->info = call_info(call->nr);
    if (self.is_strict)
        sandbox_enforces(call);
    if (call->nr == SYS_set_robust_list)
        self.robust = (struct robust_list_head *)call->arg[0];
    if (is_forbidden(call, &result) || emulated_call(call, &result))
        return result;
    if (is_memory_call(call->nr)) {
        result = memory_call(call);
        if (simulated && shim_world == WORLD_LIVE)
            simulated_allocation(call, result);
        return result;
    }
    if (shim_world == WORLD_TRACE) {
        result = trace_call(call);
        if (result == -EINTR)
            wait_ended(call);
        call_again(call, result);
        ring_note(call, result);
        sandbox_entered(call, result);
        sandbox_ends();
        if (shim_world != WORLD_TRACE) /* its end is that of the simulated world */
            descriptors_note(call, result);
        return result;
    }
    if (common_any)
        common_turn(is_look(call));
    call->connecting = true;
    descriptors_connecting(call, 1);
    result = call->info ? live_call(call) : unhandled_live(call);
    if (simulated) /* the simulator has not done it to this process either */
        call_again(call, result);
    if (result == -EINTR)
        wait_ended(call);
    descriptors_note(call, result);
    descriptors_connecting(call, -1);
    sandbox_entered(call, result);
    if (shim_world == WORLD_LIVE) {
        if (stream.run->tracing)
            tracer_waited(call, result);
        if (tracee_is_wanted)
            tracee_stops(call);
        if (companions)
            companions_bury();
        futex_note(call);
        if (call->nr == SYS_setsockopt)
            written_note(call, result);
        mapped_changed(call, result);
        if (common_any)
            common_look();
        if (schedule)
            holds_follow_seed();
    }
    return result;
}

/* Simulated time can pass at any question, also at those that the shim asks for itself: the thread may lose its turn, or its
 * node may be paused. */
HOT long gate_call(struct call *call)
{
    const long result = gate_answer(call);
    if (simulated)
        stream_stamp_simulated(STAMP_BETWEEN_CALLS);
    return result;
}

/* Signals that arrived during the call are delivered where the program goes on; `where`: 0 behind a call, 2 behind a handler. */
static void gate_after(ucontext_t *frame, int where)
{
    if (tracee_is_wanted)
        tracee_behind(frame);
    if (shim_world == WORLD_TRACE) {
        if (trace_signal_follows(where)) /* one: the next comes at the first call of its handler, or at the end */
            signals_deliver(frame, where);
        interrupt_expect();
    } else if (shim_world == WORLD_LIVE) {
        if (self.pending & PENDING_SIGNAL)
            signals_deliver(frame, where);
    }
}

bool gate_signal_waits(void)
{
    if (shim_world != WORLD_TRACE)
        return self.pending & PENDING_SIGNAL || interrupt_steps_due() || tracee_is_wanted;
    if (trace_signal_follows(0))
        return true;
    interrupt_expect();
    return interrupt_steps_due();
}

/* Is a SIGSYS no call that was trapped? Somebody has sent it, or the program's own filter stands behind it. */
static bool is_signal(int signo, siginfo_t *info, ucontext_t *frame)
{
    if (simulated && info->si_code == SI_TKILL)
        simulated_where(frame);
    if (sandbox_trapped(info, frame))
        return true;
    bool is_unrecorded = sandbox_is_there && !seccomp_chosen && !self.armed;
    if (info->si_code > 0 && !(is_unrecorded && info->si_code == SYS_SECCOMP))
        return false;
    signals_fault(signo, info, frame);
    return true;
}

/* The SIGSYS handler: si_call_addr and the number are in the frame (sigaction(2), SYS_USER_DISPATCH). */
HOT void gate_trap(int signo, siginfo_t *info, void *context)
{
    ucontext_t *frame = context;
    if (is_signal(signo, info, frame))
        return;
    struct call call = {.frame = frame};
    bool on_purpose = false;
    if (loader_trap_begin(frame, &on_purpose)) {
        gate_after(frame, 0);
        if (interrupt_steps_due())
            frame_step(frame, true);
        return;
    }
    if (info->si_arch == AUDIT_ARCH_I386) { /* int 0x80: its numbers mean other calls */
        frame_set_result(frame, -ENOSYS);
        return;
    }
    call.nr = frame_call(frame, call.arg);
    if (call.nr == SHIM_TRAP_PROBE) {
        seccomp_probe_answer();
        return;
    }
    if (call.nr == SHIM_TRAP_STEP) {
        frame_step(frame, true);
        return;
    }
    if (interrupt_steps_due())
        interrupt_steps_end(frame);
    if (keys_are_used)
        keys_enter(frame);
    self.mask_known = false; /* in here the mask is another, and when it is left it may be */
    self.call = &call;
    self.depth++;
    long result;
    if (!quick_call(&call, &result))
        result = gate_call(&call);
    if (!call.restored) /* else the frame is another one's now */
        frame_set_result(frame, result);
    loader_trap_end(frame, &call, on_purpose);
    if (self.is_refused)
        sandbox_tells(&call, frame);
    /* In a replay, the exec or exit of a vfork child ends the call of its parent. */
    const bool enters_vfork_child = call.restored && call.nr != SYS_rt_sigreturn && process_vfork_child;
    if (!enters_vfork_child && self.armed)
        gate_after(frame, call.nr == SYS_rt_sigreturn ? 2 : 0);
    else if (shim_world == WORLD_TRACE)
        interrupt_expect();
    if (interrupt_steps_due())
        frame_step(frame, true);
    interrupt_leave();
    self.mask_known = false;
}
