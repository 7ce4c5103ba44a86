/* What the servers did with their files in some periods. */
#ifndef DRD_INCIDENT_WORK_H
#define DRD_INCIDENT_WORK_H

#include "incident/incident.h"

#define WORK_FILES 64 /* of a period; the smallest make room */

enum work_kind { WORK_WRITTEN, WORK_READ, WORK_SYNCED, WORK_KINDS };

/* One kind of call of one process on one file. */
struct work_file {
    enum work_kind kind;
    const struct store_process *process;
    char path[INCIDENT_TEXT];
    char new_path[INCIDENT_TEXT]; /* "": it was not renamed */
    uint64_t calls;
    uint64_t amount; /* bytes; WORK_SYNCED: ns inside the period */
    uint64_t before; /* the same sum for all files of the process, up to the period */
    struct flow_at first, last;
};

struct work_period {
    uint64_t from, until; /* ns, set by the caller */
    struct work_file file[WORK_FILES];
    size_t files;
};

/* The same as incidents_read, which also fills the periods. */
struct incidents *incidents_read_work(struct store *s, const struct store_process *process, size_t processes,
                                      const struct flow_at *until, struct work_period *period, size_t periods,
                                      struct exchange_listener *listener);

#endif
