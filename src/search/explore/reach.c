#include "explore/reach.h"

#include "protocol/protocol.h"
#include "util/map.h"
#include "util/text.h"

static const struct reach_row rows[REACH_ROWS] = {
    {REACH_NEW_LEADER, REACH_MESSAGES, "leader_change", "a change of leader"},
    {REACH_SNAPSHOT, REACH_ALL_MESSAGES, "snapshot", "a snapshot sent to a follower"},
    {REACH_CONFLICT, REACH_ENTRIES, "conflicting_log", "a conflicting log"},
    {REACH_MEMBERSHIP, REACH_ENTRIES, "membership_change", "a membership change"},
    {REACH_TRANSFER, REACH_ALL_MESSAGES, "leadership_transfer", "a leadership transfer"},
};

/* The changes before the first command only form the cluster. Some libraries repeat the configuration in each term.
 * `members` is NULL if it could not be read. */
static void see_configuration(struct reach *r, struct reach_group *g, uint64_t index, const char *members)
{
    const uint64_t digest = members ? map_text_key(members) : 0;
    const bool is_other = !members || (g->members && digest != g->members);
    if (is_other && g->first_command && index > g->first_command)
        r->goals |= REACH_MEMBERSHIP;
    if (members)
        g->members = digest;
}

static void see_entry(struct reach *r, struct reach_group *g, const struct raft_entry *e)
{
    r->goals |= REACH_ENTRIES;
    if (e->term > g->term && e->index <= g->index)
        r->goals |= REACH_CONFLICT;
    if (e->term < g->term || (e->term == g->term && e->index <= g->index))
        return;

    g->index = e->index;
    g->term = e->term;
    if (e->type == 'm')
        see_configuration(r, g, e->index, e->members);
    else if (e->type != 'n' && !g->first_command)
        g->first_command = e->index;
}

static void see_message(struct reach *r, struct reach_group *g, const struct raft_message *m)
{
    if (m->type == RAFT_INSTALL_SNAPSHOT)
        r->goals |= REACH_SNAPSHOT;
    if (m->type == RAFT_TIMEOUT_NOW)
        r->goals |= REACH_TRANSFER;
    if (m->type != RAFT_APPEND_ENTRIES)
        return;

    r->goals |= REACH_MESSAGES;
    if (g->leader_term && m->term > g->leader_term)
        r->goals |= REACH_NEW_LEADER;
    if (m->term > g->leader_term)
        g->leader_term = m->term;
    for (size_t i = 0; i < m->entries; i++)
        see_entry(r, g, &m->entry[i]);
}

/* Other adapters, marks and probe files may lack InstallSnapshot or TimeoutNow. */
static bool shows_all_messages(const char *protocol)
{
    static const char *const adapters[] = {"etcd", "hashicorp", "kraft", "libraft", "ovsdb", "raftkv", NULL};
    return protocol && text_is_any(protocol, adapters);
}

void reach_see(struct reach *r, const struct raft_fact *fact)
{
    struct reach_group *g = &r->group[fact->group % REACH_GROUPS];
    if (fact->again || fact->loaded)
        return;
    const bool is_append = fact->message && fact->message->type == RAFT_APPEND_ENTRIES;
    if (is_append && !(r->goals & REACH_ALL_MESSAGES) && shows_all_messages(fact->protocol))
        r->goals |= REACH_ALL_MESSAGES;

    switch (fact->kind) {
    case RAFT_FACT_SENT:
    case RAFT_FACT_RECEIVED: see_message(r, g, fact->message); break;
    case RAFT_FACT_APPEND: see_entry(r, g, &fact->entry); break;
    case RAFT_FACT_CONFIGURATION: see_configuration(r, g, fact->index, fact->text); break;
    default: break;
    }
}

size_t reach_missing(unsigned goals, const struct reach_row *out[REACH_ROWS])
{
    size_t count = 0;
    for (const struct reach_row *row = rows; row < rows + REACH_ROWS && !(goals & REACH_UNKNOWN); row++)
        if (goals & row->needs && !(goals & row->goal))
            out[count++] = row;
    return count;
}
