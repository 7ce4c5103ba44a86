/* The history of one key, and the checkers that decide whether it is linearizable.
 *
 * A history of several keys is linearizable if the history of each key is (Herlihy and Wing, 1990). Checkers are pure
 * functions. Their effort is counted in steps, so the answer does not depend on the machine.
 *
 * The key has some value before the first operation; which one is not known. After a write of an unknown value, every
 * observation is accepted until the next write. */
#ifndef DRD_HISTORY_HISTORY_H
#define DRD_HISTORY_HISTORY_H

#include "protocol/protocol.h"

#define HISTORY_NEVER UINT64_MAX

enum history_kind {
    HISTORY_READ,     /* found `saw` */
    HISTORY_WRITE,    /* stored `wrote`; a compare-and-swap also found `saw` */
    HISTORY_MISMATCH, /* a compare-and-swap that did not find `saw`, and changed nothing */
};

struct history_op {
    uint64_t key;
    /* Equal times are concurrent. Only a write can be answered HISTORY_NEVER: it takes effect at any time after its
     * call, or not at all. */
    uint64_t call, answer;
    uint64_t saw, wrote; /* digests, CLIENT_VALUE_ABSENT or CLIENT_VALUE_UNKNOWN */
    /* A log index or revision; 0 if unknown. A write took effect there. Other operations saw the state there. */
    uint64_t position;
    uint64_t saw_position; /* like `saw`, for the revision that last changed the key; 0 if unknown */
    enum history_kind kind;
    bool may_expire; /* the value that was written or read may disappear at any time */
};

struct history {
    const struct history_op *op; /* sorted by call */
    size_t ops;
    /* Positions are revisions: a write has a revision of its own, and a read names the exact state that it saw. A log
     * index promises less, since an entry may hold several commands and a retry may be answered with an old index. */
    bool has_revisions;
    bool lacks_writes; /* some writes of the cluster were not observed */
};

enum history_answer { HISTORY_VALID, HISTORY_VIOLATED, HISTORY_UNKNOWN };

struct history_result {
    enum history_answer answer;
    /* If violated: `second` cannot be explained, given `first`. Both point into the history. */
    const struct history_op *first, *second;
    uint64_t position;       /* of the write that `second` missed; 0 if unknown */
    bool shows_other_writes; /* if unknown: an operation saw a revision that no write of the history can have made */
};

/* Tries the three checkers in the order below. `steps` is the budget, and is reduced by what was used. */
struct history_result history_check(const struct history *h, uint64_t *steps);
/* The same with the usual budget. Every operation brings steps of its own, and hard keys draw on `reserve`. The keys of
 * a run share one reserve, which starts at HISTORY_RESERVE. */
struct history_result history_check_within(const struct history *h, uint64_t *reserve);
#define HISTORY_RESERVE 40000000

/* Takes the order of the writes from their positions. Linear, once sorted. */
struct history_result history_check_log(const struct history *h, uint64_t *steps);
/* Decides histories of reads and unconditional writes of distinct values, in O(n log n). */
struct history_result history_check_zones(const struct history *h);
/* Searches for a linearization. Exponential at worst. */
struct history_result history_check_search(const struct history *h, uint64_t *steps);

static inline bool history_is_answered(const struct history_op *op)
{
    return op->answer != HISTORY_NEVER;
}

static inline int history_compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

/* Takes one step from a budget. False: none is left. */
static inline bool history_step(uint64_t *steps)
{
    if (!*steps)
        return false;
    --*steps;
    return true;
}

#endif
