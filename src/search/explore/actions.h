/* How often a workload's actions began, succeeded and failed. An action that always fails tests nothing. */
#ifndef DRD_EXPLORE_ACTIONS_H
#define DRD_EXPLORE_ACTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ACTIONS_MOST 64 /* names; further names are not counted */

struct action_count {
    char name[64];
    uint64_t begun, done, failed;
    char reason[200]; /* of the latest failure */
};

struct actions {
    struct action_count action[ACTIONS_MOST]; /* in the order of their first line */
    size_t count;
};

struct workload_log;
void actions_read(struct actions *all, const struct workload_log *log);
void actions_add(struct actions *all, const struct action_count *more);

/* A workload need not report results, so an action without any is not known to fail. */
static inline bool action_never_succeeded(const struct action_count *a)
{
    return a->failed && !a->done;
}

#endif
