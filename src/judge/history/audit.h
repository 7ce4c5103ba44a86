/* Checks the client histories of a run, and reports violations to the model.
 *
 * A history can be checked only at the end of a run, but the cause of a violation lies in what the nodes knew at the
 * time. So a run with a violation is read once more, and that model knows the conflicts from its start. */
#ifndef DRD_HISTORY_AUDIT_H
#define DRD_HISTORY_AUDIT_H

#include "history/collect.h"
#include "raft/conflict.h"

struct history_counts {
    uint64_t operations; /* that were checked */
    uint64_t reads;      /* among them */
    uint64_t unanswered; /* writes among them that got no result */
    uint64_t keys;
    uint64_t unknown_keys; /* for which the check came to no answer */
};

/* All zeros is a new audit. */
struct history_audit {
    struct history_collector collector;
    struct history_counts counts;
    struct client_conflict conflict[CONFLICTS_KEPT]; /* the first conflict of each key, earliest first */
    size_t conflicts;
    bool is_checked;
};

/* Until the check, this observer collects operations. After the check, it gives the conflicts to each new model. */
struct raft_observer history_audit_observer(struct history_audit *a);
/* Checks what was collected for the finished model `m`, and frees it. True: there are conflicts. */
bool history_audit_check(struct history_audit *a, const struct raft_model *m);

/* raft_read, with the client histories checked. */
struct raft_model *history_read(const struct raft_reading *reading, struct history_counts *counts, struct drd_error *e);

#endif
