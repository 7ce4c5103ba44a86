#include "probe/released.h"

#include <assert.h>
#include <sys/param.h>

#include "probe/draft.h"
#include "probe/statements.h"
#include "sources/facts.h"

/* A bug may leave a node some terms behind its entries. The words that malloc puts into freed memory are far higher. */
#define TERMS_AHEAD_MOST (1u << 16)

void released_commit_see(struct action *a, uint64_t commit)
{
    struct life *l = a->life;
    const bool knows_commit = block_find(&a->file->node, WORD_commit) && !(a->disabled & CHECK_COMMITS);
    l->is_loading = !l->has_log_sample;
    if (!knows_commit)
        l->may_have_applied = UINT64_MAX;
    else if (commit <= INT64_MAX)
        l->may_have_applied = MAX(MAX(l->may_have_applied, l->applied), commit);
}

static bool is_other_entry(const struct life *l, const struct known_entry *held, const struct raft_entry *e)
{
    const bool is_term = e->term && e->term <= l->term + TERMS_AHEAD_MOST;
    return is_term && e->term != held->term;
}

/* The earlier sample may instead have shown an entry that was half written, or the node may be freeing its log at its
 * end. As a contradiction, the change lets probe/draft.h withdraw such a sample. */
static void release_see(struct action *a, uint64_t index)
{
    struct life *l = a->life;
    if (a->is_at_call && (!l->has_released || index > l->commit))
        l->draft->latest.is_contradicted = true;
    l->has_released = true;
}

bool released_entry_read(struct action *a, struct value element, uint64_t index, struct raft_entry *e)
{
    const struct life *l = a->life;
    const struct statement *failed = a->failed;
    const bool is_read = action_entry_read(a, element, index, e);
    const struct known_entry *held = sample_log_entry(&l->log, e->term && e->index ? e->index : index);
    if (!held || held->index > l->may_have_applied || is_other_entry(l, held, e))
        return is_read;

    const bool has_other_command = e->digest && held->digest && e->digest != held->digest;
    const bool has_changed = !is_read || e->term != held->term || has_other_command;
    const bool may_be_placeholder = held->index <= l->log.snapshot;
    if (has_changed && !may_be_placeholder)
        release_see(a, held->index);
    a->failed = failed;
    *e = (struct raft_entry){held->index, held->term, held->digest, .type = '?'};
    return true;
}

void released_append(struct action *a, const struct raft_entry *e)
{
    struct nodes *n = a->nodes;
    const size_t facts = n->facts;
    const bool is_old = a->life->is_loading || e->index <= a->life->may_have_applied;
    action_append(a, e);
    if (n->facts > facts && e->digest && is_old)
        n->fact[n->facts - 1].may_be_released = true;
}

static void command_withdraw(struct nodes *n, struct probed_fact *p)
{
    struct raft_fact f;
    if (!nodes_fact_read(n, p, RAFT_FACT_APPEND, &f))
        return;

    assert(!f.entry.members && !f.text); /* They would point into the buffer that grows here. */
    f.entry = (struct raft_entry){f.entry.index, f.entry.term, .type = '?'};
    p->at = n->encoded.length;
    facts_encode(&f, &n->encoded);
    p->length = n->encoded.length - p->at;
}

void released_review(struct nodes *n)
{
    bool has_released = false;
    for (size_t i = 0; i < n->lives; i++)
        has_released |= n->life[i]->has_released;
    if (!has_released)
        return;

    size_t count = 0;
    for (size_t i = 0; i < n->facts; i++) {
        if (n->fact[i].may_be_released && nodes_fact_is_kept(n, i)) {
            command_withdraw(n, &n->fact[i]);
            count++;
        }
    }
    nodes_note(n, "changes to commands after their commit: DRD takes them for released memory");
    if (count)
        nodes_note(n, "commands that a node may have released before DRD first saw them: %zu", count);
}
