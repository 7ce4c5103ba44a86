/* Threads: begun with clone(2) inside the gate, numbered in the order of their creation, ended without the kernel's help:
 * the word that a join waits for is cleared while the baton is held, so that its order is part of the stream. */
#include "shim/shim.h"

#include <sched.h>
#include <sys/prctl.h>

#include "shim/door.h"

#define BIRTH_REPLAYED UINT32_MAX /* in place of a mail: the thread was created in a replay */
#define BIRTHS 1024 /* threads that have been created and have not run yet */

static uint32_t thread_numbers; /* last one given */

void thread_arm(void)
{
    /* no selector: the gate's text is exempt, all else is trapped, and the kernel has no byte of ours to read */
    long error = seccomp_chosen ? seccomp_arm()
                                : RAW(SYS_prctl, PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, shim_gate_begin,
                                      shim_gate_end - shim_gate_begin, NULL);
    self.armed = true;
    if (error && shim_world == WORLD_LIVE)
        stream_stop(SPOOL_REASON_SYSTEM, (int)-error);
    else if (error && shim_world == WORLD_TRACE)
        trace_failed("this kernel cannot trap system calls (that needs Syscall User Dispatch, Linux 5.11; or seccomp)",
                     0, (uint64_t)-error);
}

static void thread_note(void)
{
    stream.thread = UINT32_MAX; /* every thread begins with a switch */
    simulated_turn();
    stream_stamp_simulated(STAMP_IN_CALL);
    stream_put(TRACE_THREAD_START, 2, (int64_t)self.number, (int64_t)self.tid);
}

static void thread_born_trace(void)
{
    if (!trace_goes_on()) {
        thread_note();
        return;
    }
    uint8_t *p = trace_take(TRACE_THREAD_START);
    trace_int(&p);
    trace_int(&p);
    trace_done(p);
    interrupt_expect();
}

/* First steps of a thread, on its own stack, before any code of the program. */
static __attribute__((noinline)) void thread_first_steps(const struct birth *birth)
{
    self.number = birth->number;
    self.tid = birth->tid;
    self.companion = birth->companion;
    self.clear_tid = birth->clear_tid;
    self.blocked = birth->blocked;
    self.program_mask = birth->program_mask;
    self.stack_end = birth->stack_end;
    /* The kernel may start a replayed thread only after the process has resumed in the simulator. */
    const bool is_live = shim_world == WORLD_LIVE && birth->mail != BIRTH_REPLAYED;
    if (is_live && simulated) {
        self.home = birth->home;
        simulated_begin(birth->mail, false);
        thread_note();
    } else if (is_live) {
        self.tid = (uint32_t)RAW(SYS_gettid);
        baton_acquire();
        stream_put(TRACE_THREAD_START, 2, (int64_t)self.number, (int64_t)self.tid);
        common_go_on();
        interrupt_ticks_begin();
    } else if (birth->mail == BIRTH_REPLAYED) {
        uint8_t *next;
        baton_wait_turn();
        thread_born_trace();
        trace_look(&next); /* what others wrote to common memory */
    }
    thread_arm();
}

/* A child begins with the %gs of its parent: until it has its own, a signal would be taken for one of the parent's. */
long thread_begin(unsigned long flags, uintptr_t stack, const struct call *call, struct birth *birth)
{
    const long *a = call->arg;
    const uint64_t all = ~0ull;
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &all, &birth->mask, 8);
    long result = shim_clone(flags, stack, (void *)a[2], (void *)a[3], (unsigned long)a[4], birth);
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &birth->mask, 0, 8);
    return result;
}

void thread_begun(const struct birth *birth)
{
    loader_thread_begin(birth->slot);
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &birth->mask, 0, 8);
}

/* What `self` means is another thing behind thread_begun, which no compiler knows: so the rest is a function of its own. */
static void thread_born(struct birth *birth)
{
    thread_begun(birth);
    thread_first_steps(birth);
}

/* `tid` is the simulator's number for the thread, or else not positive. */
static long clone_fail(struct call *call, long tid, long error)
{
    if (simulated && tid > 0)
        simulated_ask(MAIL_UNBORN, tid, error, 0);
    live_note(call, error);
    return error;
}

long thread_clone(struct call *call)
{
    static struct birth births[BIRTHS] LARGE;
    const long *a = call->arg;
    unsigned long flags = (unsigned long)a[0] & ~(unsigned long)CLONE_CHILD_CLEARTID;
    if (simulated && shim_world == WORLD_LIVE && !(a[0] & CLONE_THREAD)) { /* see loader/companion.c */
        live_note(call, -EPERM);
        return -EPERM;
    }
    const bool is_replayed = shim_world == WORLD_TRACE;
    bool given = is_replayed || simulated; /* the thread's number is not today's kernel's */
    long tid = shim_world == WORLD_TRACE ? trace_call(call) : simulated ? simulated_ask(MAIL_CLONE, a[0], 0, 0) : 0;
    if (tid < 0)
        return is_replayed ? tid : clone_fail(call, 0, tid);
    void *slot = loader_thread_new(false);
    if (!slot)
        return clone_fail(call, is_replayed ? 0 : tid, -EAGAIN);
    struct birth *birth = &births[++thread_numbers % BIRTHS];
    birth_registers(birth, call->frame);
    birth->slot = slot;
    birth->companion = !(a[0] & CLONE_THREAD);
    birth->clear_tid = a[0] & CLONE_CHILD_CLEARTID ? (uint32_t *)a[3] : NULL;
    const bool may_die = birth->companion && !given; /* alone, and the kernel then has to say so */
    struct call begins = *call;
    if (may_die) {
        flags = (flags & ~(unsigned long)CLONE_CHILD_SETTID) | CLONE_CHILD_CLEARTID;
        begins.arg[3] = (long)companion_begins(slot, birth->clear_tid);
    }
    if (birth->companion && shim_world == WORLD_TRACE) /* nobody looks at it from outside */
        flags = CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM;
    birth->gate_stack = loader_thread_stack(slot);
    birth->born = thread_born;
    birth->number = thread_numbers;
    birth->tid = (uint32_t)tid;
    birth->mail = simulated ? simulated_number() : 0;
    if (shim_world == WORLD_TRACE)
        birth->mail = BIRTH_REPLAYED;
    birth->home = self.home;
    birth->blocked = self.blocked;
    birth->program_mask = self.program_mask;
    birth->stack_end = (uintptr_t)a[1];
    if (given) { /* the words hold the recorded number, not that of today's thread */
        flags &= ~(unsigned long)(CLONE_PARENT_SETTID | CLONE_CHILD_SETTID);
        if (a[0] & CLONE_PARENT_SETTID)
            *(uint32_t *)a[2] = (uint32_t)tid;
        if (a[0] & CLONE_CHILD_SETTID)
            *(uint32_t *)a[3] = (uint32_t)tid;
    }
    __atomic_fetch_add(&baton_threads, 1, __ATOMIC_SEQ_CST);
    long real = thread_begin(flags, (uintptr_t)a[1], &begins, birth);
    if (real < 0) {
        __atomic_fetch_sub(&baton_threads, 1, __ATOMIC_SEQ_CST);
        if (may_die)
            __atomic_fetch_sub(&companions, 1, __ATOMIC_SEQ_CST);
        thread_numbers--;
        loader_thread_end(slot);
    }
    if (shim_world == WORLD_TRACE) {
        if (real < 0)
            trace_failed("cannot start a recorded thread", (uint64_t)tid, (uint64_t)real);
        return tid;
    }
    if (real < 0)
        return clone_fail(call, tid, real);
    if (simulated)
        real = tid;
    if (may_die && a[0] & CLONE_CHILD_SETTID) /* it waits for its turn */
        *(uint32_t *)a[3] = (uint32_t)real;
    live_note(call, real);
    interrupt_ticks_begin();
    return real;
}

long thread_exit(struct call *call)
{
    uint64_t all = ~0ull;
    uint32_t *word = self.clear_tid;
    if (process_vfork_child)
        return process_exit(call);
    if (shim_world == WORLD_TRACE) {
        uint8_t *p = trace_take(TRACE_THREAD_EXIT);
        trace_int(&p);
        trace_done(p);
    } else {
        stream_put(TRACE_THREAD_EXIT, 1, call->nr == SYS_exit ? (int64_t)(int)call->arg[0] : TRACE_THREAD_ENDED);
    }
    if (self.companion && shim_world == WORLD_LIVE) { /* what the kernel was told is done here */
        RAW(SYS_set_tid_address, 0);
        __atomic_fetch_sub(&companions, 1, __ATOMIC_SEQ_CST);
    }
    robust_end();
    interrupt_end();
    if (common_any && shim_world == WORLD_LIVE) /* the other threads may all wait */
        common_leave();
    const uint32_t none = 0;
    if (word)
        shim_copy(word, &none, sizeof none); /* it may be gone, which the kernel does not mind: set_tid_address(2) */
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &all, 0, 8);
    __atomic_fetch_sub(&baton_threads, 1, __ATOMIC_SEQ_CST);
    loader_thread_end(NULL);
    const int status = (int)call->arg[0]; /* of the last thread it is that of the process */
    if (shim_world == WORLD_TRACE) {
        const uint32_t next = trace_next_thread();
        baton_bequeath_turn(next);
        shim_thread_exit(&baton_turn, next, word, status);
    }
    if (simulated)
        simulated_leave(word);
    baton_call_up();
    shim_thread_exit(&baton_serving, baton_serving + 1, word, status);
}
