#include "simulate/waits.h"

#include "simulate/fault.h"
#include "simulate/files.h"
#include "simulate/machine.h"
#include "simulate/ready.h"
#include "trace/numbers.h"

#define POLLING_STEP 50000 /* ns by which each further turn of a polling thread is longer */
#define POLLING_MOST (10 * MILLISECOND)
#define YIELDS_FREE 256 /* Erlang's schedulers yield about a hundred times before they wait. */
#define YIELD_STEP 10   /* ns by which each further round of yields is longer. Ten seconds take 45,000 rounds. */
#define SLOW_READ 2000  /* ns; .NET measures until its clock shows more than 1000 */

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* The first time at which something is due, in the part of the heap below `at`. A wait that took no time leaves its
 * deadline in the heap, which does not count. */
static uint64_t first_due(const struct machine *m, size_t at, bool skips_hidden)
{
    if (at >= m->dues)
        return NEVER;
    const bool is_skipped = skips_hidden && model_hides(m, &m->due[at]);
    if (!is_skipped && (m->due[at].happen || m->due[at].time > m->box->now))
        return m->due[at].time;
    return earlier(first_due(m, 2 * at + 1, skips_hidden), first_due(m, 2 * at + 2, skips_hidden));
}

static uint64_t limit_time(const struct machine *m, uint64_t limit)
{
    return limit ? m->beginning + limit : NEVER;
}

void waits_grant(struct machine *m, struct task *t)
{
    struct process *p = t->process;
    if (t->nr == SYS_epoll_pwait)
        p->polled = (int32_t)t->arg[0] + 1;

    /* ticks.h counts a JVM's clock reads by the time that they take. */
    m->box->slow_read = p->is_jvm ? 0 : SLOW_READ;
    if (m->asks_for_waits)
        return;

    const uint64_t limit = earlier(limit_time(m, m->options.time_limit), limit_time(m, m->limit));
    const bool is_quiet = p->polled && ready_is_quiet(m, file_of(t, p->polled - 1));
    m->granted_at = m->box->now;
    m->box->waits = (struct lease_waits){
        .until = earlier(first_due(m, 0, false), limit),
        .left = t->spins_since || t->overdue ? 0 : m->box->lease[t->mail].left,
        .is_alone = m->is_alone,
        .quiet_set = is_quiet ? p->polled - 1 : -1,
    };
}

void waits_note_wait(struct machine *m, struct task *t, bool is_in_loop)
{
    t->polls = is_in_loop;
    t->yields = 0;
    m->yield_round++;
    if (!is_in_loop)
        t->calibration = (struct calibration){0};
}

/* Each sleep would have ended the turn. The next one would have been drawn among one thread. */
void waits_settle(struct machine *m, struct task *t)
{
    struct lease_waits *w = &m->box->waits;
    for (uint32_t i = 0; i < w->sleeps; i++)
        chance_below(&m->turns, 1);
    if (w->sleeps) {
        m->burst = m->busy_turns = 0;
        waits_note_wait(m, t, false);
    }
    m->burst += w->instants;
    *w = (struct lease_waits){0};
}

void waits_note_answer(struct machine *m, const struct task *t, long result)
{
    const bool wakes_nobody = !t->steps && !result && (t->nr == MAIL_HOLD || t->nr == SYS_epoll_pwait);
    m->is_alone &= wakes_nobody;
}

/* Whatever is due still happens on time. */
static void polling_charge(struct machine *m, uint64_t ns)
{
    const uint64_t until = earlier(m->box->now + earlier(ns, POLLING_MOST), first_due(m, 0, true));
    if (until > m->box->now) {
        m->box->charged += until - m->box->now;
        m->box->now = until;
    }
}

/* A loop that polls with system calls would need a million of them for each second. So while no thread waits for time
 * to pass, each full turn takes longer than the one before. */
void waits_note_burst(struct machine *m, struct task *t)
{
    t->polls = true;
    if (t->nr == SYS_sched_yield) {
        t->yields++;
        t->yield_round = m->yield_round;
        return;
    }

    m->yield_round++;
    if (!m->has_timed_loops)
        return;
    polling_charge(m, m->busy_turns++ * POLLING_STEP);
    machine_due_now(m);
}

/* A thread that yields must not slow down a thread that works. So time passes only after a round in which every
 * runnable thread has yielded, and the thread that has yielded least often sets the pace. Any other turn begins a new
 * round. */
void waits_note_turn(struct machine *m, const struct task *next)
{
    uint64_t fewest = next->yields;
    if (fewest <= YIELDS_FREE)
        return;
    for (const struct task *t = m->tasks; t; t = t->next) {
        if (t->state != TASK_READY || fault_is_paused(m, t->process))
            continue;
        if (t->yields <= YIELDS_FREE || t->yield_round != m->yield_round)
            return;
        fewest = earlier(fewest, t->yields);
    }

    m->yield_round++;
    polling_charge(m, (fewest - YIELDS_FREE) * YIELD_STEP);
}
