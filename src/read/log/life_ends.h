/* How each life of a server ended, by the last entries of its log. */
#ifndef DRD_LOG_LIFE_ENDS_H
#define DRD_LOG_LIFE_ENDS_H

#include "log/complaints.h"

#define NODE_LOGS_TAIL 40

/* One start of a server, in one log. */
struct node_life {
    size_t node;
    uint64_t series;
    bool is_certain;      /* It begins with a start of the server, or with the log. */
    bool is_crowded;      /* It also holds all later starts, which were too many. */
    uint64_t first, last; /* times */
    int64_t written;      /* the modification time of its last file, in seconds */

    /* life_ends_find sets the rest. */
    struct log_tail {
        const struct complaint *complaint;
        const struct complaint_line *line;
    } tail[NODE_LOGS_TAIL]; /* its last entries, the latest first */
    size_t tails;
    bool is_signalled; /* It got a stop signal. */
    enum { LIFE_SILENT, LIFE_STOPPED, LIFE_ERROR, LIFE_FATAL } end;
    const struct log_tail *reason; /* of LIFE_ERROR and LIFE_FATAL */
};

/* `lives` has an item for each source, whose number is its index. */
void life_ends_find(const struct complaints *all, struct node_life *lives);

#endif
