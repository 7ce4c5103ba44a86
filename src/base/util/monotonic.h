/* CLOCK_MONOTONIC: how long something takes. */
#ifndef DRD_UTIL_MONOTONIC_H
#define DRD_UTIL_MONOTONIC_H

#include <stdint.h>
#include <time.h>

static inline uint64_t timespec_ns(struct timespec t)
{
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* Returns 0 if the clock cannot be read. */
static inline uint64_t clock_ns(clockid_t clock)
{
    struct timespec t = {0};
    clock_gettime(clock, &t);
    return timespec_ns(t);
}

static inline uint64_t monotonic_ns(void)
{
    return clock_ns(CLOCK_MONOTONIC);
}

static inline double monotonic_seconds(void)
{
    return (double)monotonic_ns() / 1e9;
}

#endif
