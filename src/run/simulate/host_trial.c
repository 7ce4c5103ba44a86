#include "simulate/host_trial.h"

#include <assert.h>

void host_trial_note_port(struct host_trial *t, uint16_t port)
{
    t->ports += !t->is_open[port];
    t->is_open[port] = true;
}

static uint32_t group_of(const struct host_trial *t, uint32_t node)
{
    assert(node && node < HOST_TRIAL_NODES);
    while (t->joined_to[node])
        node = t->joined_to[node];
    return node;
}

/* Groups are counted, and not pairs, because the pairs that talk depend on who wins the election. */
void host_trial_note_message(struct host_trial *t, uint32_t from, uint32_t to)
{
    const uint32_t senders = group_of(t, from);
    const uint32_t receivers = group_of(t, to);
    if (senders == receivers)
        return;
    t->joined_to[senders] = (uint8_t)receivers;
    t->joins++;
}

/* The simulator stops guessing once two hosts have equal ports, so the node could not connect again after a fault. */
static bool loses_messages(const struct host_trial *t)
{
    return t->has_miss || (t->has_guess && t->has_equal_ports);
}

bool host_trial_has_doubt(const struct host_trial *separate)
{
    const bool may_want_free_port = separate->has_equal_ports && !separate->has_named_peer;
    return !separate->is_ready || loses_messages(separate) || may_want_free_port;
}

/* The first difference decides. */
bool host_trial_prefers_shared(const struct host_trial *separate, const struct host_trial *shared)
{
    if (separate->is_ready && !shared->is_ready)
        return false;
    if (shared->joins != separate->joins)
        return shared->joins > separate->joins;
    if (!separate->is_ready)
        return shared->is_ready;
    if (loses_messages(separate) != loses_messages(shared))
        return loses_messages(separate);
    return shared->ports > separate->ports;
}
