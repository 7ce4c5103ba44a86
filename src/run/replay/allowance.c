#include "replay/allowance.h"

#include <sys/param.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "util/monotonic.h"
#include "util/units.h"

#define STRETCH_MOST 6

static double users_deadline;

double allowance_deadline_set(double deadline)
{
    const double previous = users_deadline;
    users_deadline = deadline;
    return previous;
}

bool allowance_is_overdue(void)
{
    return users_deadline > 0 && monotonic_seconds() >= users_deadline;
}

uint64_t allowance_used_by(pid_t pid)
{
    clockid_t clock;
    struct timespec time = {0};
    if (pid > 0 && !clock_getcpuclockid(pid, &clock))
        clock_gettime(clock, &time);
    return (uint64_t)time.tv_sec * 1000000000u + (uint64_t)time.tv_nsec;
}

static uint64_t used_by_ended_children(void)
{
    struct rusage usage = {0};
    getrusage(RUSAGE_CHILDREN, &usage);
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * SECOND +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * 1000;
}

struct allowance allowance_begin(unsigned seconds)
{
    return (struct allowance){.limit = seconds * SECOND,
                              .began = monotonic_ns(),
                              .processor = allowance_used_by(getpid()),
                              .children = used_by_ended_children()};
}

/* On an idle machine, drd or the replayed process runs nearly all the time. Half of the limit leaves room for waits. */
bool allowance_is_spent(struct allowance *a, uint64_t now, uint64_t reading)
{
    a->replayed += reading > a->latest ? reading - a->latest : 0;
    a->latest = reading;
    if (allowance_is_overdue())
        return true;
    if (!a->limit || now <= a->began + a->limit)
        return false;

    const uint64_t used = allowance_used_by(getpid()) - a->processor + a->replayed;
    return used >= a->limit / 2 || now > a->began + STRETCH_MOST * a->limit;
}

unsigned allowance_left(const struct allowance *a, uint64_t now)
{
    const uint64_t used = allowance_used_by(getpid()) - a->processor + used_by_ended_children() - a->children;
    const uint64_t elapsed = now - a->began;
    const uint64_t spent = MAX(MIN(elapsed, 2 * used), elapsed / STRETCH_MOST);
    return spent < a->limit && !allowance_is_overdue() ? (unsigned)((a->limit - spent + SECOND - 1) / SECOND) : 0;
}
