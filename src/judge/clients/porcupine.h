/* What porcupine, the linearizability checker of Go, was given and how far it got, read in a replay.
 *
 * Only the test's model knows what an operation means, so DRD does not repeat the check. It watches the search: each
 * order that the model accepts passes through one function. */
#ifndef DRD_CLIENTS_PORCUPINE_H
#define DRD_CLIENTS_PORCUPINE_H

#include "store/store.h"

#define PORCUPINE_CHECK "porcupine.checkParallel" /* Its first result is "Ok", "Illegal" or "Unknown". */

/* A member of a value, without members of its own. A map or a slice is one member. */
struct member {
    char *name; /* "Reply.Value"; "" for a value that is no struct */
    char *text; /* the bytes of a string, or else the value as it is printed */
    bool is_string;
    bool is_zero;
    uint64_t address; /* of a string's length, which an empty string has too; otherwise of the value */
};

/* What an interface holds. */
struct boxed {
    uint64_t address; /* 0: it is nil, or was not read */
    char *text;       /* for people; long strings are cut. NULL: it was not read. */
    struct member *member;
    size_t members;
};

struct checked_operation {
    int64_t client;
    int64_t call, answer; /* on the test's clock; for a history of events, their positions */
    struct boxed input, output;
    struct boxed state; /* of the model after this operation, if the order has it */
};

/* A part of a history that is checked by itself, such as the operations on one key. */
struct partition {
    struct checked_operation *operation; /* by porcupine's id */
    size_t operations;
    /* Of all orders that the model accepted, one that explains the answers up to the latest time. */
    size_t *order;
    size_t ordered;
    bool is_illegal;    /* The search tried all orders. */
    size_t unexplained; /* if it is illegal: the first operation to return that `order` lacks */
};

/* One call of the checker. */
struct check {
    uint64_t task;  /* the goroutine that called it */
    uint64_t event; /* at which it began */
    uint64_t ended; /* ns, on the clock of all events: when the last search that it waited for ended */
    struct partition *partition;
    size_t partitions;
};

struct checks {
    struct check *item;
    size_t count;
};

struct checked_process {
    const struct run *run;
    uint32_t number;
};

bool porcupine_is_linked(const struct checked_process *p); /* It starts no replay. */
/* Replays the process to its end, so no tracer may be open. False: the replay failed, or was cut short. */
bool porcupine_read(struct checks *out, const struct checked_process *p, struct drd_error *e);
void checks_fini(struct checks *all);

/* ---- boxed.c ---- */

struct reader;
struct value;

void boxed_read(struct boxed *out, struct reader *r, const struct value *interface);
void boxed_fini(struct boxed *b);
const struct member *boxed_member(const struct boxed *b, const char *name); /* may be NULL; accepts a NULL name */

#endif
