#include "explore/actions.h"

#include "failure/workload.h"
#include "util/text.h"

void actions_add(struct actions *all, const struct action_count *more)
{
    struct action_count *a = all->action;
    while (a < all->action + all->count && !text_is(a->name, more->name))
        a++;
    if (a == all->action + ACTIONS_MOST)
        return;
    if (a == all->action + all->count) {
        all->action[all->count++] = *more;
        return;
    }

    a->begun += more->begun;
    a->done += more->done;
    a->failed += more->failed;
    if (*more->reason)
        text_copy(more->reason, a->reason, sizeof a->reason);
}

void actions_read(struct actions *all, const struct workload_log *log)
{
    all->count = 0;
    for (size_t i = 0; i < log->events; i++) {
        const struct workload_line *line = &log->event[i].line;
        struct action_count one = {.begun = line->verb == WORKLOAD_ACTION,
                                   .done = line->verb == WORKLOAD_DONE ? line->count : 0,
                                   .failed = line->verb == WORKLOAD_FAILED};
        text_copy(line->name, one.name, sizeof one.name);
        text_copy(one.failed ? line->text : "", one.reason, sizeof one.reason);
        if (one.begun || one.done || one.failed)
            actions_add(all, &one);
    }
}
