#include "raft/stall_snapshots.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define SNAPSHOTS_KEPT 256

static void taken_add(struct stall_snapshots *all, const struct raft_fact *fact)
{
    if (all->takens && fact->index <= all->taken[all->takens - 1].index)
        return;
    if (all->takens == SNAPSHOTS_KEPT)
        memmove(all->taken, all->taken + 1, --all->takens * sizeof *all->taken);
    *ARRAY_ADD(all->taken, all->takens) = (struct snapshot_taken){raft_fact_at(fact), fact->index};
}

static void sent_add(struct stall_snapshots *all, const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    if (all->sents == SNAPSHOTS_KEPT)
        memmove(all->sent, all->sent + 1, --all->sents * sizeof *all->sent);
    struct snapshot_sent *sent = ARRAY_ADD(all->sent, all->sents);
    *sent = (struct snapshot_sent){.index = m->prev_index, .at = raft_fact_at(fact)};
    text_copy(m->to, sent->to, sizeof sent->to);
}

static struct snapshot_sent *latest_to(const struct stall_snapshots *all, const char *id)
{
    for (size_t i = all->sents; i-- > 0;) {
        if (text_is(all->sent[i].to, id))
            return &all->sent[i];
    }
    return NULL;
}

/* Some protocols acknowledge a snapshot as they acknowledge entries. */
static void result_see(struct stall_snapshots *all, const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    struct snapshot_sent *sent = latest_to(all, m->from);
    if (!sent)
        return;
    const bool covers_it = m->type == RAFT_INSTALL_SNAPSHOT_RESULT || m->match >= sent->index;
    if (!sent->acknowledged)
        sent->acknowledged = m->success && covers_it ? fact->time : 0;
    else if (m->type == RAFT_APPEND_ENTRIES_RESULT && (!m->success || m->match > sent->index))
        sent->has_entries_after = true;
}

void stall_snapshots_see(struct stall_snapshots *all, const struct raft_observation *seen,
                         const struct progress_reign *reign)
{
    const struct raft_fact *fact = seen->fact;
    const struct raft_message *m = fact->message;
    const bool is_leader = seen->node == reign->leader;
    if (is_leader && fact->kind == RAFT_FACT_SNAPSHOT && !fact->loaded)
        taken_add(all, fact);
    if (!m || m->term != reign->term)
        return;

    const bool is_result = m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
    if (m->type == RAFT_INSTALL_SNAPSHOT && fact->kind == RAFT_FACT_RECEIVED) {
        struct snapshot_sent *sent = latest_to(all, m->to);
        if (sent && sent->index == m->prev_index && !sent->read)
            sent->read = fact->time;
    } else if (m->type == RAFT_INSTALL_SNAPSHOT && is_leader) {
        sent_add(all, fact);
    } else if (is_result && is_leader && fact->kind == RAFT_FACT_RECEIVED) {
        result_see(all, fact);
    }
}

void stall_snapshots_fini(struct stall_snapshots *all)
{
    free(all->taken);
    free(all->sent);
}
