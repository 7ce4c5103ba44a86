#include "raft/until.h"

#include "raft/read.h"

struct limit {
    struct raft_until *until;
    uint64_t events; /* asked for */
    bool is_reached;
};

static void limit_reset(void *context, struct raft_model *model)
{
    struct limit *limit = context;
    *limit->until = (struct raft_until){.model = model};
}

static bool is_new_event(const struct raft_until *u, const struct raft_fact *fact)
{
    return !u->events || fact->process != u->process || fact->sequence != u->sequence;
}

static bool limit_accepts(void *context, const struct raft_fact *fact)
{
    struct limit *limit = context;
    if (is_new_event(limit->until, fact) && limit->until->events == limit->events)
        limit->is_reached = true;
    return !limit->is_reached;
}

static void limit_see(void *context, const struct raft_observation *seen)
{
    struct raft_until *u = ((struct limit *)context)->until;
    u->events += is_new_event(u, seen->fact);
    u->process = seen->fact->process;
    u->sequence = seen->fact->sequence;
    u->time = seen->fact->time;
}

bool raft_until_run(struct raft_until *u, const struct run *run, const struct raft_until *whole, uint64_t events,
                    struct drd_error *e)
{
    struct limit limit = {.until = u, .events = events};
    const struct raft_observer observer = {&limit, limit_reset, limit_see};
    struct raft_reading reading = {run, &observer, .observers = 1};
    if (whole) {
        reading.like = whole->model;
        reading.accepts = limit_accepts;
        reading.accepts_context = &limit;
    }
    u->model = raft_read(&reading, e);
    return u->model != NULL;
}

void raft_until_fini(struct raft_until *u)
{
    raft_model_destroy(u->model);
    u->model = NULL;
}
