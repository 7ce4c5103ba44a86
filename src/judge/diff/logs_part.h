/* Where the logs of twins part: the lowest index at which a node appends an entry in one run only. */
#ifndef DRD_DIFF_LOGS_PART_H
#define DRD_DIFF_LOGS_PART_H

#include "diff/diff.h"

struct logs_part {
    uint64_t index;                    /* 0: DRD saw no such entry */
    int side;                          /* that appends it */
    size_t node[2];                    /* in each run */
    const struct diff_event *entry[2]; /* The other side has its node's last entry at that index, or NULL. */
};

/* `end` is when each run failed or ended, in ns since it began. */
struct logs_part logs_part_find(const struct diff *d, const uint64_t end[2]);

#endif
