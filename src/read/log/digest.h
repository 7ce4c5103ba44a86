/* What is worth reading in the logs: each warning, and each template that is new after its node's start-up.
 *
 * Only two kinds of warnings are left out as routine: those that every peer logs in a healthy start, and those of the
 * final shutdown. A start is not healthy if it reports damage, or a warning that the first start lacked.
 *
 * A row is a possible cause at most, because nothing links it to a failure. */
#ifndef DRD_LOG_DIGEST_H
#define DRD_LOG_DIGEST_H

#include "log/complaints.h"

#define LOG_DIGEST_MOST 1000
#define LOG_DIGEST_QUOTE 500
#define LOG_DIGEST_NODES 64
#define LOG_DIGEST_END                                                                                                 \
    UINT64_MAX /* for `until`: when the logs show that the cluster was stopped, or else their end                      \
                */

/* Rows are ranked in this order. Within a kind, the row nearest to the onset of a lasting warning or to the end is
 * first. */
enum log_row_kind {
    LOG_ROW_LASTING, /* a warning that repeats until the end */
    LOG_ROW_ERROR,
    LOG_ROW_WARNING,
    LOG_ROW_RARE,     /* a harmless line */
    LOG_ROW_USUAL,    /* a warning of a start-up or a shutdown, or about a timeout or a lost connection */
    LOG_ROW_FREQUENT, /* a harmless line that its node repeats */
};

/* One template, from all nodes. */
struct log_row {
    const struct complaint *complaint;
    const struct complaint_line *line; /* the first that is not routine; of a lasting warning, its onset */
    const char *node[LOG_DIGEST_NODES];
    size_t nodes;
    uint64_t count; /* from `line` on */
    enum log_row_kind kind;
    uint64_t distance; /* ns, see enum log_row_kind */
    size_t rank;       /* from 0 */
    bool is_shown;     /* also in a short report */
};

struct log_digest {
    struct log_row *row; /* in order of time; to be freed */
    size_t count;
    size_t left_out; /* templates beyond LOG_DIGEST_MOST, and those for which `all` had no room */
};

/* `node` is NULL for all nodes. The times are inclusive. If `from` is not 0, the caller has a reason to read that
 * period, so a harmless line of a start-up counts too, unless all peers log it. Accepts NULL for `all`. */
struct log_digest log_digest_make(const struct complaints *all, const char *node, uint64_t from, uint64_t until);

#endif
