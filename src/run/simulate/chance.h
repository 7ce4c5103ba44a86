/* Streams of chance, each of its own: what one part of the world draws does not move what another part draws. */
#ifndef DRD_SIMULATE_CHANCE_H
#define DRD_SIMULATE_CHANCE_H

#include <stdint.h>

#include "trace/splitmix.h"

struct machine;
struct process;

struct chance {
    uint64_t state;
};

static inline uint64_t chance_next(struct chance *c)
{
    return splitmix_next(&c->state);
}

static inline void chance_init(struct chance *c, uint64_t seed, uint64_t stream)
{
    c->state = seed * 0x2545f4914f6cdd1dull + stream * 0x9e3779b97f4a7c15ull;
    chance_next(c);
}

/* 0 to limit - 1. */
static inline uint64_t chance_below(struct chance *c, uint64_t limit)
{
    return limit ? (uint64_t)((unsigned __int128)chance_next(c) * limit >> 64) : 0;
}

enum chance_kind { CHANCE_CONNECTION = 1, CHANCE_DATAGRAMS, CHANCE_NUMBERS, CHANCE_DISK, CHANCE_START, CHANCE_FAULTS, CHANCE_CRASH };

/* The streams that follow from a seed alone. Saved plans depend on the numbers. */
enum chance_stream { STREAM_TURNS = 1, STREAM_FILE_TIMES, STREAM_DAMAGED_FILE = 0x64, STREAM_DAMAGED_PLACE, STREAM_STRIKE = 0x73 };

void chance_seeded(struct chance *c, uint64_t seed, enum chance_stream stream);

/* The next stream of chance of this kind between or of those named. */
void chance_named(struct machine *m, struct chance *c, enum chance_kind kind, const char *a, const char *b);
uint64_t chance_of_text(uint64_t seed, const char *text); /* a random number that only these two decide */
void chance_fresh(struct machine *m, uint64_t seed); /* from now on all chance follows from this seed */
/* From now on the order of threads and the times of network and disks follow from this seed, as in a new run. */
void chance_restart(struct machine *m, uint64_t seed);
const char *process_who(const struct machine *m, const struct process *p); /* its node's name, or its program's */

#endif
