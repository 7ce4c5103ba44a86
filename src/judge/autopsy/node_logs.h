/* The logs of all nodes of an autopsy. */
#ifndef DRD_AUTOPSY_NODE_LOGS_H
#define DRD_AUTOPSY_NODE_LOGS_H

#include "autopsy/check.h"
#include "log/life_ends.h"

/* The number of a source is its index in complaints.source and in `life`. The process of a place is the index of its
 * file. */
struct node_logs {
    struct complaints complaints;
    struct node_life *life;
    size_t lives;
    struct node_log {
        const char *name;
        size_t node;
        bool has_times; /* else a time only counts the lines */
    } *file;
    size_t files;
    uint64_t end;      /* the time of the last line */
    struct map quoted; /* the shapes that a finding quotes already */
};

/* check_lives.c. The first sets disk.exit, which check_servers uses. */
void exits_take(struct autopsy *a, struct node_logs *logs);
void check_lives(struct autopsy *a, struct node_logs *logs);
/* check_settings.c: compares the failing starts from `first` to `latest` with the life before them. */
void check_settings(struct autopsy *a, const struct node_logs *logs, const struct node_life *first,
                    const struct node_life *latest);
void check_survivor(struct autopsy *a, const struct node_logs *logs); /* check_survivor.c */
/* said.c */
void said_report(struct autopsy *a, const struct node_logs *logs);
/* " at 10:00:01", as the log states it. "" if the log has no times. */
const char *say_log_time(struct autopsy *a, const struct node_logs *logs, const char *word,
                         const struct complaint_place *at);

#endif
