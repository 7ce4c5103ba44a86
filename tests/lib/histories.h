/* Seeded random histories of one key, from a store that executes each operation at one moment. */
#ifndef DRD_TESTS_HISTORIES_H
#define DRD_TESTS_HISTORIES_H

#include <stdlib.h>

#include "history/history.h"

enum histories_positions { HISTORIES_NO_POSITIONS, HISTORIES_INDEXES, HISTORIES_REVISIONS };

struct histories_shape {
    size_t ops;
    unsigned overlap;    /* an operation lasts up to twice this many moments */
    unsigned values;     /* 0: every put writes a new value, and there are only puts and gets */
    unsigned unanswered; /* writes in 1000 */
    unsigned stale;      /* operations in 1000 that see an earlier state */
    bool has_leases, has_unknown_values;
    enum histories_positions positions;
};

static inline uint64_t histories_random(uint64_t *seed, uint64_t bound)
{
    uint64_t z = *seed += 0x9e3779b97f4a7c15u; /* SplitMix64 */
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
    z = (z ^ z >> 27) * 0x94d049bb133111ebu;
    return (z ^ z >> 31) % bound;
}

struct histories_state {
    uint64_t value, modified, position;
    bool may_expire;
};

static inline uint64_t histories_value(const struct histories_shape *shape, uint64_t *seed)
{
    uint64_t value = histories_random(seed, shape->values + 1);
    return value ? value : CLIENT_VALUE_ABSENT;
}

/* A get, put, delete or compare-and-swap that sees `seen` and may change `now`. */
static inline void histories_execute(const struct histories_shape *shape, uint64_t *seed, struct history_op *op,
                                     const struct histories_state *seen, struct histories_state *now)
{
    bool has_revisions = shape->positions == HISTORIES_REVISIONS;
    bool exists = seen->value != CLIENT_VALUE_ABSENT;
    uint64_t choice = histories_random(seed, shape->values ? 5 : 4);
    if (choice < 2) {
        op->saw = seen->value;
        op->saw_position = has_revisions && exists ? seen->modified : 0;
        op->may_expire = has_revisions && seen->may_expire;
        op->position = has_revisions || histories_random(seed, 2) ? seen->position : 0;
        return;
    }

    op->kind = HISTORY_WRITE;
    op->wrote = shape->values ? histories_value(shape, seed) : *seed;
    op->saw = choice == 4 ? histories_value(shape, seed) : CLIENT_VALUE_UNKNOWN;
    op->may_expire = shape->has_leases && op->wrote != CLIENT_VALUE_ABSENT && !histories_random(seed, 3);
    bool is_answered = histories_random(seed, 1000) >= shape->unanswered;
    bool is_executed = (!op->saw || op->saw == seen->value) && (is_answered || histories_random(seed, 2));
    if (is_executed) {
        *now = (struct histories_state){op->wrote, now->position + 1, now->position + 1, op->may_expire};
        op->position = is_answered || (!has_revisions && !op->saw) ? now->position : 0;
    } else if (is_answered) {
        *op = (struct history_op){.call = op->call, .answer = op->answer, .kind = HISTORY_MISMATCH, .saw = op->saw};
        op->position = seen->position;
    }

    if (!is_answered)
        op->answer = HISTORY_NEVER;
    if (shape->has_unknown_values && !histories_random(seed, 6))
        op->wrote = CLIENT_VALUE_UNKNOWN;
}

static inline int histories_compare(const void *a, const void *b)
{
    return history_compare(((const struct history_op *)a)->call, ((const struct history_op *)b)->call);
}

/* Fills `op` with shape->ops operations. The history is linearizable unless shape->stale is set. */
static inline struct history histories_make(const struct histories_shape *shape, uint64_t seed, struct history_op *op)
{
    enum { PAST = 4 };
    struct histories_state past[PAST];
    struct histories_state now = {shape->values ? histories_value(shape, &seed) : CLIENT_VALUE_ABSENT, 1, 1, false};
    for (size_t i = 0; i < PAST; i++)
        past[i] = now;

    for (size_t i = 0; i < shape->ops; i++) {
        uint64_t moment = shape->overlap + 1 + i;
        op[i] = (struct history_op){.call = moment - histories_random(&seed, shape->overlap + 1)};
        op[i].answer = moment + histories_random(&seed, shape->overlap + 1);
        if (now.may_expire && !histories_random(&seed, 3))
            now = (struct histories_state){CLIENT_VALUE_ABSENT, now.position + 1, now.position + 1, false};

        past[i % PAST] = now;
        bool is_stale = histories_random(&seed, 1000) < shape->stale;
        histories_execute(shape, &seed, &op[i], &past[is_stale ? histories_random(&seed, PAST) : i % PAST], &now);
        if (shape->positions == HISTORIES_NO_POSITIONS)
            op[i].position = 0;
    }
    qsort(op, shape->ops, sizeof *op, histories_compare);
    return (struct history){op, shape->ops, shape->positions == HISTORIES_REVISIONS, false};
}

#endif
