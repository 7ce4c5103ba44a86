/* What the workload of a run has reported: its `DRD ...` lines (store/workload_line.h), with their events. */
#ifndef DRD_FAILURE_WORKLOAD_H
#define DRD_FAILURE_WORKLOAD_H

#include "store/store.h"
#include "store/workload_line.h"

#define WORKLOAD_EVENTS_MOST 20000 /* Of more actions and results, the earlier half is dropped. */

struct workload_event {
    struct workload_line line; /* Its texts are UTF-8 without control characters. */
    uint32_t process;          /* that printed it */
    uint64_t sequence;         /* of the write */
    uint64_t time;             /* ns, on the clock of all events; store_processes_begin gives the run's start */
};

/* All zeros is the log of a run without a workload. */
struct workload_log {
    struct workload_event *event; /* in order of time */
    size_t events;
    const struct workload_event *ready, *broken, *unchecked; /* the first of each; NULL: there is none */
    bool is_stopped;                                         /* DRD's own client was stopped before its checks. */
    bool is_expected;                                        /* The simulator waited for `DRD ready`. */
};

/* Reads only the streams that contain such lines. False: the run is damaged, and nothing needs to be freed. */
bool workload_log_read(struct workload_log *log, const struct run *run, struct drd_error *e);
void workload_log_fini(struct workload_log *log);

/* The run has a workload, whether or not that got far. */
static inline bool workload_is_present(const struct workload_log *log)
{
    return log->events || log->is_expected;
}

/* No promise is broken, and the workload has said `unchecked` or was expected to say `ready` and did not. */
bool workload_is_unchecked(const struct workload_log *log);

#endif
