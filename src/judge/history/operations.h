/* What the clients of a run asked, and what they were told. Each source of a history fills in the same operations. */
#ifndef DRD_HISTORY_OPERATIONS_H
#define DRD_HISTORY_OPERATIONS_H

#include "flow/flow.h"
#include "store/store.h"

/* Runs store the numbers of these three enums. */
enum operation_source {
    OPERATION_OF_NODE,    /* A node's marks, probes or protocol showed it. */
    OPERATION_OF_CLIENT,  /* DRD's own client made it. */
    OPERATION_OF_CHECKER, /* A test gave it to porcupine. */
};

enum operation_kind { OPERATION_OTHER, OPERATION_GET, OPERATION_PUT, OPERATION_APPEND, OPERATION_DELETE };

enum operation_outcome {
    OPERATION_DONE,    /* A write was acknowledged, or a read was answered. */
    OPERATION_REFUSED, /* The answer was no acknowledgement. A refused write may still take effect. */
    OPERATION_UNANSWERED,
    OPERATION_UNSENT, /* The request reached no node. */
};

/* Its texts come from the recorded programs. None is NULL, and "" means that the source does not show it. */
struct operation {
    enum operation_source source;
    enum operation_kind kind;
    enum operation_outcome outcome;
    const char *client, *node;
    const char *key;
    const char *value;            /* that it wrote or read */
    bool is_number;               /* That value is no string. */
    const char *request, *answer; /* for people */
    uint64_t index;               /* of its log entry; 0: unknown */
    uint64_t start, end;          /* ns, on the clock of all events; 0: unknown */
    struct flow_at ended;         /* the event that shows its end; process 0: unknown */
};

/* All zeros is an empty history. */
struct operations {
    struct operation *item;
    size_t count;
};

/* Copies the operation and its texts. A text may be NULL. The result lasts until the next call. */
struct operation *operations_add(struct operations *all, const struct operation *op);
void operations_fini(struct operations *all);

#endif
