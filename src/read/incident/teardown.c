/* Many test runners print a failure only after the test has stopped its servers. That teardown is no cause of anything.
 * It is the last series of signals, if it stops all servers and no client sends a request after it has begun. */
#include "incident/collector.h"

#define BETWEEN_STOPS MILLISECONDS(500)
#define BEFORE_END MILLISECONDS(2000) /* time to remove the data directories */

/* A test may wait for each server to exit before it signals the next. */
static uint64_t busy_until(const struct collector *c)
{
    uint64_t until = c->teardown.last;
    for (const struct life *life = c->life; life < c->life + c->lives; life++) {
        if (life->signal.number && life->signal.at.time >= c->teardown.begin && life->main->end > until)
            until = life->main->end;
    }
    return until;
}

void teardown_see_stop(struct collector *c, uint64_t time)
{
    struct teardown *t = &c->teardown;
    if (!t->begin || time > busy_until(c) + BETWEEN_STOPS) {
        t->attempt++;
        t->begin = time;
    }
    t->last = time;
}

void teardown_cancel(struct collector *c)
{
    c->teardown.begin = 0;
}

static bool is_left_running(const struct collector *c, const struct life *life, uint64_t end)
{
    const bool is_server = !store_process_is_helper(life->main) && life->main->number;
    if (!life->has_started || !(is_server || life->accepts) || life->signal.number)
        return false;

    for (const struct life *other = c->life; other < c->life + c->lives; other++) {
        if (other->signal.sender == life->main) /* the test itself */
            return false;
    }
    const bool has_group_signal =
        c->unaddressed_count && c->unaddressed[c->unaddressed_count - 1].at.time >= c->teardown.begin;
    if (has_group_signal && life->main->end <= end)
        return false;
    return !collector_is_gone(c, life->main, end);
}

bool teardown_is_confirmed(const struct collector *c, uint64_t end)
{
    if (!c->teardown.begin || end > busy_until(c) + BEFORE_END)
        return false;

    for (const struct life *life = c->life; life < c->life + c->lives; life++) {
        if (is_left_running(c, life, end))
            return false;
    }
    return true;
}
