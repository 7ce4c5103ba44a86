/* What kept a value from changing. This is the part of `why not` from which a trail goes on. */
#ifndef DRD_WHY_OBSTACLES_H
#define DRD_WHY_OBSTACLES_H

#include "why/not.h"

#define OBSTACLES 3
#define SEARCHES_MOST 8
#define SEARCHED_OPS_MOST 50000000 /* take about 3 s */

/* How much a branch has to do with it, the most first. */
enum obstacle_kind {
    OBSTACLE_ALWAYS, /* It never led to the statement, in any node. */
    OBSTACLE_SINCE,  /* It has not since the value last changed. */
    OBSTACLE_SOMETIMES,
};

/* The operations between which another value was awaited. Either may be 0. */
struct wait_period {
    uint32_t from, until;
};

struct obstacles {
    struct obstacle {
        uint32_t op; /* the latest turn of a branch, or a statement that ran in vain */
        const struct code_line *line;
        struct code_line skipped; /* Its file is NULL for such a statement. */
        uint64_t times;
        enum obstacle_kind kind;
        unsigned senders, distance; /* the messages and the guards between it and the value */
        bool has_ceased;            /* The program did not come there in the second half of the wait. */
        bool is_waiting;            /* Its task has slept since. */
        char awaited[FIELD_NAME];   /* the message that the skipped line would have made; may be "" */
    } item[OBSTACLES];
    size_t count;
    struct wait_period period;
    uint64_t search[SEARCHES_MOST]; /* for senders, each by its first goal */
    unsigned searches;
};

/* Takes the nearest branch before each goal. If that only waits for a message, it goes on in the sender. */
void obstacles_choose(struct obstacles *out, const struct misses *m);
/* For the field that an operation loaded. `value` is the one that was wanted, or NULL. */
void obstacles_of_field(struct obstacles *out, struct why_graph *g, uint32_t load, const char *value,
                        struct wait_period period);
/* For a local variable that got a constant, and was used later in that call. */
void obstacles_of_local(struct obstacles *out, struct why_graph *g, uint32_t constant, uint32_t use);

#endif
