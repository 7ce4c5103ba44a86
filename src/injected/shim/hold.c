/* One hold: TRACE_HOLD, whatever other threads do meanwhile, and TRACE_RESUME. A hold at an instruction is preceded by
 * a TRACE_INTERRUPTED, by which a replay finds the instruction (interrupt.c). */
#include "shim/holds.h"

#define GO_REGISTER 14                     /* holds the running goroutine's runtime.g on x86-64, since Go 1.17 */
#define GO_STACK_PREEMPT (~(uint64_t)1313) /* runtime.stackPreempt */

struct go_g {
    uint64_t stack_low, stack_high, stack_guard;
};

uintptr_t hold_goroutine(const ucontext_t *frame)
{
    uint64_t registers[MAILBOX_REGISTERS];
    struct go_g g;
    registers_there(frame, registers);
    if (shim_copy(&g, (void *)registers[GO_REGISTER], sizeof g))
        return 0;
    return frame_stack(frame) >= g.stack_low && frame_stack(frame) < g.stack_high ? registers[GO_REGISTER] : 0;
}

uint64_t hold_now(void)
{
    return simulated ? simulated->now : monotonic_now();
}

void hold_arrive(ucontext_t *frame, uintptr_t at)
{
    frame_set_pc(frame, at);
    spin_give_up(frame);
    if (interrupt_steps_due())
        interrupt_steps_end(frame);
}

/* This does what runtime.preemptone does. The runtime decides whether the place is safe; if it is not, the goroutine
 * yields at its next function call. */
static void goroutine_preempt(ucontext_t *frame, uint32_t flag_offset, bool sends_signal)
{
    const siginfo_t info = {.si_signo = SIGURG, .si_code = SI_TKILL};
    const uint64_t guard = GO_STACK_PREEMPT;
    const uint8_t yes = 1;
    const uintptr_t g = hold_goroutine(frame);
    if (!g)
        return;

    shim_copy((void *)(g + flag_offset), &yes, sizeof yes);
    shim_copy((void *)(g + offsetof(struct go_g, stack_guard)), &guard, sizeof guard);
    if (sends_signal)
        signals_run_now(&info, frame);
}

/* A goroutine that is parked does not sleep yet: the other goroutines need its thread. Returns the
 * answer to MAIL_HOLD. */
static bool stand_still(const struct hold *h)
{
    const uint64_t ns = h->go_preempt && h->kind != HOLD_CONTINUED ? 0 : h->ns;
    if (simulated)
        return simulated_hold(ns, h->kind == HOLD_SPIN, h->frame) == 1;
    if (!ns)
        return false;

    if (common_any)
        common_leave();
    baton_release();
    struct timespec left = {(time_t)(ns / 1000000000u), (long)(ns % 1000000000u)};
    while (RAW(SYS_nanosleep, &left, &left) == -EINTR) {
    }
    baton_acquire();
    return false;
}

static void hold_put(const struct hold *h)
{
    const unsigned fields = h->kind == HOLD_FAULT ? 8 : 5 + (h->stack_length > 0);
    uint8_t *p = stream_event(TRACE_HOLD, fields, SCHEDULE_PLACE + h->stack_length);
    if (!p)
        return;
    p = put_text(pack_int(pack_int(p, h->kind), (int64_t)h->ns), h->place);
    p = pack_int(pack_int(p, h->round), h->visit);
    if (h->kind == HOLD_FAULT)
        p = pack_int(pack_int(pack_int(p, h->fault.kind), h->fault.from), h->fault.to);
    if (h->stack_length)
        p = put_bytes(p, h->stack, h->stack_length);
    stream_publish(p);
}

bool hold_make(const struct hold *h)
{
    ucontext_t *frame = h->frame;
    self.depth++;
    self.place = PLACE_BEFORE_CALL;
    self.looks = 0;
    preempt_cancel();
    if (frame && !h->is_preempted)
        stream_put(TRACE_INTERRUPTED, 6, (int64_t)0, (int64_t)h->is_rough, (int64_t)frame_pc(frame),
                   (int64_t)h->registers, (int64_t)0, (int64_t)h->arrivals);
    hold_put(h);

    const struct goroutine_move *move = &h->move;
    const bool is_note = h->kind == HOLD_BEGIN || h->kind == HOLD_NODE || h->kind == HOLD_FAULT;
    const bool is_in_vain = !move->kind && !is_note && stand_still(h);

    stream_stamp(0);
    const bool has_signal = frame && self.pending & PENDING_SIGNAL;
    const bool sends_signal = h->go_preempt && !has_signal && signals_are_heard(SIGURG);
    stream_put(TRACE_RESUME, move->kind ? 7 : 2, (int64_t)h->go_preempt, (int64_t)sends_signal, (int64_t)move->kind,
               (int64_t)move->enter, (int64_t)move->exit, (int64_t)move->stop, (int64_t)move->frame_size);
    if (move->kind)
        goroutine_move(frame, move);
    if (!simulated)
        common_go_on();
    if (h->go_preempt)
        goroutine_preempt(frame, h->go_preempt, sends_signal);
    if (has_signal)
        signals_deliver(frame, 0);
    self.depth--;
    return has_signal || sends_signal || is_in_vain;
}

static struct goroutine_move move_read(uint8_t **p)
{
    struct goroutine_move move = {0};
    if (trace_elements() < 8)
        return move;
    move.kind = (enum goroutine_move_kind)trace_int(p);
    move.enter = (uintptr_t)trace_int(p);
    move.exit = (uintptr_t)trace_int(p);
    move.stop = (uintptr_t)trace_int(p);
    move.frame_size = (uint32_t)trace_int(p);
    return move;
}

void hold_replay(ucontext_t *frame)
{
    uint8_t *p;
    self.depth++;
    if (stream.events == stream.file->until)
        trace_stop();
    trace_pass();
    while (trace_look(&p) == TRACE_SWITCH)
        trace_switch();

    if (trace_look(&p) == TRACE_RESUME) {
        const uint32_t go_preempt = (uint32_t)trace_int(&p);
        const bool sends_signal = trace_int(&p);
        const struct goroutine_move move = move_read(&p);
        trace_pass();
        if (move.kind)
            goroutine_move(frame, &move);
        if (go_preempt)
            goroutine_preempt(frame, go_preempt, sends_signal);
        if (trace_signal_follows(0))
            signals_deliver(frame, 0);
    } else {
        trace_peek(); /* The stream ends during the hold. */
    }
    self.depth--;
}
