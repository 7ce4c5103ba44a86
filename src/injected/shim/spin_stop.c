/* Stops a thread in the loop that a probe has found (spin_probe.c), so that a replay stops it in the same round.
 *
 * A probe that follows a wait has seen each step since that record, so it counts the arrivals. Any other probe surveys
 * one more round, and then lets preempt.c stop the thread. */
#include "shim/spin_probe.h"

#include "shim/preempt.h"

#define ARRIVALS_EXACT 8 /* with equal registers, after which a replay takes a rough stop for found */
#define ARRIVALS_LOOSE 256

static struct found_loop loop;
static bool is_forced;

/* The round after the step at which the thread should have stopped. */
static struct {
    uint32_t steps_left;
    uintptr_t first;
    uintptr_t site; /* the first instruction that has room for a detour */
    struct detour_code code;
} survey;

static void thread_stop(struct hold h)
{
    const enum spin_rule next = loop.rule == SPIN_SHORT ? SPIN_SHORT : SPIN_KNOWN;
    if (spin_wait(h, next) && !is_forced)
        probe_resume(h.frame, next, loop.cycle_steps);
}

void stop_preempted(ucontext_t *frame, bool is_recorded)
{
    thread_stop((struct hold){.frame = frame,
                              .is_preempted = is_recorded,
                              .is_rough = !is_recorded,
                              .arrivals = loop.is_exact ? ARRIVALS_EXACT : ARRIVALS_LOOSE,
                              .registers = loop.is_exact ? frame_kept(frame) : 0});
}

void stop_force(ucontext_t *frame, enum spin_rule rule)
{
    loop = (struct found_loop){.rule = rule};
    is_forced = true;
    if (!preempt_ask(0, NULL))
        stop_preempted(frame, false);
}

/* Up to this step of the probe. 0: a breakpoint may count differently, because the instruction repeats itself. */
static uint32_t arrivals_count(uintptr_t pc, uint32_t step)
{
    uint32_t arrivals = 0;
    for (uint32_t i = 0; i <= step; i++) {
        if (probe_place(i) == (uint32_t)pc && probe_place(i + 1) == (uint32_t)pc)
            return 0;
        arrivals += probe_place(i) == (uint32_t)pc;
    }
    return arrivals;
}

/* A loop that may end must compute for as long as it waits. A detour goes on counting meanwhile. */
static void count_step(ucontext_t *frame, uint32_t step)
{
    const uintptr_t pc = frame_pc(frame);
    if ((uint32_t)pc != probe_place(step) || !--survey.steps_left) {
        probe_end(frame);
    } else if (detour_is_possible_at(pc, &survey.code)) {
        probe_end(frame);
        preempt_count(pc, &survey.code, arrivals_count(pc, step) - 1);
    }
}

static void survey_step(ucontext_t *frame)
{
    if (!survey.site && detour_is_possible_at(frame_pc(frame), &survey.code))
        survey.site = frame_pc(frame);
    touched_note(frame);
    if (--survey.steps_left)
        return;

    probe_end(frame);
    if (frame_pc(frame) != survey.first) /* It has left the loop. */
        return;

    /* Without a site, a loop that changes its registers may still come to other code, as a string instruction does. */
    const bool may_find_site = survey.site || !loop.is_exact;
    if (!may_find_site || !preempt_ask(survey.site, &survey.code))
        stop_preempted(frame, false);
}

void stop_step(ucontext_t *frame, uint32_t step)
{
    if (loop.follows_wait && loop.may_end)
        count_step(frame, step);
    else
        survey_step(frame);
}

void stop_begin(ucontext_t *frame, uint32_t step, const struct found_loop *found)
{
    loop = *found;
    is_forced = false;
    const uint32_t arrivals = loop.follows_wait && !loop.may_end ? arrivals_count(frame_pc(frame), step) : 0;
    if (arrivals) {
        probe_end(frame);
        thread_stop((struct hold){.frame = frame, .arrivals = arrivals});
        return;
    }

    survey = (typeof(survey)){.steps_left = loop.period + 1, .first = frame_pc(frame)};
    touched_begin();
    stop_step(frame, step);
}
