/* The order in which the checkers are tried. */
#include "history/history.h"

struct history_result history_check(const struct history *h, uint64_t *steps)
{
    struct history_result result = history_check_log(h, steps);
    if (result.answer != HISTORY_UNKNOWN)
        return result;

    result = history_check_zones(h);
    if (result.answer == HISTORY_UNKNOWN)
        result = history_check_search(h, steps);

    /* These two checkers assume that every write is in the history. Revisions often show writes that are not, such as
     * those of etcd's lock service, and the log checker has taken them into account. */
    if (result.answer == HISTORY_VIOLATED && (h->lacks_writes || h->has_revisions))
        return (struct history_result){.answer = HISTORY_UNKNOWN};
    if (result.answer == HISTORY_VIOLATED && result.first->kind == HISTORY_WRITE)
        result.position = result.first->position;
    return result;
}
