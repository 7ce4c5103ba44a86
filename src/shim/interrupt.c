/* Threads that make no call for a while: they compute, or wait until another thread or a signal's handler changes
 * memory. Where others wait for the baton, or a signal for its delivery, such a thread is interrupted, and
 * TRACE_INTERRUPTED stands behind its last record.
 *
 * A replay cannot count instructions that were not counted. It lets the thread run until it stands as it stood, if it
 * waited. If it computed, it runs until it had almost as much of the processor as then; from there on a breakpoint
 * tells when it comes to the instruction where it stood, and the registers that functions keep tell whether this is the
 * round. So who held a lock then holds it again. If the thread comes to its next call before, it gives way there. That
 * is exact for threads that only wait or compute, or that lock what they share. Where two raced for the same memory,
 * the replay may differ, and says that this is a place where they did.
 *
 * A thread may also have to give way shortly after a call (baton_turn_point). Then its instructions are counted one by
 * one, here and there: that is exact for all. timer_create(2), rt_tgsigqueueinfo(2), clock_gettime(2). */
#include "shim/holds.h"

#include <elf.h>

#include "shim/door.h"

#ifndef CLOCK_THREAD_CPUTIME_ID
#define CLOCK_THREAD_CPUTIME_ID 3
#endif

#define COMPUTES_LONGEST 100000000u /* ns of the processor, while others wait, or a signal */
#define TURN_LEAST 10000000u        /* once it has shown that it makes no call */
#define SIGNAL_LEAST 20000u         /* the next of two periodic signals must not be there when the first is delivered */
#define RAN_LEAST 25000             /* ns of the processor between two looks at a thread */
#define LOOK_AGAIN 50000            /* ns, in a replay */
#define GIVE_IN 20000000u           /* ns more than twice the recorded time: it does not come to stand there */
#define ROUNDS_MOST                                                                                                    \
    (CAN_STEP ? 5000 : 100) /* through the instruction where it stood; then the registers count for nothing */
#define SAME_LOOP 64        /* bytes of code: a thread that waits is found at any of the loop's instructions */

/* Is the thread in the middle of a record? The clock of the kernel is read by the shim's own functions alone. */
static bool in_shim(uintptr_t pc)
{
    return loader_has(pc);
}

static uint64_t processor_time(void)
{
    struct timespec ts = {0};
    RAW(SYS_clock_gettime, CLOCK_THREAD_CPUTIME_ID, &ts);
    return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

static bool same_loop(uint64_t a, uint64_t b)
{
    return a - b + SAME_LOOP <= 2 * SAME_LOOP;
}

void interrupt_send(uint32_t tid, int value)
{
    siginfo_t info = {.si_signo = SIGURG, .si_code = SI_QUEUE};
    uint32_t pid = (uint32_t)RAW(SYS_getpid);
    info.si_pid = (pid_t)pid;
    info.si_value.sival_int = value;
    RAW(SYS_rt_tgsigqueueinfo, pid, tid, SIGURG, &info);
}

/* A signal to this thread after so many ns. */
static void ring_after(long ns)
{
    struct sigevent event = {
        .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGURG, .sigev_value.sival_int = SPOOL_LATE};
    const struct itimerspec when = {.it_value = {ns / 1000000000, ns % 1000000000}};
    int timer;
    event._sigev_un._tid = (int)RAW(SYS_gettid);
    if (!self.late_timer && !RAW(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer))
        self.late_timer = timer + 1;
    if (self.late_timer)
        RAW(SYS_timer_settime, self.late_timer - 1, 0, &when, 0);
}

/* ---- live ---- */

/* How long a thread may go on until its next call. Most come to one soon, where a replay is sure to find them. One that
 * did not come the last times gets less and less: it computes, and a timer that rings every 2 ms must ring. */
static uint64_t patience(uint32_t times_in_vain, uint64_t least)
{
    uint64_t ns = times_in_vain < 16 ? COMPUTES_LONGEST >> 2 * times_in_vain : 0;
    return ns > least ? ns : least;
}

void interrupt_late(void)
{
    self.computes_since = processor_time();
    ring_after((long)patience(self.late_signals, SIGNAL_LEAST));
}

/* By what a replay knows that the thread stands as it stood. One that waits changes none of its registers; what it
 * waited for may have come true since, and on a busy machine it is looked at before it has gone on: a count of rounds
 * may be in any of them. */
static uint64_t stand_of(const ucontext_t *frame, bool waits)
{
    return waits ? frame_registers(frame) : frame_kept(frame);
}

static void note(const ucontext_t *frame, uint64_t time, bool waits, uint32_t steps)
{
    stream_put(TRACE_INTERRUPTED, 5, (int64_t)time, (int64_t)waits, (int64_t)frame_pc(frame),
               (int64_t)stand_of(frame, waits), (int64_t)steps);
}

static bool is_computing(const ucontext_t *frame)
{
    return !self.depth && !self.passes && !process_vfork_child && !in_shim(frame_pc(frame));
}

/* Others wait. Most threads come to a call, where a replay is sure to find them: so each has its time first. Then one
 * that stands where it stood when it was last looked at, with all it had in its registers, waits as well, and from then
 * on it is interrupted as soon as it stands so. On a busy machine a thread may not have run between two looks: the
 * second is none. */
void interrupt_turn(ucontext_t *frame)
{
    if (shim_world != WORLD_LIVE || !baton_is_asked() || !is_computing(frame))
        return;
    uint64_t pc = frame_pc(frame), registers = frame_registers(frame), now = processor_time();
    bool first = !self.looks;
    if (!first && now - self.seen_at < RAN_LEAST)
        return;
    bool waits = !first && same_loop(pc, self.seen_pc) && registers == self.seen_registers;
    if (first)
        self.computes_since = now;
    self.looks += first;
    self.seen_at = now;
    self.seen_pc = pc;
    self.seen_registers = registers;
    uint64_t time = now - self.computes_since;
    if (time < patience(self.looks - 1, TURN_LEAST) && !(waits && self.spins))
        return;
    note(frame, time, waits, 0);
    self.looks++;
    self.spins = waits;
    baton_yield();
    common_go_on();
    self.computes_since = self.seen_at = processor_time();
}

/* A signal has been waiting for this thread's next call. */
static void deliver_late(ucontext_t *frame)
{
    if (!(self.pending & PENDING_SIGNAL) || self.depth || shim_world != WORLD_LIVE)
        return;
    uint64_t time = processor_time() - self.computes_since, longest = patience(self.late_signals, SIGNAL_LEAST);
    if (time < longest || !is_computing(frame)) {
        ring_after(time < longest ? (long)(longest - time) : LOOK_AGAIN);
        return;
    }
    note(frame, time, false, 0);
    uint32_t late = self.late_signals + 1;
    signals_deliver(frame, 1);
    self.late_signals = late;
}

/* ---- trace ---- */

static bool next_is(int code, uint8_t **fields)
{
    return trace_look(fields) == code;
}

static uint32_t rounds; /* that the thread came through the instruction where it stood */

/* A TRACE_INTERRUPTED that says how often the thread had come to its instruction: it precedes a hold. */
struct arrivals {
    uintptr_t pc;
    uint64_t registers, count;
};

static const uint8_t *counted_for; /* the record whose arrivals a breakpoint of ours counts */

static bool arrivals_read(struct arrivals *a)
{
    uint8_t *p;
    if (!next_is(TRACE_INTERRUPTED, &p) || trace_elements() < 7)
        return false;
    trace_int(&p);
    trace_int(&p);
    a->pc = (uintptr_t)trace_int(&p);
    a->registers = (uint64_t)trace_int(&p);
    trace_int(&p);
    a->count = (uint64_t)trace_int(&p);
    return true;
}

/* False: a debugger finds the instruction. The return from a signal handler has no record, and must not restart the
 * count. */
static bool arrivals_expect(const struct arrivals *a)
{
    if (stream.file->wait_for_debugger && debugger_is_there())
        return false;
    if (counted_for != stream.at)
        rounds = 0;
    counted_for = stream.at;
    if (!stream.file->other_build)
        breakpoint_set(a->pc);
    return true;
}

/* This thread goes on with its program now: was it interrupted before its next call? */
void interrupt_expect(void)
{
    uint8_t *p;
    struct arrivals arrivals;
    trace_end_traced();
    if (!next_is(TRACE_INTERRUPTED, &p) || (arrivals_read(&arrivals) && arrivals_expect(&arrivals)))
        return;
    uint64_t time = (uint64_t)trace_int(&p);
    bool waits = trace_int(&p);
    self.seen_pc = (uint64_t)trace_int(&p);
    trace_int(&p);
    self.step_count = 0;
    bool is_debugged = stream.file->wait_for_debugger && debugger_is_there(); /* it comes at its event, not before */
    self.step_goal = is_debugged ? 0 : (uint32_t)trace_int(&p);               /* it takes each step for its own */
    if (self.step_goal)
        return;
    rounds = 0;
    self.computes_since = processor_time();
    ring_after(waits || time < LOOK_AGAIN ? LOOK_AGAIN : (long)(time - time / 8));
}

/* Here the recorded thread was interrupted: others go first, or a signal comes. */
static void give_way(ucontext_t *frame)
{
    uint8_t *p;
    trace_pass();
    if (next_is(TRACE_HOLD, &p))
        hold_replay(frame);
    else if (next_is(TRACE_SIGNAL, &p))
        signals_deliver(frame, 1);
    else if (next_is(TRACE_SWITCH, &p))
        trace_switch();
    if (shim_world == WORLD_TRACE)
        interrupt_expect();
}

static void look_for_wait(ucontext_t *frame, uint64_t so_far, uint64_t time, bool stands)
{
    if ((stands || so_far > 2 * time + GIVE_IN) && is_computing(frame))
        give_way(frame);
    else
        ring_after(LOOK_AGAIN);
}

static void look_again(ucontext_t *frame)
{
    uint8_t *p;
    if (baton_turn != self.number)
        return;
    if (self.depth) { /* it has come to its next call, or is still on its way out of the last one */
        ring_after(LOOK_AGAIN);
        return;
    }
    if (!next_is(TRACE_INTERRUPTED, &p))
        return;
    if (counted_for == stream.at) /* This is the timer of an earlier record. */
        return;
    uint64_t time = (uint64_t)trace_int(&p), so_far = processor_time() - self.computes_since;
    bool waits = trace_int(&p);
    uintptr_t pc = (uintptr_t)trace_int(&p);
    bool is_same = (uint64_t)trace_int(&p) == stand_of(frame, waits);
    uint64_t begin = rounds < ROUNDS_MOST ? time - time / 8 : time, end = time + time / 2 + GIVE_IN / 4;
    if (waits)
        look_for_wait(frame, so_far, time, is_same && same_loop(pc, frame_pc(frame)));
    else if (so_far < begin)
        ring_after((long)(begin - so_far));
    else if (!is_computing(frame))
        ring_after(LOOK_AGAIN);
    else if ((is_same && pc == frame_pc(frame)) || so_far >= end || !breakpoint_set(pc))
        give_way(frame);
    else
        ring_after((long)(end - so_far));
}

/* It comes through the instruction where it stood. */
static bool come_through(ucontext_t *frame)
{
    uint8_t *p;
    if (breakpoint_is_passed(frame))
        return true;
    if (!breakpoint_is_met(frame))
        return false;
    if (!next_is(TRACE_INTERRUPTED, &p)) {
        breakpoint_clear();
        return true;
    }
    struct arrivals a;
    if (arrivals_read(&a)) {
        rounds = !a.registers || a.registers == frame_kept(frame) ? rounds + 1 : 0;
        if (rounds >= a.count)
            give_way(frame);
        else
            breakpoint_pass(frame);
        return true;
    }
    uint64_t time = (uint64_t)trace_int(&p), so_far = processor_time() - self.computes_since;
    trace_int(&p);
    trace_int(&p);
    bool is_same = (uint64_t)trace_int(&p) == frame_kept(frame);
    if (is_same || (++rounds >= ROUNDS_MOST && so_far >= time)) {
        give_way(frame);
    } else if (rounds == ROUNDS_MOST) {
        breakpoint_clear();
        ring_after((long)(time - so_far));
    } else {
        breakpoint_pass(frame);
    }
    return true;
}

void interrupt_rings(ucontext_t *frame)
{
    if (shim_world == WORLD_TRACE)
        look_again(frame);
    else
        deliver_late(frame);
}

/* ---- both ---- */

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
    bool inside = in_shim(frame_pc(frame));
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
            give_way(frame);
    } else if (shim_world == WORLD_LIVE && baton_wanted()) {
        note(frame, 0, false, steps);
        baton_yield();
        common_go_on();
    }
    return true;
}
