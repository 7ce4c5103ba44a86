/* When the recorder leaves the processors to the nodes. What they write down can wait in the spool's memory: a test
 * that is over soon is hardly disturbed, and its records are taken when it has ended. */
#ifndef DRD_RECORD_PACE_H
#define DRD_RECORD_PACE_H

#include <stdbool.h>
#include <stdint.h>

struct pace {
    uint64_t room;    /* bytes of streams that may wait */
    uint64_t asked;   /* CLOCK_MONOTONIC, ns, when it was last asked */
    uint64_t used;    /* ns of the processor that the worker had used then */
    int64_t credit;   /* ns that it may use beside busy nodes */
    uint64_t backlog; /* when it was last asked */
    uint64_t flood;   /* until then it does not rest */
};

/* `directory` is the spool's. */
void pace_begin(struct pace *p, const char *directory);

/* What a pass takes of each stream. On credit that is one chunk: all that has piled up under load would be tens of
 * milliseconds in the middle of the test, and with nothing a recorder that is killed would leave none of it. */
enum pace_portion { PACE_ALL, PACE_CHUNK, PACE_NOTHING };

/* For the thread that takes the records. `backlog`: bytes that wait. */
enum pace_portion pace_portion(struct pace *p, uint64_t backlog);

/* The same at the time `now`, when the thread has used so much of the processor. */
enum pace_portion pace_portion_at(struct pace *p, uint64_t backlog, uint64_t now, uint64_t used);

#endif
