/* The log in memory, and the members that its entries define. A node keeps all entries, also after a snapshot. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "control.h"

struct log raft_log;

unsigned member_new_id(void)
{
    return getenv("JOINED") ? (unsigned)draw() | 1 : FOUNDER;
}

static void entry_note(unsigned index)
{
    const struct entry *e = &raft_log.entry[index];
    struct member *m = &raft_log.member[e->node];
    switch (e->kind) {
    case DATA: return;
    case INJECTION: raft_log.injection = e; return;
    case ELECTION: break;
    case LEAVE: m->role = REMOVED; break;
    case JOIN: m->role = LEARNER; break;
    case PROMOTION: *m = (struct member){VOTER, e->id}; break;
    }
    raft_log.changed = index + 1;
}

static void log_truncate(unsigned count)
{
    memset(raft_log.member, 0, sizeof raft_log.member);
    raft_log.injection = NULL;
    raft_log.changed = 0;
    raft_log.synced = MIN(raft_log.synced, count);
    for (unsigned index = 0; index < count; index++)
        entry_note(index);
}

void log_put(unsigned index, const struct entry *e)
{
    need(index <= raft_log.count, "the log has a gap");
    need(index < ENTRIES_MOST, "the log is full");
    if (index < raft_log.count)
        log_truncate(index);
    raft_log.entry[index] = *e;
    raft_log.count = index + 1;
    entry_note(index);
}

unsigned log_term(unsigned count)
{
    return count ? raft_log.entry[count - 1].term : 0;
}

bool member_is(unsigned node, unsigned id, enum role role)
{
    return raft_log.member[node].role == role && raft_log.member[node].id == id;
}

unsigned members_voting(void)
{
    unsigned count = 0;
    for (unsigned node = 1; node <= nodes; node++)
        count += raft_log.member[node].role == VOTER;
    return count;
}
