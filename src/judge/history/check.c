/* The order in which the checkers are tried, and their budget. */
#include "history/history.h"

#define STEPS_PER_OP 256
#define RESERVE_PER_KEY (HISTORY_RESERVE / 4)

struct history_result history_check(const struct history *h, uint64_t *steps)
{
    struct history_result result = history_check_log(h, steps);
    if (result.answer != HISTORY_UNKNOWN)
        return result;

    bool lacks_writes = h->lacks_writes || result.shows_other_writes;
    result = history_check_zones(h);
    if (result.answer == HISTORY_UNKNOWN)
        result = history_check_search(h, steps);

    /* These two checkers assume that every write is in the history. Some never are, such as those of etcd's lock
     * service. */
    if (result.answer == HISTORY_VIOLATED && lacks_writes)
        return (struct history_result){.answer = HISTORY_UNKNOWN};
    if (result.answer == HISTORY_VIOLATED && result.first->kind == HISTORY_WRITE)
        result.position = result.first->position;
    return result;
}

struct history_result history_check_within(const struct history *h, uint64_t *reserve)
{
    uint64_t lent = *reserve < RESERVE_PER_KEY ? *reserve : RESERVE_PER_KEY;
    uint64_t steps = lent + STEPS_PER_OP * h->ops;
    struct history_result result = history_check(h, &steps);
    if (steps < lent)
        *reserve -= lent - steps;
    return result;
}
