/* Interrupts a thread where preempt.c cannot: on arm64, and in code that cannot be patched. It also finds the
 * interruptions of a recording in another build of the program.
 *
 * The thread stops wherever the signal finds it, so a replay finds that place only roughly. If the thread waited, the
 * replay lets it run until it has the same registers. If it computed, it runs for almost the recorded processor time.
 * From there on a breakpoint shows each arrival at the recorded instruction, and the callee-saved registers identify
 * the round. If the thread comes to its next call first, it gives way there. */
#include "shim/preempt.h"

/* ns of the processor */
#define COMPUTES_LONGEST 100000000u /* while others wait, or a signal */
#define TURN_LEAST 10000000u        /* once it has shown that it makes no call */
#define SIGNAL_LEAST 20000u         /* The next periodic signal must not be due when the first is delivered. */
#define RAN_LEAST 25000             /* between two looks at a thread */
#define GIVE_IN 20000000u           /* beyond twice the recorded time */

#define ROUNDS_MOST (CAN_STEP ? 5000 : 100) /* through the recorded instruction; then the registers no longer count */

/* ---- live ---- */

/* Most threads soon make a call, where a replay is sure to find them. A thread that did not the last times gets less
 * and less time: it computes, and a timer that rings every 2 ms must ring. */
static uint64_t patience(uint32_t times_in_vain, uint64_t least)
{
    const uint64_t ns = times_in_vain < 16 ? COMPUTES_LONGEST >> 2 * times_in_vain : 0;
    return ns > least ? ns : least;
}

uint64_t timed_signal_patience(void)
{
    return patience(self.late_signals, SIGNAL_LEAST);
}

/* On arm64 every goroutine that computes comes here. It keeps Go's SIGURG until its next call, since a replay that
 * preempts it in another round usually diverges. */
static bool should_take_signal(bool waits)
{
    return self.pending & PENDING_SIGNAL && (CAN_DETOUR || waits || self.signal.si_signo != SIGURG);
}

/* A thread that has the same registers at two looks only waits, and from then on it is interrupted at once. On a busy
 * machine a thread may not have run between two looks. */
void timed_turn(ucontext_t *frame)
{
    const uint64_t now = processor_time();
    const bool is_first = !self.looks;
    if (!interrupt_is_possible(frame) || (!is_first && now - self.seen_at < RAN_LEAST))
        return;

    const uint64_t registers = frame_registers(frame);
    const bool waits = !is_first && is_same_loop(frame_pc(frame), self.seen_pc) && registers == self.seen_registers;
    if (is_first)
        self.computes_since = now;
    self.looks += is_first;
    self.seen_at = now;
    self.seen_pc = frame_pc(frame);
    self.seen_registers = registers;
    const uint64_t time = now - self.computes_since;
    const uint64_t longest = preempt_is_possible() ? TURN_LEAST : patience(self.looks - 1, TURN_LEAST);
    if (time < longest && !(waits && self.spins))
        return;

    interrupt_note(frame, time, waits, 0);
    self.looks++;
    self.spins = waits;
    if (should_take_signal(waits)) {
        signals_deliver(frame, 1);
    } else {
        baton_yield();
        common_go_on();
    }
    self.computes_since = self.seen_at = processor_time();
}

void timed_signal(ucontext_t *frame)
{
    const uint64_t time = processor_time() - self.computes_since;
    const uint64_t longest = timed_signal_patience();
    if (time < longest || !interrupt_is_possible(frame)) {
        interrupt_after(time < longest ? longest - time : LOOK_AGAIN);
        return;
    }

    const uint32_t late = self.late_signals + 1;
    interrupt_note(frame, time, false, 0);
    signals_deliver(frame, 1);
    self.late_signals = late;
}

/* ---- trace ---- */

struct place {
    uint64_t time;
    bool waits;
    uintptr_t pc;
    uint64_t registers;
};

static uint32_t rounds; /* through the recorded instruction */

static struct place place_read(uint8_t *fields)
{
    struct place p;
    p.time = (uint64_t)trace_int(&fields);
    p.waits = trace_int(&fields);
    p.pc = (uintptr_t)trace_int(&fields);
    p.registers = (uint64_t)trace_int(&fields);
    return p;
}

void timed_expect(uint8_t *fields)
{
    const struct place p = place_read(fields);
    rounds = 0;
    self.computes_since = processor_time();
    interrupt_after(p.waits || p.time < LOOK_AGAIN ? LOOK_AGAIN : p.time - p.time / 8);
}

static void look_for_wait(ucontext_t *frame, const struct place *p, uint64_t used)
{
    const bool is_there = p->registers == frame_registers(frame) && is_same_loop(p->pc, frame_pc(frame));
    if ((is_there || used > 2 * p->time + GIVE_IN) && interrupt_is_possible(frame))
        interrupt_give_way(frame);
    else
        interrupt_after(LOOK_AGAIN);
}

/* In another build the recorded pc may be in the middle of an instruction. */
void timed_look(ucontext_t *frame, uint8_t *fields)
{
    const struct place p = place_read(fields);
    const uint64_t used = processor_time() - self.computes_since;
    const uint64_t begin = rounds < ROUNDS_MOST ? p.time - p.time / 8 : p.time;
    const uint64_t end = p.time + p.time / 2 + GIVE_IN / 4;
    const bool is_there = p.registers == frame_kept(frame) && p.pc == frame_pc(frame);
    if (p.waits)
        look_for_wait(frame, &p, used);
    else if (used < begin)
        interrupt_after(begin - used);
    else if (!interrupt_is_possible(frame))
        interrupt_after(LOOK_AGAIN);
    else if (is_there || used >= end || stream.file->other_build || !breakpoint_set(p.pc))
        interrupt_give_way(frame);
    else
        interrupt_after(end - used);
}

void timed_breakpoint(ucontext_t *frame, uint8_t *fields)
{
    const struct place p = place_read(fields);
    const uint64_t used = processor_time() - self.computes_since;
    if (p.registers == frame_kept(frame) || (++rounds >= ROUNDS_MOST && used >= p.time)) {
        interrupt_give_way(frame);
    } else if (rounds == ROUNDS_MOST) {
        breakpoint_clear();
        interrupt_after(p.time - used);
    } else {
        breakpoint_pass(frame);
    }
}
