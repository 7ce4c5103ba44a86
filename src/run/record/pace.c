#include "record/pace.h"

#include <sys/statvfs.h>
#include <time.h>
#include <uv.h>

#include "util/monotonic.h"

#define ROOM_MOST (64ull << 20)
#define SHARE 50            /* of one processor: enough for a cluster that does a few hundred commands a second */
#define CREDIT_MOST 5000000 /* ns */

/* Bytes a second. A process that writes down more spends its time on finding memory, unless it gets back what it has
 * used. */
#define FLOOD 32000000ull
#define FLOOD_LASTS 1000000000u
#define FLOOD_AT_FIRST 250000000u /* ns: less than a first election takes, behind which the load of a test begins */
#define BURST 262144              /* bytes between two looks that are no flood, however short the time */

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* A small part of what is free: /dev/shm has 64 MiB in many containers, and what is in it counts as their memory. */
void pace_begin(struct pace *p, const char *directory)
{
    struct statvfs v;
    const uint64_t memory = uv_get_constrained_memory();
    *p = (struct pace){
        .room = least(ROOM_MOST, uv_get_free_memory() / 16), .asked = monotonic_ns(), .credit = CREDIT_MOST};
    p->flood = p->asked + FLOOD_AT_FIRST; /* so programs begin, and short ones do nothing else */
    if (!statvfs(directory, &v))
        p->room = least(p->room, (uint64_t)v.f_bavail * v.f_frsize / 8);
    if (memory)
        p->room = least(p->room, memory / 16);
}

enum pace_portion pace_portion_at(struct pace *p, uint64_t backlog, uint64_t now, uint64_t used)
{
    const uint64_t passed = now - p->asked;
    if (backlog > p->backlog + BURST + FLOOD * passed / 1000000000u)
        p->flood = now + FLOOD_LASTS;
    p->credit += (int64_t)(passed / SHARE) - (int64_t)(used - p->used);
    if (p->credit > CREDIT_MOST)
        p->credit = CREDIT_MOST;
    p->asked = now;
    p->used = used;
    p->backlog = backlog;
    if (backlog >= p->room || now < p->flood)
        return PACE_ALL;
    return p->credit < 0 ? PACE_NOTHING : PACE_CHUNK;
}

enum pace_portion pace_portion(struct pace *p, uint64_t backlog)
{
    return pace_portion_at(p, backlog, monotonic_ns(), clock_ns(CLOCK_THREAD_CPUTIME_ID));
}
