#include "raft/kept.h"

#include <assert.h>
#include <sys/param.h>

#include "raft/parts.h"
#include "sources/probed.h"

void holes_count(struct raft_node *n)
{
    struct raft_holes *h = &n->holes;
    const uint64_t end = MIN(n->commit, n->last);
    for (uint64_t before = MAX(n->base, h->examined); before < end; before++) {
        if (raft_node_slot(n, before + 1))
            continue;
        h->first = h->first ?: before + 1;
        h->last = before + 1;
        h->count++;
    }
    h->examined = MAX(h->examined, end);
}

struct stale_range {
    uint64_t after, last;
};

static void stale_forget(void *context, uint64_t index, void *term)
{
    const struct stale_range *range = context;
    if (index > range->after && index <= range->last)
        *(uint64_t *)term = 0;
}

void kept_restart(struct raft_node *n)
{
    /* The log was cut and has grown again, so a hole in it must not get the entry of a life before that. */
    if (!n->disk)
        pages_each(&n->former, stale_forget, &(struct stale_range){MAX(n->kept.last, n->base), n->last});
    n->kept = (struct raft_kept){.last = n->disk ? 0 : MAX(n->kept.last, n->last)};
}

/* The node has shown that its log reaches this index. */
static void entries_return(struct step *s, uint64_t held)
{
    struct raft_node *n = s->node;
    if (held <= n->last)
        return;
    if (held > n->kept.last) { /* The log has grown unseen, so it may also have been cut unseen. */
        n->kept.last = 0;
        return;
    }
    if (!n->kept.may_return || !node_former_term(n, held))
        return;

    assert(n->base <= n->last);
    struct raft_witness witness = step_witness(s, RAFT_HOW_STATED, false);
    witness.inferred = true;
    for (uint64_t before = n->last; before < held; before++) {
        struct raft_variant *v = entry_find_term(s, before + 1, node_former_term(n, before + 1));
        struct raft_slot *slot = pages_make(&n->log, before + 1);
        if (v)
            *slot = (struct raft_slot){v, witness, .earlier = true};
    }
    n->last = held;
}

static void append_see(struct step *s, const struct raft_entry *e)
{
    struct raft_node *n = s->node;
    if (!e->index || !e->term)
        return;
    const uint64_t had = e->index <= n->kept.last ? node_former_term(n, e->index) : 0;
    entries_return(s, e->index - 1);
    if (!had || had == e->term)
        return;
    n->kept.last = e->index - 1;
    n->kept.is_replaced = s->fact->sequence != n->kept.first_step; /* Otherwise it may have lost the entry. */
}

void kept_step(struct step *s)
{
    struct raft_node *n = s->node;
    const struct raft_fact *f = s->fact;
    n->kept.is_replaced = false;
    if (!n->kept.last || f->again)
        return;

    switch (f->kind) {
    case RAFT_FACT_NODE: n->kept.may_return |= fact_is_probed(f) && f->index & PROBED_READS_SNAPSHOTS; break;
    case RAFT_FACT_TERM: n->kept.first_step = n->kept.first_step ?: f->sequence; break;
    case RAFT_FACT_APPEND: append_see(s, &f->entry); break;
    case RAFT_FACT_TRUNCATE: n->kept.last = MIN(n->kept.last, f->index); break;
    case RAFT_FACT_MISSING:
    case RAFT_FACT_UNPRINTED: n->kept.last = MIN(n->kept.last, MAX(f->index, 1) - 1); break;
    case RAFT_FACT_SNAPSHOT:
        if (f->index > n->base && node_former_term(n, f->index) != f->term)
            n->kept.last = 0;
        break;
    case RAFT_FACT_COMMIT: /* A node may load its commit index, although it has lost its log. */
        if (f->sequence != n->kept.first_step)
            entries_return(s, f->index);
        break;
    default: break;
    }
}
