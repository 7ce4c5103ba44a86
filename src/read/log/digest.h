/* What grep would find in the logs: each template that is a warning or worse, or has the words of a failure.
 *
 * Only two kinds of lines are left out as routine: those that every peer logs in a healthy start, and those that follow
 * a node's final stop signal. A start is not healthy if it reports damage, or a warning that the first start lacked. */
#ifndef DRD_LOG_DIGEST_H
#define DRD_LOG_DIGEST_H

#include "log/complaints.h"

#define LOG_DIGEST_SHOWN 20
#define LOG_DIGEST_MOST 1000
#define LOG_DIGEST_QUOTE 500
#define LOG_DIGEST_NODES 64

/* One template, from all nodes. */
struct log_digest_item {
    const struct complaint *complaint;
    const struct complaint_line *line; /* the first that is not routine */
    const char *node[LOG_DIGEST_NODES];
    size_t nodes;
    uint64_t count; /* from `line` on */
    bool lasts;     /* it repeats until the end of a node's log */
};

struct log_digest {
    struct log_digest_item *item; /* to be freed; the chosen ones in order of time, and then the others likewise */
    size_t chosen;                /* at most LOG_DIGEST_SHOWN, spread over nodes, lives and time */
    size_t count;                 /* at most LOG_DIGEST_MOST */
    size_t total;                 /* also counts those beyond that limit */
};

/* `is_wanted` lets the caller leave out what it has quoted already, and the logs of other programs. */
struct log_digest log_digest_make(const struct complaints *all,
                                  bool (*is_wanted)(const void *context, const struct complaint *c),
                                  const void *context);

#endif
