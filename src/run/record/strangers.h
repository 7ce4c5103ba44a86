/* What unrecorded programs start. Recorded ones say what they execute; of the others' children nobody hears. So as long
 * as one lives, the recorder looks at its children now and then. What is too short for that has a parent that is named.
 */
#ifndef DRD_RECORD_STRANGERS_H
#define DRD_RECORD_STRANGERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "record/spool.h"
#include "store/missing.h"

struct stranger {
    pid_t pid;
    uint64_t began;         /* identity_began: tells it from a later process with the same pid */
    uint64_t silent_since;  /* ns CLOCK_MONOTONIC: when its present program was first seen unrecorded; 0: not yet */
    uint64_t device, inode; /* of its program, when it was judged */
    bool is_recorded;       /* its shim has reported: it is watched no more, and says itself what it starts */
};

struct strangers {
    struct stranger *item;
    size_t count;
    uint64_t next_look; /* ns CLOCK_MONOTONIC */
    bool has_orphans;   /* one has ended: what it started is found by its environment */
};

/* An unrecorded program that has been named. */
void strangers_watch(struct strangers *s, pid_t pid);
/* Look, if it is time or `at_once`. What is found is added to `missing`. */
void strangers_look(struct strangers *s, const struct spool *spool, struct missing_list *missing, bool at_once);
void strangers_fini(struct strangers *s);

#endif
