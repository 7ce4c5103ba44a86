#include "simulate/waits.h"

#include "simulate/files.h"
#include "simulate/machine.h"
#include "simulate/ready.h"
#include "trace/numbers.h"

#define POLLING_STEP 50000 /* ns by which each further turn of a polling thread is longer */
#define POLLING_MOST (10 * MILLISECOND)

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

/* Each sleep would have ended the turn. The next one would have been drawn among one thread. */
void waits_settle(struct machine *m)
{
    struct lease_waits *w = &m->box->waits;
    for (uint32_t i = 0; i < w->sleeps; i++)
        chance_below(&m->turns, 1);
    if (w->sleeps)
        m->burst = m->busy_turns = 0;
    m->burst += w->instants;
    *w = (struct lease_waits){0};
}

void waits_note_answer(struct machine *m, const struct task *t, long result)
{
    const bool wakes_nobody = !t->steps && !result && (t->nr == MAIL_HOLD || t->nr == SYS_epoll_pwait);
    m->is_alone &= wakes_nobody;
}

/* A loop that polls with system calls would need a million of them for each second. So while no thread waits for time
 * to pass, each full turn takes longer than the one before. Whatever is due still happens on time. */
void waits_note_burst(struct machine *m)
{
    if (!m->has_timed_loops)
        return;
    const uint64_t until =
        earlier(m->box->now + earlier(m->busy_turns++ * POLLING_STEP, POLLING_MOST), first_due(m, 0, true));
    if (until > m->box->now) {
        m->box->charged += until - m->box->now;
        m->box->now = until;
    }
    machine_due_now(m);
}
