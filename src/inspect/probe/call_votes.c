/* A sample shows the field of the vote, and not the act of voting. Each process is replayed alone, so only the end
 * shows what the field meant. printed/state_node.c decides the same for printed lines. */
#include <stdlib.h>

#include "probe/call_samples.h"
#include "probe/statements.h"
#include "util/text.h"

static uint64_t reign_key(const struct life *of, const char *id, uint64_t term)
{
    return map_pair_key(map_pair_key(of->cluster, map_text_key(id)), term);
}

static bool is_earlier(const struct nodes *n, const struct probed_fact *a, const struct probed_fact *b)
{
    uint64_t first = 0, second = 0;
    if (a->life->process == b->life->process)
        return a->event <= b->event;
    stream_time(n->run->store, a->life->process->number, a->event, &first, NULL);
    stream_time(n->run->store, b->life->process->number, b->event, &second, NULL);
    return first <= second;
}

/* The field may still hold the vote of an earlier term, and some programs set it to the leader. */
static void votes_review(struct nodes *n, const struct life *l, const struct map *reigns)
{
    struct raft_fact vote, previous = {0};
    uint64_t voted_term = 0;
    for (struct probed_fact *p = n->fact + l->born; p < n->fact + n->facts && p->life->process == l->process; p++) {
        if (p->life != l || !nodes_fact_read(n, p, RAFT_FACT_VOTE, &vote))
            continue;
        const struct probed_fact *reign = map_get(reigns, reign_key(l, vote.peer, vote.term));
        const bool is_second = vote.term == voted_term;
        const bool is_left_over = !reign && text_is(vote.peer, previous.peer) && !text_is(vote.peer, l->id);
        const bool names_leader = reign && is_second && is_earlier(n, reign, p);
        const bool is_idle_reset = !*vote.peer && (!is_second || n->applied->is_guessed);
        if (is_left_over || names_leader || is_idle_reset)
            p->length = 0;
        else
            voted_term = vote.term;
        previous = vote;
    }
}

/* A node may be killed before it has saved or sent a term or a vote. It has then broken no promise. */
static void unsent_drop(struct nodes *n, const struct life *l, const struct life *next)
{
    struct raft_fact f;
    for (size_t i = l->sent_facts; i < n->facts && n->fact[i].life->process == l->process; i++) {
        struct probed_fact *p = &n->fact[i];
        const bool has_term = nodes_fact_read(n, p, RAFT_FACT_TERM, &f) || nodes_fact_read(n, p, RAFT_FACT_ROLE, &f);
        const bool is_lost_term = has_term && f.term >= next->first_term;
        if (p->life == l && (is_lost_term || nodes_fact_read(n, p, RAFT_FACT_VOTE, &f)))
            p->length = 0;
    }
}

static const struct life *next_life(const struct nodes *n, size_t place)
{
    for (size_t i = place + 1; i < n->lives; i++) {
        const struct life *l = n->life[i];
        if (l->is_announced && l->cluster == n->life[place]->cluster && text_is(l->id, n->life[place]->id))
            return n->life[i];
    }
    return NULL;
}

void call_votes_review(struct nodes *n)
{
    struct map reigns = {0};
    struct raft_fact f;
    for (size_t i = n->facts; i-- > 0;) {
        if (nodes_fact_read(n, &n->fact[i], RAFT_FACT_ROLE, &f) && f.role == LEADER)
            map_put(&reigns, reign_key(n->fact[i].life, n->fact[i].life->id, f.term), &n->fact[i]);
    }
    for (size_t i = 0; i < n->lives; i++) {
        const struct life *l = n->life[i], *next = next_life(n, i);
        if (l->is_announced)
            votes_review(n, l, &reigns);
        if (next && l->sent_facts)
            unsent_drop(n, l, next);
    }
    map_fini(&reigns);
}
