#include "raft/rules/replies.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define ON_WAY_MOST 16384 /* A reply that is overwritten counts as sent when it arrives. */

struct reply_sent {
    uint64_t id, time;
    struct raft_witness at;
};

static uint64_t key_of(const struct step *s, const char *peer)
{
    return map_text_key(peer) + (uint64_t)(s->node - s->model->node);
}

/* A reply to a heartbeat is RAFT_OTHER. */
static bool is_reply(const struct raft_message *m)
{
    if (m->type == RAFT_OTHER)
        return m->success && m->term;
    return m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
}

/* Replies come over several connections, so the last to arrive need not be the last that was sent. */
static uint64_t sent_order(const struct reply *r)
{
    return r->sent.how == RAFT_HOW_NONE ? r->received.order : r->sent.order;
}

static void received(struct step *s, struct replies *all, const struct raft_message *m)
{
    if (m->type == RAFT_OTHER && m->term != s->node->leading)
        return;

    struct reply reply = {.received = step_witness(s, RAFT_HOW_HEARD, true)};
    const struct reply_sent *sent = m->id && all->on_way ? &all->on_way[m->id % ON_WAY_MOST] : NULL;
    if (sent && sent->id == m->id) {
        reply.sent = sent->at;
        reply.sent_time = sent->time;
    }
    struct raft_exchange *x = book_find(&s->node->book, m->from);
    if (x && m->type != RAFT_OTHER)
        x->confirmed = reply.sent.order;

    struct reply *latest = map_get(&all->latest, key_of(s, m->from));
    if (!latest)
        map_put(&all->latest, key_of(s, m->from), xmemdup(&reply, sizeof reply));
    else if (sent_order(&reply) >= sent_order(latest))
        *latest = reply;
}

void replies_see(struct step *s, struct replies *all)
{
    const struct raft_message *m = s->fact->message;
    if (!is_reply(m))
        return;
    if (s->fact->kind == RAFT_FACT_RECEIVED) {
        received(s, all, m);
        return;
    }

    if (!all->on_way)
        all->on_way = xcalloc(ON_WAY_MOST, sizeof *all->on_way);
    all->on_way[m->id % ON_WAY_MOST] = (struct reply_sent){m->id, s->fact->time, step_witness(s, RAFT_HOW_SENT, true)};
}

void replies_fini(struct replies *all)
{
    free(all->on_way);
    map_free(&all->latest);
}

/* ---- counting ---- */

struct count {
    const struct step *step;
    const struct replies *all;
    uint64_t asked;
    uint64_t until; /* Replies that were received after the read and up to this fact count too. */
    unsigned spare; /* replies of non-voters, each of which stands in for a silent voter */
};

static const struct reply *reply_since(const struct count *c, const char *id)
{
    const struct reply *r = map_get(&c->all->latest, key_of(c->step, id));
    return r && r->received.order > c->asked ? r : NULL;
}

static bool has_replied(void *context, const char *id)
{
    struct count *c = context;
    const struct reply *r = reply_since(c, id);
    if (!strcmp(id, c->step->node->id) || (r && (sent_order(r) > c->asked || r->received.order <= c->until)))
        return true;
    if (!c->spare)
        return false;
    c->spare--;
    return true;
}

bool replies_confirm(const struct step *s, const struct replies *all, const struct raft_members *members,
                     uint64_t asked)
{
    return members_majority(members->text, has_replied, &(struct count){s, all, .asked = asked});
}

static bool has_majority_at(const struct count *read, const struct raft_members *members, uint64_t order)
{
    struct count c = *read;
    char id[RAFT_NODE_NAME];
    bool votes;
    c.until = order;
    for (const char *at = members->text; members_next(&at, id, &votes);) {
        const struct reply *r = reply_since(&c, id);
        c.spare += !votes && r && r->received.order <= order;
    }
    return members_majority(members->text, has_replied, &c);
}

/* The first reply after which a leader that counts all replies has a majority. */
struct miscount replies_miscount(const struct step *s, const struct replies *all, const struct raft_members *members,
                                 uint64_t asked)
{
    const struct count c = {s, all, .asked = asked};
    struct miscount first = {0};
    struct miscount one = {0};
    for (const char *at = members->text; members_next(&at, one.peer, &one.is_voter);) {
        one.reply = reply_since(&c, one.peer);
        if (!one.reply || (one.is_voter && sent_order(one.reply) > asked))
            continue;
        const uint64_t order = one.reply->received.order;
        if ((!first.reply || order < first.reply->received.order) && has_majority_at(&c, members, order))
            first = one;
    }
    return first;
}

/* ---- words ---- */

void miscount_reasons(const struct step *s, const struct miscount *wrong, struct raft_break *b)
{
    const struct reply *r = wrong->reply;
    if (!r)
        return;

    const struct said peer = say_node(step_peer(s, wrong->peer));
    break_reason(b, &r->sent, "replies to {}", say_node(s->node->name));
    if (wrong->is_voter)
        break_reason(b, &r->received, "gets the reply that {} sent before the read", peer);
    else
        break_reason(b, &r->received, "gets the reply of {}, which has no vote", peer);
}

void miscount_report(struct step *s, const struct miscount *wrong, const struct raft_letter *asked, bool is_stale)
{
    const char *shape = wrong->is_voter ? "early-reply" : "non-voter";
    const struct said node = say_subject(s->node->name);
    const struct said term = say_term(s->node->leading);
    const struct said peer = say_node(step_peer(s, wrong->peer));
    struct raft_break *b = break_add(s, RAFT_T21, RAFT_SPOILS_READ, s->node->leading, 0, is_stale ? "" : shape);
    if (!b)
        return;

    const uint64_t sent = wrong->reply->sent_time;
    char age[TEXT_MAX] = "just";
    if (asked->time > sent)
        text_duration(asked->time - sent, age, sizeof age);
    if (wrong->is_voter)
        break_text(b, shape,
                   "{}, leader of term {}, confirmed a read with a reply that {} had sent {} before the read arrived",
                   node, term, peer, say_text(age));
    else
        break_text(b, shape, "{}, leader of term {}, confirmed a read with a reply from {}, which is not a voter", node,
                   term, peer);
    break_reason(b, &asked->at, "is asked for a read");
    miscount_reasons(s, wrong, b);
    b->is_latent = !is_stale;
}
