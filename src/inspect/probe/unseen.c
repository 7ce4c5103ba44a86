/* What a node may forget at a restart. Probes read memory, and see a message when the library queues it. A library such
 * as etcd's hands its term, vote and messages to the application later, which stores the state and only then sends.
 * So a node that stops in between loses a term or a vote lawfully. No other node can have heard of them. */
#include <stdlib.h>

#include "probe/nodes.h"
#include "sources/facts.h"
#include "util/text.h"

#define ROLE_LEADER 2

struct loss {
    const struct life *earlier;
    uint64_t term; /* in which the node starts again */
    bool lacks_vote;

    /* Of the fact that was decoded last. */
    bool is_own, is_lost, shows_loss, is_stop;
};

/* Whether the message is from the restarted node, and has a term or a vote that the node has lost. */
static bool message_shows(const struct loss *loss, const struct raft_message *m)
{
    if (m->pre_vote || !text_is(m->from, loss->earlier->id))
        return false;
    const bool is_vote = m->type == RAFT_REQUEST_VOTE_RESULT && m->success;
    return m->term > loss->term || (m->term == loss->term && is_vote && loss->lacks_vote);
}

static void fact_classify(void *context, const struct raft_fact *f)
{
    struct loss *loss = context;
    const bool is_lost_vote = f->kind == RAFT_FACT_VOTE && f->term == loss->term && loss->lacks_vote;
    const bool is_lost_term = f->kind == RAFT_FACT_TERM && f->term > loss->term;
    const bool is_lost_message = f->kind == RAFT_FACT_SENT && message_shows(loss, f->message);
    loss->is_lost = loss->is_own && (is_lost_vote || is_lost_term || is_lost_message);
    loss->is_stop = f->kind == RAFT_FACT_STOP;

    const bool leads = f->kind == RAFT_FACT_ROLE && f->role == ROLE_LEADER;
    if (loss->is_own)
        loss->shows_loss = leads || f->kind == RAFT_FACT_APPLY;
    else
        loss->shows_loss = f->kind == RAFT_FACT_RECEIVED && message_shows(loss, f->message);
}

static void fact_read(const struct nodes *n, const struct probed_fact *fact, struct loss *loss)
{
    loss->is_own = fact->life == loss->earlier;
    loss->is_lost = loss->shows_loss = loss->is_stop = false;
    if (fact->length && lives_are_related(fact->life, loss->earlier))
        facts_decode(n->encoded.data + fact->at, fact->length, atoi(FACTS_VERSION), fact_classify, loss);
}

/* The latest life with this id, other than the one at hand, in the same process and cluster. */
static struct life *life_beside(const struct action *a, const char *id)
{
    const struct life_span kin = kin_span(&a->nodes->kin, a->life);
    for (size_t i = kin.end; i-- > kin.first;) {
        struct life *l = a->nodes->life[i];
        if (l != a->life && l->process == a->life->process && text_is(l->id, id) && lives_are_related(l, a->life))
            return l;
    }
    return NULL;
}

static bool reports_received_votes(const struct probe_file *f)
{
    for (const struct probe_block *b = f->place; b < f->place + f->places; b++) {
        for (const struct statement *s = b->statement; s < b->statement + b->statements; s++) {
            if (s->word == WORD_receive && s->message->type == RAFT_REQUEST_VOTE_RESULT)
                return true;
        }
    }
    return false;
}

static bool are_receivers_probed(const struct action *a, const struct life *l)
{
    if (!reports_received_votes(a->file))
        return false;
    for (size_t i = 0; i < l->peers; i++) {
        if (!life_beside(a, l->peer[i]))
            return false;
    }
    return l->sent_term != 0;
}

void unseen_facts_drop(struct action *a, uint64_t term, bool has_vote)
{
    struct nodes *n = a->nodes;
    struct life *l = term ? life_beside(a, a->life->id) : NULL;
    if (!l || l->first_term > term + 1 || l->store != a->life->store)
        return;
    struct loss loss = {.earlier = l, .term = term, .lacks_vote = !has_vote};
    const bool may_have_lost = l->term > term || (l->term == term && !has_vote);
    if (!may_have_lost || !are_receivers_probed(a, l))
        return;

    size_t first = n->facts;
    for (size_t i = l->born; i < n->facts; i++) {
        fact_read(n, &n->fact[i], &loss);
        if (loss.is_lost && i < first)
            first = i;
        if (loss.shows_loss && i >= first)
            return;
    }

    for (size_t i = first; i < n->facts; i++) {
        fact_read(n, &n->fact[i], &loss);
        if (loss.is_own && !loss.is_stop)
            n->fact[i].length = 0;
    }
    l->term = term;
}
