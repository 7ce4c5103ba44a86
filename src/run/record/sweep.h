/* What recorders that were killed have left in shared memory. */
#ifndef DRD_RECORD_SWEEP_H
#define DRD_RECORD_SWEEP_H

#include <stdbool.h>
#include <stdint.h>

struct sweep {
    const char *except;       /* a run whose spool stays, whatever became of its recorder; NULL: none */
    bool takes_other_formats; /* spools of another version of drd, which this one cannot read, too */
    unsigned removed;         /* spools */
    uint64_t bytes;           /* that were theirs */
};

/* Removes the user's spools in `directory` that no process uses any more, in whatever container it may be. What such a
 * spool holds of a run that is still there goes into the run first, as drd fsck --repair does it. */
void sweep_directory(struct sweep *sweep, const char *directory);

/* The same in every directory where recorders make their spools. */
void sweep_all(struct sweep *sweep);

#endif
