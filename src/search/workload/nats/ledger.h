/* What clients were told about the messages of one stream. Each function that gets an answer of a server checks it
 * against the earlier answers, and ends the run if a promise is broken. `node` gave the answer; 0: not known. */
#ifndef DRD_WORKLOAD_NATS_LEDGER_H
#define DRD_WORKLOAD_NATS_LEDGER_H

#include "workload/workload.h"

#define NATS_PADDING '.' /* may follow the id in a payload */

enum nats_removal { NATS_KEPT, NATS_MAYBE_REMOVED, NATS_REMOVED };

struct nats_message {
    char id[24]; /* begins the payload; unique in a run */
    char subject[24];
    uint64_t sent, acknowledged; /* when, for the first time; 0: never */
    uint64_t sequence;           /* from an acknowledgement or a read; 0: not known */
    enum nats_removal removal;
    bool is_rollup;      /* It removes the earlier messages of its subject. */
    bool is_conditional; /* It requires that the last message of its subject is `expected`. */
    uint64_t expected;
};

struct nats_ledger {
    const char *stream;
    const char *setting; /* as in struct promise */
    /* A key-value bucket keeps this many messages per subject, and does not deduplicate. 0: it is no bucket. */
    size_t history;
    uint64_t purged_below; /* A purge up to this sequence was requested. */
    int open_purges;       /* of the whole stream, without an answer so far */
    struct nats_message **message;
    size_t count;
};

/* One message of a replica */
struct nats_stored {
    uint64_t sequence;
    const struct nats_message *message;
};

/* All that a replica holds after it has caught up */
struct nats_copy {
    int node;
    struct nats_stored *stored;
    size_t count;
};

struct nats_message *nats_ledger_add(struct nats_ledger *l, const char *subject);
bool nats_ledger_must_keep(const struct nats_ledger *l, const struct nats_message *m);
struct promise nats_ledger_promise(const struct nats_ledger *l, const char *name, int node,
                                   const struct nats_message *lost);

void nats_ledger_acknowledge(struct nats_ledger *l, struct nats_message *m, uint64_t sequence, int node);
struct nats_message *nats_ledger_read(struct nats_ledger *l, uint64_t sequence, const char *payload, size_t size,
                                      int node);
/* A replica, which may lag, has no message from `first` to `last`, but has gone past them. */
void nats_ledger_check_gap(const struct nats_ledger *l, uint64_t first, uint64_t last, int node);
void nats_ledger_check_copies(const struct nats_ledger *l, const struct nats_copy *copy, size_t copies);

#endif
