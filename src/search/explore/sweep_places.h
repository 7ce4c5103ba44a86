/* Chooses the visits at which a sweep lets a thread sleep, from the log of one passing run. */
#ifndef DRD_EXPLORE_SWEEP_PLACES_H
#define DRD_EXPLORE_SWEEP_PLACES_H

#include <stddef.h>

#include "trace/visit_log.h"

#define SWEEP_GROUP 8
#define SWEEP_PLACES_MOST 4096

struct sweep_place {
    char name[SCHEDULE_PLACE];
    uint32_t process, visit;
    uint32_t rank;  /* 0 is the most promising place */
    uint32_t group; /* The sleeps of a group are those of one thread, so they cannot cancel each other. */
};

/* Sorted by group, and then by rank. */
struct sweep_places {
    struct sweep_place *place;
    size_t count;
};

/* `check` is "FILE:LINE", or "" for the end of the test. A line's last visit is always chosen. The other one is its
 * first visit if `luck` is 0, and otherwise a random one. The caller frees out->place. */
void sweep_places_choose(struct sweep_places *out, const struct visit_log *log, const char *check, uint64_t luck);

#endif
