/* How long a pause a failure needs. A short one shows a missing synchronization. A long one only outlasts a sleep or a
 * deadline, which any test has. This takes far fewer runs than a diagnosis. */
#ifndef DRD_DIAGNOSE_PAUSE_H
#define DRD_DIAGNOSE_PAUSE_H

#include "explore/shrink.h"
#include "util/units.h"

/* Just below 20 ms, so that it does not race with a sleep of that common length. */
#define PAUSE_SHORT_MOST (19 * MILLISECOND)

enum pause_kind {
    PAUSE_UNKNOWN, /* The run has long pauses, and no shorter ones could be tried. */
    PAUSE_NONE,
    PAUSE_SHORT,
    PAUSE_LONG, /* With short pauses in the same places, the failure was gone. */
};

struct pause {
    enum pause_kind kind;
    size_t count;
    uint64_t ns;                /* of all together */
    uint64_t longest;           /* ns */
    char place[SCHEDULE_PLACE]; /* of the longest */
    bool has_other_places;      /* than that */
    bool has_hung;              /* A recording ran into the limit of the whole test, which no pause comes near. */
};

struct pause_options {
    const char *scratch; /* a directory beside the run */
    unsigned jobs;
    uint64_t seconds;
    bool may_simulate;
    bool reduces_short; /* also reduce a run whose pauses are short already, to learn which of them matter */
    const volatile int *stop;
};

/* The pauses that happened in a run. Their kind is never PAUSE_LONG. */
void pause_read(struct pause *out, const char *path);
/* True: the run at `path` was replaced by a reduced one with the same failure. */
bool pause_find(struct pause *out, const char *path, const struct pause_options *o);

#endif
