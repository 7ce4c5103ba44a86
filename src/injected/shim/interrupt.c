/* Threads that make no call for a while: they compute, or wait until another thread or a signal's handler changes
 * memory. If others wait for the baton, or a signal for its delivery, such a thread is interrupted, and a
 * TRACE_INTERRUPTED follows its last record. This file has the timers, and passes each case to its method:
 *
 * - preempt.c stops the thread at a point that a replay finds exactly. If it cannot, interrupt_timed.c stops it
 * anywhere.
 * - A hold counts the arrivals at a breakpoint.
 * - A thread that gives way shortly after a call (baton_turn_point) has its instructions counted one by one.
 *
 * timer_create(2), rt_tgsigqueueinfo(2), clock_gettime(2). */
#include "shim/holds.h"

#include "shim/door.h"
#include "shim/preempt.h"

#ifndef CLOCK_THREAD_CPUTIME_ID
#define CLOCK_THREAD_CPUTIME_ID 3
#endif

#define TICK 2000000 /* ns of the processor; the kernel rounds up to its own tick */

uint64_t processor_time(void)
{
    struct timespec ts = {0};
    RAW(SYS_clock_gettime, CLOCK_THREAD_CPUTIME_ID, &ts);
    return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

bool interrupt_is_possible(const ucontext_t *frame)
{
    const uintptr_t pc = frame_pc(frame);
    const bool is_in_gate = self.depth || self.passes || loader_has(pc); /* Only then may another thread run. */
    return !is_in_gate && !process_vfork_child && !detour_has(pc);
}

/* ---- signals and timers ---- */

void interrupt_send(uint32_t tid, int value)
{
    siginfo_t info = {.si_signo = SIGURG, .si_code = SI_QUEUE};
    uint32_t pid = (uint32_t)RAW(SYS_getpid);
    info.si_pid = (pid_t)pid;
    info.si_value.sival_int = value;
    RAW(SYS_rt_tgsigqueueinfo, pid, tid, SIGURG, &info);
}

/* Returns the kernel's number + 1, or 0. */
static int timer_new(int clock, int value)
{
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGURG, .sigev_value.sival_int = value};
    int timer;
    event._sigev_un._tid = (int)RAW(SYS_gettid);
    return RAW(SYS_timer_create, clock, &event, &timer) ? 0 : timer + 1;
}

/* The kernel ignores the fifth argument. The tracer reads it. */
void interrupt_after(uint64_t ns)
{
    const struct itimerspec when = {.it_value = {(time_t)(ns / 1000000000), (long)(ns % 1000000000)}};
    if (!self.late_timer)
        self.late_timer = timer_new(CLOCK_MONOTONIC, SPOOL_LATE);
    if (self.late_timer)
        RAW(SYS_timer_settime, self.late_timer - 1, 0, &when, 0, detour);
}

static bool may_be_interrupted(void)
{
    return (baton_threads > 1 && !baton_is_free()) || signals_have_handler();
}

/* The longer a thread computes unobserved, the longer its anchor takes to verify. So a thread that has siblings is
 * looked at before any of them waits, and a thread with a signal handler before the signal comes. */
void interrupt_ticks_begin(void)
{
    const struct itimerspec every = {{0, TICK}, {0, TICK}};
    if (self.tick_timer || simulated || !preempt_is_possible() || !may_be_interrupted())
        return;
    self.tick_timer = timer_new(CLOCK_THREAD_CPUTIME_ID, SPOOL_TICK);
    if (self.tick_timer)
        RAW(SYS_timer_settime, self.tick_timer - 1, 0, &every, 0);
}

static void timer_end(int *timer)
{
    if (*timer)
        RAW(SYS_timer_delete, *timer - 1);
    *timer = 0;
}

void interrupt_end(void)
{
    preempt_cancel();
    timer_end(&self.tick_timer);
    timer_end(&self.late_timer);
}

/* A new process has no timers, and its processor time starts at 0. */
void interrupt_forked(void)
{
    preempt_cancel();
    self.preemption = (struct thread_preemption){0};
    self.tick_timer = 0;
    self.late_timer = 0;
    anchor_search_forked();
    interrupt_ticks_begin();
}

/* ---- live ---- */

void interrupt_note(const ucontext_t *frame, uint64_t time, bool waits, uint32_t steps)
{
    const uint64_t registers = waits ? frame_registers(frame) : frame_kept(frame);
    stream_put(TRACE_INTERRUPTED, 5, (int64_t)time, (int64_t)waits, (int64_t)frame_pc(frame), (int64_t)registers,
               (int64_t)steps);
}

void interrupt_late(void)
{
    self.computes_since = processor_time();
    interrupt_after(preempt_is_possible() ? LOOK_AGAIN : timed_signal_patience());
}

void interrupt_turn(ucontext_t *frame)
{
    if (shim_world == WORLD_LIVE && baton_is_asked() && !preempt_look(frame))
        timed_turn(frame);
}

void interrupt_tick(ucontext_t *frame)
{
    if (!may_be_interrupted())
        timer_end(&self.tick_timer);
    else if (!self.depth)
        preempt_look(frame);
}

static void look_live(ucontext_t *frame)
{
    const bool has_reason = self.pending & PENDING_SIGNAL || self.preemption.has_detour || preempt_is_asked();
    if (!self.depth && has_reason && !preempt_look(frame) && self.pending & PENDING_SIGNAL)
        timed_signal(frame);
}

/* ---- trace ---- */

static bool next_is(int code, uint8_t **fields)
{
    return trace_look(fields) == code;
}

static uint64_t field_of(uint8_t *fields, enum interrupted_field which)
{
    for (int i = 0; i < (int)which; i++)
        trace_int(&fields);
    return (uint64_t)trace_int(&fields);
}

/* The next record says how often the thread had come to its instruction. */
static bool is_before_hold(void)
{
    return trace_elements() == 1 + INTERRUPTED_FLAGS;
}

static const uint8_t *counted_for; /* the record whose arrivals a breakpoint of ours counts */
static uint64_t arrivals;

static bool is_debugged(void)
{
    return stream.file->wait_for_debugger && debugger_is_there();
}

/* The return from a signal handler has no record, and must not restart the count. */
static void arrivals_expect(uint8_t *fields)
{
    if (counted_for != stream.at)
        arrivals = 0;
    counted_for = stream.at;
    if (!stream.file->other_build)
        breakpoint_set_for_hold(field_of(fields, INTERRUPTED_PC));
}

static void arrival_count(ucontext_t *frame, uint8_t *fields)
{
    const uint64_t registers = field_of(fields, INTERRUPTED_REGISTERS);
    arrivals = !registers || registers == frame_kept(frame) ? arrivals + 1 : 0;
    if (arrivals >= field_of(fields, INTERRUPTED_ARRIVALS))
        interrupt_give_way(frame);
    else
        breakpoint_pass(frame);
}

/* This thread goes on with its program now: was it interrupted before its next call? A tracer counts arrivals and
 * steps itself, and learns of the record by the timer. */
void interrupt_expect(void)
{
    uint8_t *p;
    trace_end_traced();
    if (!next_is(TRACE_INTERRUPTED, &p) || preempt_replay_expect(p))
        return;

    const bool counts_itself = !is_debugged();
    if (counts_itself && is_before_hold()) {
        arrivals_expect(p);
        return;
    }
    self.seen_pc = field_of(p, INTERRUPTED_PC);
    self.step_count = 0;
    self.step_goal = counts_itself ? (uint32_t)field_of(p, INTERRUPTED_STEPS) : 0;
    if (!self.step_goal)
        timed_expect(p);
}

/* Others go first, or a signal comes. */
void interrupt_give_way(ucontext_t *frame)
{
    uint8_t *p;
    trace_pass();
    if (next_is(TRACE_HOLD, &p))
        hold_replay(frame);
    else if (next_is(TRACE_SIGNAL, &p))
        signals_deliver(frame, 1);
    else if (next_is(TRACE_SWITCH, &p))
        trace_switch();
    if (trace_signal_follows(0)) /* after an exact preemption, in another build */
        signals_deliver(frame, 0);
    if (shim_world == WORLD_TRACE)
        interrupt_expect();
}

static void look_trace(ucontext_t *frame)
{
    uint8_t *p;
    if (baton_turn != self.number)
        return;
    if (self.depth) { /* It has come to its next call, or is still on its way out of the last one. */
        interrupt_after(LOOK_AGAIN);
        return;
    }
    if (!next_is(TRACE_INTERRUPTED, &p) || preempt_replay_look(frame))
        return;
    const bool is_of_earlier_record = counted_for == stream.at || self.step_goal;
    if (!is_of_earlier_record)
        timed_look(frame, p);
}

/* It comes through the recorded instruction. */
static bool come_through(ucontext_t *frame)
{
    uint8_t *p;
    if (breakpoint_is_passed(frame))
        return true;
    if (!breakpoint_is_met(frame))
        return false;

    if (!next_is(TRACE_INTERRUPTED, &p))
        breakpoint_clear();
    else if (is_before_hold())
        arrival_count(frame, p);
    else
        timed_breakpoint(frame, p);
    return true;
}

void interrupt_rings(ucontext_t *frame)
{
    if (shim_world == WORLD_TRACE)
        look_trace(frame);
    else if (shim_world == WORLD_LIVE)
        look_live(frame);
}

/* ---- counted instructions ---- */

void interrupt_steps_end(ucontext_t *frame)
{
    self.step_goal = 0;
    self.long_way &= ~LONG_WAY_STEPS;
    frame_step(frame, false);
    if (shim_world == WORLD_LIVE)
        long_way_set(LONG_WAY_TURN_ENDS); /* it still owes a turn */
}

/* A call site may trap when it is recorded and jump when it is replayed, or the other way round. Then
 * some instructions more or less are counted, and the place itself tells. */
#define STEPS_APART 8

static bool is_last_step(uint32_t count, uintptr_t pc)
{
    if (shim_world != WORLD_TRACE)
        return count >= self.step_goal;
    return count >= self.step_goal + STEPS_APART || (count + STEPS_APART >= self.step_goal && pc == self.seen_pc);
}

bool interrupt_stepped(ucontext_t *frame)
{
    if (!interrupt_steps_due())
        return frame_step_left(frame) || come_through(frame);
    bool inside = loader_has(frame_pc(frame));
    if (!CAN_STEP)
        frame_step(frame, true);
    if (inside && !self.step_count)
        return true; /* still on its way out */
    if (inside) {
        interrupt_steps_end(frame);
        return true;
    }
    if (!is_last_step(++self.step_count, frame_pc(frame)))
        return true;
    uint32_t steps = self.step_goal;
    self.step_goal = 0;
    self.long_way &= ~LONG_WAY_STEPS;
    frame_step(frame, false);
    if (shim_world == WORLD_TRACE) {
        uint8_t *p;
        if (baton_turn == self.number && next_is(TRACE_INTERRUPTED, &p))
            interrupt_give_way(frame);
    } else if (shim_world == WORLD_LIVE && baton_wanted()) {
        interrupt_note(frame, 0, false, steps);
        baton_yield();
        common_go_on();
    }
    return true;
}
