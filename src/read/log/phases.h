/* When each life of a server started up and shut down, as far as its log shows that. */
#ifndef DRD_LOG_PHASES_H
#define DRD_LOG_PHASES_H

#include "log/complaints.h"

#define LOG_PHASE_NEVER UINT64_MAX

struct log_life {
    const struct complaint_source *source;
    uint64_t first, last;     /* times of its lines; `last` is 0 if it has none */
    uint64_t elected;         /* the first line of its start-up that names a leader, or LOG_PHASE_NEVER */
    uint64_t ready;           /* the last line of its start-up */
    uint64_t stop;            /* the first line of its shutdown, or LOG_PHASE_NEVER */
    uint64_t stop_sequence;   /* of that line */
    uint64_t signal;          /* the line in which it reports its stop signal, or LOG_PHASE_NEVER */
    bool is_first, is_latest; /* of its node */
};

/* One complaint. */
struct log_phase {
    const struct complaint *complaint;
    const struct log_life *life;
    bool is_new; /* it is in the start-up after a restart, and the node's first life lacked its template */
};

struct log_phases {
    struct log_life *life; /* in the order of complaints.source */
    size_t lives;
    struct log_phase *item; /* by life, and then by the time of the first line; only of known sources */
    size_t count;
    uint64_t end; /* when the cluster was stopped for good, or else just after the last line */
};

void log_phases_find(struct log_phases *out, const struct complaints *all);
void log_phases_fini(struct log_phases *p);

#endif
