/* CLOCK_MONOTONIC: how long something takes. */
#ifndef DRD_UTIL_MONOTONIC_H
#define DRD_UTIL_MONOTONIC_H

#include <stdint.h>
#include <time.h>

static inline uint64_t monotonic_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static inline double monotonic_seconds(void)
{
    return (double)monotonic_ns() / 1e9;
}

#endif
